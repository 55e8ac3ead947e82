using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>The database file of a data directory: where it lies, how large it is, and how connections to it are opened.</summary>
internal sealed class SqliteFile
{
    private const int BusyTimeoutSeconds = 5;
    private const int WriterCacheKiB = 16 * 1024;
    private const int WalPagesCheckpoint = 1000;

    private readonly SqliteStoreOptions _options;
    private readonly string _folder;
    private readonly string _path;

    public SqliteFile(SqliteStoreOptions options)
    {
        _options = options;
        _folder = Path.GetFullPath(options.Folder);
        _path = Path.Combine(_folder, "store.db");
        Faults = new StoreFaults(_folder, _path);
    }

    public StoreFaults Faults { get; }

    public bool Exists => File.Exists(_path);

    public long DatabaseSizeBytes => SizeBytesOf(_path);

    /// <summary>How much the database can still grow, in bytes; 0 when nobody knows.</summary>
    public long FreeSizeBytes => Math.Min(_options.MaxSizeBytes - DatabaseSizeBytes, DiskSpace.FreeSizeBytes(_folder) ?? 0);

    /// <summary>Beyond this size SQLite's write-ahead log is emptied even if reads must be waited for.</summary>
    public long MaxWalSizeBytes => _options.MaxWalSizeBytes;

    public long WalSizeBytes => SizeBytesOf(_path + "-wal");

    /// <summary>
    /// Ends when what a process has written is on disk that was killed before it could see to that: SQLite reads it out of the system's
    /// memory otherwise, and a power cut may take back what it has shown.
    /// </summary>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    public void Sync() => DiskSync.Run([_path, _path + "-journal", _path + "-wal"]);

    /// <summary>Opens the one connection that writes: a commit is on disk when it returns.</summary>
    /// <exception cref="SqliteException">SQLite cannot open the file.</exception>
    /// <exception cref="StoreMismatchException">The disk cannot hold a write-ahead log.</exception>
    public SqliteConnection OpenWriter()
    {
        var connection = Open(SqliteOpenMode.ReadWriteCreate);
        try
        {
            // First of all: a file that has a write-ahead log already keeps what it has.
            Run(connection, "PRAGMA auto_vacuum = INCREMENTAL");
            var mode = Scalar(connection, "PRAGMA journal_mode = WAL") as string;
            if (mode != "wal")
            {
                throw new StoreMismatchException(
                    $"The file system of '{_path}' does not support a write-ahead log (SQLite's journal mode remains '{mode}'). "
                    + "Use a local disk.");
            }

            // The two about fullfsync matter on macOS only, where a plain fsync leaves the data in the drive's cache.
            Run(connection, string.Create(CultureInfo.InvariantCulture, $"""
                PRAGMA synchronous = FULL;
                PRAGMA fullfsync = ON;
                PRAGMA checkpoint_fullfsync = ON;
                PRAGMA cache_size = -{WriterCacheKiB};
                PRAGMA wal_autocheckpoint = {WalPagesCheckpoint};
                PRAGMA journal_size_limit = {_options.MaxWalSizeBytes};
                """));
            if (_options.MaxSizeBytes != long.MaxValue)
            {
                var pageSizeBytes = (long)Scalar(connection, "PRAGMA page_size")!;
                var maxPages = Math.Clamp(_options.MaxSizeBytes / pageSizeBytes, 1, uint.MaxValue - 1);
                Run(connection, string.Create(CultureInfo.InvariantCulture, $"PRAGMA max_page_count = {maxPages}"));
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Opens a connection that only reads.</summary>
    /// <exception cref="SqliteException">SQLite cannot open the file.</exception>
    public SqliteConnection OpenReader() => Open(SqliteOpenMode.ReadOnly);

    /// <summary>Moves the whole write-ahead log into the database and cuts the log to nothing.</summary>
    /// <returns>Whether it could be done: a read that goes on for long prevents it.</returns>
    /// <exception cref="SqliteException">The disk did not take it; the log stays as it is and nothing is lost.</exception>
    public static bool Checkpoint(SqliteConnection writer) => Scalar(writer, "PRAGMA wal_checkpoint(TRUNCATE)") is 0L;

    /// <summary>Runs statements that answer nothing.</summary>
    public static void Run(SqliteConnection connection, string sql) => Execute(connection, sql, command => command.ExecuteNonQuery());

    /// <summary>Runs a statement and takes the first column of its first row, null when there is no row.</summary>
    public static object? Scalar(SqliteConnection connection, string sql) => Execute(connection, sql, command => command.ExecuteScalar());

    private static T Execute<T>(SqliteConnection connection, string sql, Func<SqliteCommand, T> execute)
    {
        using var command = connection.CreateCommand();
        // Constants of this room and numbers from checked options only.
#pragma warning disable CA2100
        command.CommandText = sql;
#pragma warning restore CA2100
        try
        {
            return execute(command);
        }
        catch (SqliteException error) when (SqliteErrors.SaysFull(error.SqliteErrorCode, connection))
        {
            throw new SqliteException(error.Message, raw.SQLITE_FULL, raw.SQLITE_FULL);
        }
    }

    private static long SizeBytesOf(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? file.Length : 0;
    }

    private SqliteConnection Open(SqliteOpenMode mode)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = _path,
            Mode = mode,
            // The store keeps its own connections; a pool beside it would hold the file open after the store is closed.
            Pooling = false,
            DefaultTimeout = BusyTimeoutSeconds,
        }.ToString());
        try
        {
            connection.Open();
            // The checks of cells find rot where it is met; a schema out of a file is not to be trusted with functions.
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
