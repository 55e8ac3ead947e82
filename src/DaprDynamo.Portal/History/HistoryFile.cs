using DaprDynamo.Disk;
using Microsoft.Data.Sqlite;
using static System.FormattableString;

namespace DaprDynamo.Portal.History;

/// <summary>The file <c>history.db</c> in the portal's data directory. A lock file reserves it for one portal.</summary>
internal sealed class HistoryFile : IDisposable
{
    internal const string FileName = "history.db";

    private const int PageSizeBytes = 8192;

    // The database comes last, because SQLite would apply a leftover write-ahead log to a new database.
    private static readonly string[] FileSuffixes = ["-wal", "-shm", "-journal", ""];

    private readonly string _path;
    private readonly FileStream _lockFile;

    /// <summary>Creates the directory if necessary, and locks the file.</summary>
    /// <exception cref="IOException">Another portal holds the lock, or the directory is on a read-only disk.</exception>
    /// <exception cref="UnauthorizedAccessException">The portal's account may not write to the directory.</exception>
    internal HistoryFile(string directory)
    {
        PrivateFiles.CreateDirectory(directory);
        _path = Path.GetFullPath(Path.Combine(directory, FileName));
        _lockFile = PrivateFiles.Open(Path.Combine(directory, "history.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
    }

    public void Dispose() => _lockFile.Dispose();

    /// <summary>Opens a new, empty database in memory.</summary>
    internal static EntryTable OpenInMemory() => Open(":memory:", isOnDisk: false)!;

    /// <summary>Returns whether the disk has failed a connection. SQLite's report of corruption is then no proof.</summary>
    internal static bool HasDiskFailed(SqliteConnection connection) => SqliteFileErrors.OfFiles(connection.Handle) != 0;

    /// <summary>Opens the database, and creates it if it does not exist.</summary>
    /// <returns>Null if a later release wrote the file. It is then left unchanged.</returns>
    /// <exception cref="SqliteException">The file is corrupt, or the disk is full or failing.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    internal EntryTable? Open()
    {
        if (!FileProbe.Exists(_path))
        {
            Delete();
            PrivateFiles.CreateIfMissing(_path);
        }

        return Open(_path, isOnDisk: true);
    }

    /// <summary>Deletes the database, which must be closed.</summary>
    internal void Delete()
    {
        foreach (var suffix in FileSuffixes)
        {
            File.Delete(_path + suffix);
        }
    }

    private static EntryTable? Open(string dataSource, bool isOnDisk)
    {
        var settings = new SqliteConnectionStringBuilder
        {
            DataSource = dataSource,
            Pooling = false,
            ForeignKeys = true,
            DefaultTimeout = 1,
        };
        var connection = new SqliteConnection(settings.ConnectionString);
        try
        {
            connection.Open();

            // With an exclusive lock, the write-ahead log needs no shared memory file, which network file systems do not support.
            Execute(connection, "PRAGMA locking_mode = EXCLUSIVE");
            var version = (long)Execute(connection, "PRAGMA user_version")!;
            if (version > EntryTable.SchemaVersion)
            {
                connection.Dispose();
                return null;
            }

            // Sort in memory, because a container may have no writable temporary directory. Overwrite deleted entries, so that expired
            // keys and callers do not remain in the file.
            Execute(connection, Invariant($"""
                PRAGMA page_size = {PageSizeBytes};
                PRAGMA journal_mode = WAL;
                PRAGMA synchronous = NORMAL;
                PRAGMA wal_autocheckpoint = 500;
                PRAGMA journal_size_limit = {1000 * PageSizeBytes};
                PRAGMA temp_store = MEMORY;
                PRAGMA secure_delete = ON;
                PRAGMA max_page_count = {EntryQuota.MaxDatabaseSizeBytes(isOnDisk) / PageSizeBytes};
                """));
            if (version == 0)
            {
                Execute(connection, Invariant($"BEGIN; {EntryTable.Schema} PRAGMA user_version = {EntryTable.SchemaVersion}; COMMIT"));
            }

            return new EntryTable(connection);
        }
        catch (SqliteException failure) when (HasDiskFailed(connection))
        {
            connection.Dispose();
            throw new IOException($"The disk failed to read or write '{dataSource}'.", failure);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Runs all statements, and returns the first value that any of them selects.</summary>
    private static object? Execute(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        using var rows = command.ExecuteReader();
        var value = rows.Read() ? rows.GetValue(0) : null;
        while (rows.NextResult())
        {
            // Run the remaining statements here, because disposing the reader would ignore their errors.
        }

        return value;
    }
}
