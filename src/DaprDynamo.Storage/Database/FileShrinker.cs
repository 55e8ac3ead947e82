using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Database;

/// <summary>Returns unused space of the database and of SQLite's write-ahead log to the file system. Not thread-safe.</summary>
internal sealed class FileShrinker(StoreConnection connection, SqliteFile file, ILogger logger) : IDisposable
{
    private readonly IncrementalVacuum _vacuum = new(connection, file);
    private bool _isVacuumInProgress;

    /// <inheritdoc cref="IncrementalVacuum.MeasureFreePages"/>
    public long MeasureFreePages() => _vacuum.MeasureFreePages();

    /// <inheritdoc cref="IncrementalVacuum.TryReleaseFreePages"/>
    public bool TryRunVacuumStep(Func<bool> isTimeUp)
    {
        var hasShrunk = _vacuum.TryReleaseFreePages(isTimeUp);
        _isVacuumInProgress |= hasShrunk;
        return hasShrunk;
    }

    /// <summary>
    /// Checkpoints and truncates SQLite's write-ahead log in three cases. (1) The log is too large: SQLite's automatic checkpoints restart
    /// it only while no read is active, so overlapping reads let it grow. (2) The disk is full: truncating frees space, so that overwrites
    /// can continue. (3) A vacuum has finished, or has run a step on a nearly full disk: the file shrinks only at a checkpoint.
    /// </summary>
    /// <param name="hasWritten">Whether the transaction that has just ended wrote anything.</param>
    /// <param name="isDiskFull">Whether it failed for lack of space.</param>
    public void TruncateWalIfDue(bool hasWritten, bool isDiskFull)
    {
        var isTooLarge = hasWritten && file.WalSizeBytes > file.MaxWalSizeBytes;
        var isShrunk = _isVacuumInProgress && (!hasWritten || _vacuum.IsDiskNearlyFull);
        _isVacuumInProgress &= !isShrunk;
        if (isTooLarge || isShrunk || isDiskFull)
        {
            TruncateWal();
        }
    }

    /// <summary>Truncates the log a last time. If that fails, no data is lost, because SQLite recovers from it at the next start.</summary>
    public void Dispose() => TruncateWal();

    private void TruncateWal()
    {
        try
        {
            var isTruncated = SqliteFile.Checkpoint(connection);
            if (!isTruncated)
            {
                logger.LogWarning(
                    "Failed to truncate the write-ahead log of {File}, because a long-running read is still using the log",
                    file.ExceptionFactory.DatabasePath);
            }
        }
        catch (SqliteException error)
        {
            logger.LogWarning(
                error, "Failed to truncate the write-ahead log of {File}; retrying later", file.ExceptionFactory.DatabasePath);
        }
    }
}
