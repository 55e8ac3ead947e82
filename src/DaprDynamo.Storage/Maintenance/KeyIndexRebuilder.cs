using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Upgrades;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Builds the key index in the background, while the store serves reads and writes: after an upgrade from an earlier release's layout,
/// after corruption, and after a bulk load (see <see cref="BulkLoadDetector"/>). Startup therefore takes no longer, and a store opens even
/// if its disk has no space for the index. Each step is one small transaction (see <see cref="RebuildTable"/>), so the rebuild resumes
/// after a crash.
/// </summary>
/// <param name="start">The stored position; null if there is nothing to rebuild.</param>
/// <param name="readLiveKeyCount">Returns the number of keys, from which the progress is estimated.</param>
/// <param name="file">The database.</param>
/// <param name="runStepAsync">Runs a step on the database writer, and again after the repair of a corrupt key.</param>
/// <param name="enableIndexAsync">Lets the store use the completed index.</param>
/// <param name="readers">Checks a corrupt key index before it is replaced.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="logger">Receives the progress.</param>
internal sealed class KeyIndexRebuilder(
    RebuildPosition? start, Func<long> readLiveKeyCount, PartitionSpace space, SqliteFile file,
    Func<Func<WriteSession, RebuildPosition?>, ValueTask<RebuildPosition?>> runStepAsync, Func<Task> enableIndexAsync,
    ReadPool readers, TimeProvider time, ILogger logger)
{
    /// <summary>The free disk space, in bytes, below which the rebuild pauses and leaves the rest to the clients' writes.</summary>
    public const long MinFreeSizeBytes = 32L * 1024 * 1024;

    /// <summary>The pause after each step, which leaves CPU time and disk bandwidth for requests.</summary>
    public static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(15);

    /// <summary>The pause after a step has met a corrupt page or a disk error.</summary>
    public static readonly TimeSpan CorruptionRetryInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoadCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressLogInterval = TimeSpan.FromSeconds(10);

    private readonly bool _startsWithSummaries = start?.Stage >= RebuildStage.SummarizeRecords;
    private volatile RebuildPosition? _position = start;
    private volatile string? _pauseReason;
    private Task<string>? _loggedIndexFault;

    public BulkLoadDetector BulkLoad { get; } = new(readLiveKeyCount, time);

    /// <summary>Whether listings can use the key index; false before any write skips the index. Thread-safe.</summary>
    public bool HasLiveKeys => RebuildPosition.HasLiveKeys(Position);

    /// <summary>
    /// Whether the disk has space for building an index. The unused space within the file counts too: a file with corrupt index pages
    /// cannot shrink, so deletes never free its disk. Thread-safe.
    /// </summary>
    public bool HasSpace => file.FreeSizeBytes + file.UnusedSizeBytes is null or >= MinFreeSizeBytes;

    /// <summary>Whether large values have left their rows. Thread-safe.</summary>
    public bool HasMovedLargeValues => Position is null or { Stage: >= RebuildStage.BuildKeyIndex };

    /// <summary>Describes the progress for an operator; null if the rebuild is complete. Thread-safe.</summary>
    public string? Status
    {
        get
        {
            if (Position is not { } position)
            {
                return null;
            }

            var percent = PercentOf(position).ToString(CultureInfo.InvariantCulture);
            var progress = position.Cause switch
            {
                RebuildCause.Repair => $"The key index was corrupt, and is {percent} % rebuilt.",
                RebuildCause.BulkLoad => $"The key index of the copied data is {percent} % built.",
                _ => $"The data directory is {percent} % migrated.",
            };
            return _pauseReason is { } reason ? $"{progress} {reason}" : progress;
        }
    }

    // Checks the index first, because its fault is cleared only after the position has been set.
    private RebuildPosition? Position => file.KeyIndexHealth.IsCorrupt ? RebuildPosition.RepairStart : _position;

    /// <summary>Runs the rebuild, and starts it again for each corrupt key index and each bulk load, until the store closes.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        if (_position is { Stage: RebuildStage.ReplaceKeyIndex })
        {
            file.KeyIndexHealth.ReportCorruption("The corruption was found before the node restarted.");
        }

        while (true)
        {
            if (_position is not null)
            {
                await RebuildAsync(closing).ConfigureAwait(false);
            }

            await Task.WhenAny(file.KeyIndexHealth.Fault, BulkLoad.WaitForLargeLoadAsync()).WaitAsync(closing).ConfigureAwait(false);
            _position = file.KeyIndexHealth.IsCorrupt ? RebuildPosition.RepairStart : RebuildPosition.BulkLoadStart;
        }
    }

    private async Task RebuildAsync(CancellationToken closing)
    {
        var startedAt = time.GetTimestamp();
        long? loggedAt = null;
        while (_position is { } position)
        {
            var isWaiting = _pauseReason is not null || position == RebuildPosition.BulkLoadStart;
            if (!isWaiting && (loggedAt is null || time.GetElapsedTime(loggedAt.Value) >= ProgressLogInterval))
            {
                loggedAt = time.GetTimestamp();
                logger.LogInformation(
                    "Migrating {File} in the background: {Percent} % done", file.ExceptionFactory.DatabasePath, PercentOf(position));
            }

            await LogNewIndexFaultAsync().ConfigureAwait(false);
            var delay = await RunStepAsync(position).ConfigureAwait(false);
            if (_position is not null)
            {
                await Task.Delay(delay, time, closing).ConfigureAwait(false);
            }
        }

        logger.LogInformation(
            "Finished migrating {File} after {TookSeconds:0.0} s",
            file.ExceptionFactory.DatabasePath, time.GetElapsedTime(startedAt).TotalSeconds);
    }

    /// <summary>Runs one step, unless the disk is nearly full.</summary>
    /// <returns>The time to wait before the next step.</returns>
    private async Task<TimeSpan> RunStepAsync(RebuildPosition position)
    {
        if (!HasSpace)
        {
            Pause(string.Create(
                CultureInfo.InvariantCulture, $"The migration continues when {MinFreeSizeBytes >> 20} MiB of disk space are free."));
            return RetryInterval;
        }

        try
        {
            // Check the old index on a read connection, because SQLite forbids writes in a transaction that has met corruption.
            var corruptTables = position.Stage == RebuildStage.ReplaceKeyIndex
                ? await readers.ReadAsync(static session => session.ListIndexTablesWithCorruptPages(), CancellationToken.None)
                    .ConfigureAwait(false)
                : [];
            var next = await runStepAsync(
                session => session.RunRebuildStep(position, corruptTables, BulkLoad.IsLoading, LargeValueMover.MoveBatch))
                .ConfigureAwait(false);
            if (next is null && !RebuildPosition.HasSummaries(position))
            {
                await enableIndexAsync().ConfigureAwait(false);
            }

            _position = next;
            _pauseReason = null;
            if (next == RebuildPosition.BulkLoadStart)
            {
                return LoadCheckInterval;
            }

            // Wait longer before starting over, so that a disk that corrupts every new index does not keep the node busy.
            return _position == RebuildPosition.RepairStart ? RetryInterval : StepInterval;
        }
        catch (StoreCorruptException corruption)
        {
            // Do not skip the page, because the index would lack its keys, and listings would omit them without an error. Retry, because a
            // disk error may be temporary.
            Pause($"The migration cannot continue while the database is unreadable. {corruption.Message}");
            return CorruptionRetryInterval;
        }
        catch (Exception failure) when (failure is StoreException or OutOfMemoryException)
        {
            Pause($"The migration will be retried. {failure.Message}");
            return RetryInterval;
        }
    }

    private async Task LogNewIndexFaultAsync()
    {
        var fault = file.KeyIndexHealth.Fault;
        if (fault.IsCompleted && fault != _loggedIndexFault)
        {
            _loggedIndexFault = fault;
            logger.LogWarning(
                "The key index in {File} is corrupt or unreadable, and is being rebuilt. No data is lost, but check the disk. {Reason}",
                file.ExceptionFactory.DatabasePath, await fault.ConfigureAwait(false));
        }
    }

    private void Pause(string reason)
    {
        if (reason != _pauseReason)
        {
            _pauseReason = reason;
            logger.LogWarning(
                "Paused migrating {File}. {Effect} {Reason}",
                file.ExceptionFactory.DatabasePath,
                RebuildPosition.HasSummaries(Position) ? "Listings are slower." : "Anti-entropy and expiry events wait for it.",
                reason);
        }
    }

    // Estimates the progress. All stages except that of the listed keys advance through the partitions in order.
    private int PercentOf(RebuildPosition position)
    {
        var partitionFraction = position.NextKey is { } key ? (double)space.PartitionOf(key) / space.Count : 0;
        var keyFraction = Math.Min((double)position.IndexedKeyCount / Math.Max(readLiveKeyCount(), 1), 1);
        var percent = position.Stage switch
        {
            RebuildStage.ReplaceKeyIndex => 0,
            RebuildStage.MoveRecordValues => 25 * partitionFraction,
            RebuildStage.MoveRegisterValues => 25 + (5 * partitionFraction),
            RebuildStage.BuildKeyIndex when position.Cause == RebuildCause.BulkLoad => 99 * keyFraction,
            RebuildStage.BuildKeyIndex => 30 + (20 * keyFraction),
            RebuildStage.SummarizeRecords => 50 + (40 * partitionFraction),
            _ => 90 + (9 * partitionFraction),
        };

        // The second half is all that a directory of release 0.3.0 needs.
        return (int)(_startsWithSummaries && position.Cause == RebuildCause.Upgrade ? 2 * (percent - 50) : percent);
    }
}
