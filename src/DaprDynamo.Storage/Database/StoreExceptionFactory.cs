using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>Translates SQLite and I/O errors into store exceptions, with messages that tell an operator what to do.</summary>
internal sealed class StoreExceptionFactory(string folder, string file)
{
    // If the disk has less free space than this, a failed write is reported as a full disk.
    private const long MinFreeSizeBytes = 1024 * 1024;

    private const string CorruptionRecoveryAdvice =
        "If other nodes have replicas of the data, delete this node's data directory. "
        + "When you start the node again, it copies its data from those replicas. "
        + "Otherwise, restore the directory from a backup, then start the node once with Dynamo:RenewGeneration=true.";

    /// <summary>The path of the database file.</summary>
    public string DatabasePath => file;

    /// <summary>
    /// Creates the exception for corrupt data. <paramref name="what"/> is a clause that describes the corruption, and
    /// <paramref name="key"/> is set if it affects only that key's record. A node repairs such a record by itself, so it needs no advice.
    /// </summary>
    public StoreCorruptException Corrupt(string what, Exception? cause = null, Key? key = null) =>
        new($"The database '{file}' is corrupt: {what.TrimEnd('.')}.{(key is null ? $" {CorruptionRecoveryAdvice}" : "")}", cause)
        {
            Key = key,
        };

    /// <summary>Creates the exception for a failed fsync of a log, after which the log's content on disk is unknown.</summary>
    public static StoreCorruptException SyncFailed(string log, IOException error) =>
        new(
            $"Failed to flush the write-ahead log '{log}' ({error.Message}). Check the disk, then restart the node. "
            + "The node rejects writes until it is restarted.",
            error);

    /// <summary>
    /// Creates the exception for a failed fsync at startup, when the store syncs any writes that the node's previous run left in the page
    /// cache.
    /// </summary>
    public StoreException StartupSyncFailed(IOException error) => DiskErrors.IsDiskFull(error)
        ? DiskFull(error)
        : new StoreCorruptException(
            $"Failed to flush the files in '{folder}' to disk ({error.Message}). Check the disk, then start the node again.", error);

    /// <summary>Translates a SQLite error into a store exception.</summary>
    public StoreException FromSqlite(SqliteException error) => error.SqliteErrorCode switch
    {
        raw.SQLITE_FULL => DiskFull(error),
        raw.SQLITE_IOERR when IsWriteError(error) && DiskSpace.FreeSizeBytes(folder) < MinFreeSizeBytes => DiskFull(error),
        raw.SQLITE_IOERR => Corrupt($"disk error ({Describe(error)})", error),
        raw.SQLITE_BUSY or raw.SQLITE_LOCKED or raw.SQLITE_PROTOCOL =>
            new StoreBusyException(
                $"The database '{file}' is locked by another program, such as a backup or a database tool ({Describe(error)}).", error),
        raw.SQLITE_CANTOPEN or raw.SQLITE_PERM or raw.SQLITE_READONLY or raw.SQLITE_AUTH => new StoreCorruptException(
            $"Cannot open the database '{file}' for writing ({Describe(error)}). " +
            "Check that the account that runs the node owns the data directory " +
            "and its files, and that the disk is not mounted read-only.",
            error),
        _ => Corrupt(Describe(error), error),
    };

    /// <summary>Translates a SQLite error into a store exception, and returns any other exception unchanged.</summary>
    public Exception Translate(Exception error) => error is SqliteException fromSqlite ? FromSqlite(fromSqlite) : error;

    /// <summary>Whether a SQLite error indicates a corrupt file.</summary>
    public static bool IsCorruption(SqliteException error) => error.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB;

    private static string Describe(SqliteException error) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"SQLite {error.SqliteExtendedErrorCode}: {error.Message}");

    private static bool IsWriteError(SqliteException error) => error.SqliteExtendedErrorCode is
        raw.SQLITE_IOERR_WRITE or raw.SQLITE_IOERR_FSYNC or raw.SQLITE_IOERR_DIR_FSYNC or raw.SQLITE_IOERR_TRUNCATE
        or raw.SQLITE_IOERR_SHMOPEN or raw.SQLITE_IOERR_SHMSIZE or raw.SQLITE_IOERR_SHMMAP;

    private StoreFullException DiskFull(Exception error) =>
        new(
            $"Cannot write to '{file}': the disk is full, or the database has reached its size limit. Free disk space. "
            + "Reads still work.",
            error);
}
