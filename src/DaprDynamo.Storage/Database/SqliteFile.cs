using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Disk;
using DaprDynamo.Storage.Configuration;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>The database file of a data directory. Reports its size and opens connections to it.</summary>
internal sealed class SqliteFile
{
    public const string FileName = "store.db";

    private const int BusyTimeoutSeconds = 5;
    private const int WriterCacheKiB = 4 * 1024;
    private const int AutoCheckpointPageCount = 1000;

    private readonly SqliteStoreOptions _options;
    private long _unusedSizeBytes;
    private readonly string _folder;
    private readonly string _path;
    private readonly string _walPath;
    private readonly Func<string, (long FreeBytes, long TotalBytes)?> _readVolumeSpace;

    /// <summary>Locates the database. Tests pass <paramref name="readVolumeSpace"/> to simulate a small disk.</summary>
    public SqliteFile(SqliteStoreOptions options, Func<string, (long FreeBytes, long TotalBytes)?>? readVolumeSpace = null)
    {
        _readVolumeSpace = readVolumeSpace ?? DiskSpace.Read;
        _options = options;
        _folder = Path.GetFullPath(options.Folder);
        _path = Path.Combine(_folder, FileName);
        _walPath = _path + "-wal";
        ExceptionFactory = new StoreExceptionFactory(_folder, _path);
        Filters = new RowFilters(options.MaxFiltersSizeBytes);
    }

    public StoreExceptionFactory ExceptionFactory { get; }

    /// <summary>The in-memory filters of the database's rows, which all connections share.</summary>
    public RowFilters Filters { get; }

    /// <summary>The state of the database's key index, which all connections share.</summary>
    public KeyIndexHealth KeyIndexHealth { get; } = new();

    /// <exception cref="IOException">The disk failed, so it is unknown whether the file exists.</exception>
    public bool Exists => FileProbe.Exists(_path);

    public long DatabaseSizeBytes => SizeBytesOf(_path);

    /// <summary>The configured maximum size of the database file, in bytes.</summary>
    public long MaxSizeBytes => _options.MaxSizeBytes;

    /// <summary>The number of bytes by which the database can still grow; null if the free disk space is unknown.</summary>
    public long? FreeSizeBytes => ReadVolumeSpace() is { } space ? Math.Min(MaxSizeBytes - DatabaseSizeBytes, space.FreeBytes) : null;

    /// <summary>The size of the free pages within the file, in bytes, as the database writer last measured it. Thread-safe.</summary>
    public long UnusedSizeBytes
    {
        get => Volatile.Read(ref _unusedSizeBytes);
        set => Volatile.Write(ref _unusedSizeBytes, value);
    }

    /// <summary>Whether <see cref="UnusedSizeBytes"/> exceeds <see cref="SqliteStoreOptions.MaxUnusedSizeBytes"/>. Thread-safe.</summary>
    public bool HasExcessUnusedSpace => UnusedSizeBytes > _options.MaxUnusedSizeBytes;

    /// <summary>
    /// The size, in bytes, above which SQLite's write-ahead log is truncated, even if the truncation has to wait for running reads.
    /// </summary>
    public long MaxWalSizeBytes => _options.MaxWalSizeBytes;

    public long WalSizeBytes => SizeBytesOf(_walPath);

    /// <summary>Returns the available and the total space of the database's volume; null if the system does not report them.</summary>
    public (long FreeBytes, long TotalBytes)? ReadVolumeSpace() => _readVolumeSpace(_folder);

    /// <summary>
    /// Creates an empty database file, or flushes the existing files to disk. A killed process may have left writes in the page cache only.
    /// SQLite would serve them, and a power failure could then lose data that clients have already read.
    /// </summary>
    /// <exception cref="IOException">The disk is full, read-only or failed, or another program holds a file.</exception>
    /// <exception cref="UnauthorizedAccessException">A file is not writable.</exception>
    public void CreateOrSync()
    {
        foreach (var path in new[] { _path, _path + "-journal", _walPath }.Where(FileProbe.Exists))
        {
            using var file = HeldFiles.Retry(
                () => File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));
            DiskSync.Flush(file);
        }

        PrivateFiles.CreateIfMissing(_path);
    }

    /// <summary>Opens the single write connection. Its commits are durable when they return.</summary>
    /// <exception cref="SqliteException">SQLite cannot open the file.</exception>
    /// <exception cref="StoreMismatchException">The file system does not support SQLite's write-ahead log.</exception>
    public StoreConnection OpenWriter()
    {
        var connection = Open(SqliteOpenMode.ReadWriteCreate);
        try
        {
            // Set the auto-vacuum mode before enabling SQLite's write-ahead log (WAL mode), because it cannot be changed afterwards.
            Run(connection, "PRAGMA auto_vacuum = INCREMENTAL");
            var mode = ExecuteScalar(connection, "PRAGMA journal_mode = WAL") as string;
            if (mode != "wal")
            {
                throw new StoreMismatchException(
                    $"The file system of '{_path}' does not support a write-ahead log (SQLite's journal mode remains '{mode}'). "
                    + "Use a local disk.");
            }

            // Make commits durable, and set the connection's limits. The two fullfsync settings matter only on macOS, where a plain fsync
            // leaves the data in the drive's cache.
            Run(connection, string.Create(CultureInfo.InvariantCulture, $"""
                PRAGMA synchronous = FULL;
                PRAGMA fullfsync = ON;
                PRAGMA checkpoint_fullfsync = ON;
                PRAGMA wal_autocheckpoint = {AutoCheckpointPageCount};
                PRAGMA journal_size_limit = {_options.MaxWalSizeBytes};
                """));
            SetWriterCache(connection, extraSizeBytes: 0);
            GrowthLimit.Apply(connection, MaxSizeBytes);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sets the size of the write connection's page cache to its usual size plus some bytes.</summary>
    public static void SetWriterCache(SqliteConnection writer, long extraSizeBytes) =>
        Run(writer, string.Create(CultureInfo.InvariantCulture, $"PRAGMA cache_size = -{WriterCacheKiB + (extraSizeBytes / 1024)}"));

    /// <summary>Opens a read-only connection.</summary>
    /// <exception cref="SqliteException">SQLite cannot open the file.</exception>
    public StoreConnection OpenReader() => Open(SqliteOpenMode.ReadOnly);

    /// <summary>Checkpoints SQLite's write-ahead log into the database, and truncates the log.</summary>
    /// <returns>False if a long-running read prevented the checkpoint.</returns>
    /// <exception cref="SqliteException">The write failed. The log is unchanged, so no data is lost.</exception>
    public static bool Checkpoint(SqliteConnection writer) => ExecuteScalar(writer, "PRAGMA wal_checkpoint(TRUNCATE)") is 0L;

    /// <summary>Runs statements that return no rows.</summary>
    public static void Run(SqliteConnection connection, string sql) => Execute(connection, sql, command => command.ExecuteNonQuery());

    /// <summary>Runs a query and returns the first column of its first row; null if there is no row.</summary>
    public static object? ExecuteScalar(SqliteConnection connection, string sql) =>
        Execute(connection, sql, command => command.ExecuteScalar());

    private static T Execute<T>(SqliteConnection connection, string sql, Func<SqliteCommand, T> execute)
    {
        using var command = connection.CreateCommand();
        // Suppress the SQL injection warning: the SQL contains only this project's constants and validated numbers.
#pragma warning disable CA2100
        command.CommandText = sql;
#pragma warning restore CA2100
        try
        {
            return execute(command);
        }
        catch (SqliteException error)
        {
            throw SqliteErrors.AddSystemError(error, connection);
        }
    }

    private static long SizeBytesOf(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? file.Length : 0;
    }

    private StoreConnection Open(SqliteOpenMode mode)
    {
        var connection = new StoreConnection(new SqliteConnectionStringBuilder
        {
            DataSource = _path,
            Mode = mode,
            // Disable connection pooling, because a pool would keep the file open after the store is closed. The store reuses its
            // connections itself.
            Pooling = false,
            DefaultTimeout = BusyTimeoutSeconds,
        }.ToString());
        try
        {
            connection.Open();
            // Enable cell_size_check to detect corrupt pages as they are read. Disable trusted_schema, so that a tampered schema cannot
            // call unsafe SQL functions.
            Run(connection, "PRAGMA cell_size_check = ON; PRAGMA trusted_schema = OFF; PRAGMA busy_timeout = 2000;");
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
