using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Disk;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>Turns what SQLite reports about one database file into the port's exceptions, in sentences for an operator.</summary>
internal sealed class StoreFaults(string folder, string file)
{
    // Less than this left on the disk, and a failed write is put down to the want of space.
    private const long NoRoomSizeBytes = 1024 * 1024;

    // A node with peers detects a restored directory itself, so only a single node needs RenewGeneration.
    private const string WayOut =
        "If other nodes have replicas of the data, delete this node's data directory or restore it from a backup. "
        + "When you start the node again, it copies its data from those replicas. "
        + "In a single-node cluster, restore the directory from a backup, then start the node once with Dynamo:RenewGeneration=true.";

    /// <summary>The database file.</summary>
    public string File => file;

    /// <summary>What is on disk is wrong: <paramref name="what"/> says it in a clause, and <paramref name="key"/> whose record it is when it is only one.</summary>
    public StoreDamagedException Damaged(string what, Exception? cause = null, Key? key = null) =>
        new($"The database '{file}' is corrupt: {what.TrimEnd('.')}. {WayOut}", cause) { Key = key };

    /// <summary>A sync of a log failed, after which nobody can say what of it is on disk.</summary>
    public static StoreDamagedException SyncFailed(string log, IOException error) =>
        new(
            $"Failed to flush the write-ahead log '{log}' ({error.Message}). Check the disk, then restart the node. "
            + "The node rejects writes until it is restarted.",
            error);

    /// <summary>What the last process wrote cannot be made sure of.</summary>
    public StoreException OpeningSyncFailed(IOException error) => DiskErrors.SaysFull(error)
        ? Full(error)
        : new StoreDamagedException(
            $"Failed to flush the files in '{folder}' to disk ({error.Message}). Check the disk, then start the node again.", error);

    /// <summary>The port's exception for one of SQLite's.</summary>
    public StoreException Of(SqliteException error) => error.SqliteErrorCode switch
    {
        raw.SQLITE_FULL => Full(error),
        raw.SQLITE_IOERR when IsWrite(error) && DiskSpace.FreeSizeBytes(folder) < NoRoomSizeBytes => Full(error),
        raw.SQLITE_IOERR => Damaged($"disk error ({Said(error)})", error),
        raw.SQLITE_BUSY or raw.SQLITE_LOCKED or raw.SQLITE_PROTOCOL =>
            new StoreBusyException($"The database '{file}' is locked by another program, such as a backup or a database tool ({Said(error)}).", error),
        raw.SQLITE_CANTOPEN or raw.SQLITE_PERM or raw.SQLITE_READONLY or raw.SQLITE_AUTH => new StoreDamagedException(
            $"Cannot open the database '{file}' for writing ({Said(error)}). " +
            "Check that the account that runs the node owns the data directory " +
            "and its files, and that the disk is not mounted read-only.",
            error),
        _ => Damaged(Said(error), error),
    };

    /// <summary>The port's exception where SQLite reports something; any other exception as it is.</summary>
    public Exception FailureOf(Exception error) => error is SqliteException fromSqlite ? Of(fromSqlite) : error;

    /// <summary>Whether the exception says that bytes on disk are not what was written.</summary>
    public static bool SaysDamaged(SqliteException error) => error.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB;

    private static string Said(SqliteException error) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"SQLite {error.SqliteExtendedErrorCode}: {error.Message}");

    private static bool IsWrite(SqliteException error) => error.SqliteExtendedErrorCode is
        raw.SQLITE_IOERR_WRITE or raw.SQLITE_IOERR_FSYNC or raw.SQLITE_IOERR_DIR_FSYNC or raw.SQLITE_IOERR_TRUNCATE
        or raw.SQLITE_IOERR_SHMOPEN or raw.SQLITE_IOERR_SHMSIZE or raw.SQLITE_IOERR_SHMMAP;

    private StoreFullException Full(Exception error) =>
        new(
            $"Cannot write to '{file}': the disk is full, or the database has reached its size limit. Free disk space. "
            + "Reads still work.",
            error);
}
