using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Translates SQLite and I/O errors into store exceptions, with messages that tell an operator what to do. Only <see cref="Corrupt"/>
/// advises deleting data, and it needs proof: bytes that were read without an error and are wrong, or a file that the system says is
/// missing. A failed operation proves nothing about the data.
/// </summary>
internal sealed class StoreExceptionFactory(string folder, string file)
{
    // If the disk has less free space than this, a failed write is reported as a full disk.
    private const long MinFreeSizeBytes = 1024 * 1024;

    private const string AccessAdvice =
        "Check that the account that runs the node owns the data directory and its files, and that the disk is not mounted read-only.";

    private const string DiskAdvice = "Remove the cause or check the disk, then restart the node.";

    private const string CorruptionRecoveryAdvice =
        "If other nodes have replicas of the data, delete this node's data directory. "
        + "When you start the node again, it copies its data from those replicas. "
        + "Otherwise, restore the directory from a backup, and create an empty file named 'restored' in it.";

    /// <summary>The path of the database file.</summary>
    public string DatabasePath => file;

    /// <summary>
    /// Creates the exception for proven corruption. <paramref name="what"/> is a clause that describes the corruption, and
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

    /// <summary>Translates the failure of one of .NET's file operations into a store exception.</summary>
    public StoreException FromFileError(Exception error) => error switch
    {
        _ when DiskErrors.IsDiskFull(error) => DiskFull(error),
        _ when DiskErrors.IsHeld(error) => new StoreLockedException(
            $"Another program, such as a virus scanner or a backup agent, holds a file in '{folder}' ({Describe(error)}). "
            + "Exclude the data directory from that program, then start the node again.",
            error),
        UnauthorizedAccessException or DirectoryNotFoundException or PathTooLongException => Inaccessible(error, AccessAdvice),
        _ => Inaccessible(error, DiskAdvice),
    };

    /// <summary>Translates a SQLite error into a store exception.</summary>
    public StoreException FromSqlite(SqliteException error) => error.SqliteErrorCode switch
    {
        _ when IsDiskFull(error) => DiskFull(error),
        _ when IsProvenCorruption(error) => Corrupt(Describe(error), error),
        raw.SQLITE_BUSY or raw.SQLITE_LOCKED or raw.SQLITE_PROTOCOL =>
            new StoreBusyException(
                $"The database '{file}' is locked by another program, such as a backup or a database tool ({Describe(error)}).", error),
        raw.SQLITE_CANTOPEN or raw.SQLITE_PERM or raw.SQLITE_READONLY or raw.SQLITE_AUTH =>
            new StoreCorruptException($"Cannot open the database '{file}' for writing ({Describe(error)}). {AccessAdvice}", error),
        _ => new StoreCorruptException($"Cannot use the database '{file}' ({Describe(error)}). {DiskAdvice}", error),
    };

    /// <summary>Whether a SQLite error concerns the access to the files, and not their content or size.</summary>
    public bool IsAccessFailure(SqliteException error) => !IsDiskFull(error)
        && (error.SqliteErrorCode is raw.SQLITE_IOERR or raw.SQLITE_CANTOPEN or raw.SQLITE_BUSY
            || error.SqliteExtendedErrorCode == SqliteErrors.UnreadablePageCode);

    /// <summary>Translates a SQLite error into a store exception, and returns any other exception unchanged.</summary>
    public Exception Translate(Exception error) => error is SqliteException fromSqlite ? FromSqlite(fromSqlite) : error;

    /// <summary>Whether a SQLite error indicates a corrupt or unreadable page.</summary>
    public static bool IsCorruption(SqliteException error) => error.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB;

    private static bool IsProvenCorruption(SqliteException error) =>
        IsCorruption(error) && error.SqliteExtendedErrorCode != SqliteErrors.UnreadablePageCode;

    private static string Describe(Exception error) => error is SqliteException fromSqlite
        ? string.Create(System.Globalization.CultureInfo.InvariantCulture, $"SQLite {fromSqlite.SqliteExtendedErrorCode}: {error.Message}")
        : error.Message.TrimEnd('.');

    private static bool IsWriteError(SqliteException error) => error.SqliteExtendedErrorCode is
        raw.SQLITE_IOERR_WRITE or raw.SQLITE_IOERR_FSYNC or raw.SQLITE_IOERR_DIR_FSYNC or raw.SQLITE_IOERR_TRUNCATE
        or raw.SQLITE_IOERR_SHMOPEN or raw.SQLITE_IOERR_SHMSIZE or raw.SQLITE_IOERR_SHMMAP;

    private bool IsDiskFull(SqliteException error) =>
        error.SqliteErrorCode == raw.SQLITE_FULL || (IsWriteError(error) && DiskSpace.FreeSizeBytes(folder) < MinFreeSizeBytes);

    private StoreCorruptException Inaccessible(Exception error, string advice) =>
        new($"Cannot use the data directory '{folder}' ({Describe(error)}). {advice}", error);

    private StoreFullException DiskFull(Exception error) =>
        new(
            $"Cannot write to '{file}': the disk is full, or the database has reached its size limit. Free disk space. "
            + "Reads still work.",
            error);
}
