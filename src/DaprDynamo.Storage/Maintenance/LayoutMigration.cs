using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Migrates a database from an earlier release's layout in the background, while the store serves reads and writes. Startup therefore
/// takes no longer, and a store opens even if its disk has no space for the migration. Each step is one small transaction (see
/// <see cref="MigrationTable"/>), so the migration resumes after a crash. A corrupt key index is rebuilt by running the migration again.
/// A bulk load (see <see cref="BulkLoadDetector"/>) leaves its keys to the one stage that fills <see cref="LiveKeyTable"/>.
/// </summary>
/// <param name="start">The stored position; null if there is nothing to migrate.</param>
/// <param name="readLiveKeyCount">Returns the number of keys, from which the progress is estimated.</param>
/// <param name="file">The database.</param>
/// <param name="runStepAsync">Runs a step on the database writer, and again after the repair of a corrupt key.</param>
/// <param name="enableIndexAsync">Lets the store use the completed index.</param>
/// <param name="readers">Checks a corrupt key index before it is replaced.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="logger">Receives the progress.</param>
internal sealed class LayoutMigration(
    MigrationPosition? start, Func<long> readLiveKeyCount, PartitionSpace space, SqliteFile file,
    Func<Func<WriteSession, MigrationPosition?>, ValueTask<MigrationPosition?>> runStepAsync, Func<Task> enableIndexAsync,
    ReadPool readers, TimeProvider time, ILogger logger)
{
    /// <summary>The free disk space, in bytes, below which the migration pauses and leaves the rest to the clients' writes.</summary>
    public const long MinFreeSizeBytes = 32L * 1024 * 1024;

    /// <summary>The pause after each step, which leaves CPU time and disk bandwidth for requests.</summary>
    public static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(15);

    /// <summary>The pause after a step has met a corrupt page or a disk error.</summary>
    public static readonly TimeSpan CorruptionRetryInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoadCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressLogInterval = TimeSpan.FromSeconds(10);

    private readonly bool _startsWithSummaries = start?.Stage >= MigrationStage.SummarizeRecords;
    private volatile MigrationPosition? _position = start;
    private volatile string? _pauseReason;
    private Task<string>? _loggedIndexFault;

    public BulkLoadDetector BulkLoad { get; } = new(readLiveKeyCount, time);

    /// <summary>Whether listings can use the key index. It turns false before any write skips the index. Thread-safe.</summary>
    public bool HasLiveKeys => MigrationPosition.HasLiveKeys(Position);

    /// <summary>
    /// Whether the disk has space for building an index. The unused space within the file counts too: a file with corrupt index pages
    /// cannot shrink, so deletes never free its disk. Thread-safe.
    /// </summary>
    public bool HasSpace => file.FreeSizeBytes + file.UnusedSizeBytes is null or >= MinFreeSizeBytes;

    /// <summary>Whether large values have left their rows. Thread-safe.</summary>
    public bool HasMovedLargeValues => Position is null or { Stage: >= MigrationStage.BuildKeyIndex };

    /// <summary>Describes the progress for an operator; null if the migration is complete. Thread-safe.</summary>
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
                MigrationCause.Repair => $"The key index was corrupt, and is {percent} % rebuilt.",
                MigrationCause.BulkLoad => $"The key index of the copied data is {percent} % built.",
                _ => $"The data directory is {percent} % migrated.",
            };
            return _pauseReason is { } reason ? $"{progress} {reason}" : progress;
        }
    }

    // Checks the index first, because its fault is cleared only after the position has been set.
    private MigrationPosition? Position => file.KeyIndexHealth.IsCorrupt ? MigrationPosition.RepairStart : _position;

    /// <summary>Runs the migration, and starts it again for each corrupt key index and each bulk load, until the store closes.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        if (_position is { Stage: MigrationStage.ReplaceKeyIndex })
        {
            file.KeyIndexHealth.ReportCorruption("The corruption was found before the node restarted.");
        }

        while (true)
        {
            if (_position is not null)
            {
                await MigrateAsync(closing).ConfigureAwait(false);
            }

            await Task.WhenAny(file.KeyIndexHealth.Fault, BulkLoad.WaitForLargeLoadAsync()).WaitAsync(closing).ConfigureAwait(false);
            _position = file.KeyIndexHealth.IsCorrupt ? MigrationPosition.RepairStart : MigrationPosition.BulkLoadStart;
        }
    }

    private async Task MigrateAsync(CancellationToken closing)
    {
        var startedAt = time.GetTimestamp();
        long? loggedAt = null;
        while (_position is { } position)
        {
            var isWaiting = _pauseReason is not null || position == MigrationPosition.BulkLoadStart;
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
    private async Task<TimeSpan> RunStepAsync(MigrationPosition position)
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
            var corruptTables = position.Stage == MigrationStage.ReplaceKeyIndex
                ? await readers.ReadAsync(static session => session.ListIndexTablesWithCorruptPages(), CancellationToken.None)
                    .ConfigureAwait(false)
                : [];
            var next = await runStepAsync(session => session.RunMigrationStep(position, corruptTables, BulkLoad.IsLoading))
                .ConfigureAwait(false);
            if (next is null && !MigrationPosition.HasSummaries(position))
            {
                await enableIndexAsync().ConfigureAwait(false);
            }

            _position = next;
            _pauseReason = null;
            if (next == MigrationPosition.BulkLoadStart)
            {
                return LoadCheckInterval;
            }

            // Wait longer before starting over, so that a disk that corrupts every new index does not keep the node busy.
            return _position == MigrationPosition.RepairStart ? RetryInterval : StepInterval;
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
                MigrationPosition.HasSummaries(Position) ? "Listings are slower." : "Anti-entropy and expiry events wait for it.",
                reason);
        }
    }

    // Estimates the progress. All stages except that of the listed keys advance through the partitions in order.
    private int PercentOf(MigrationPosition position)
    {
        var partitionFraction = position.NextKey is { } key ? (double)space.PartitionOf(key) / space.Count : 0;
        var keyFraction = Math.Min((double)position.IndexedKeyCount / Math.Max(readLiveKeyCount(), 1), 1);
        var percent = position.Stage switch
        {
            MigrationStage.ReplaceKeyIndex => 0,
            MigrationStage.MoveRecordValues => 25 * partitionFraction,
            MigrationStage.MoveRegisterValues => 25 + (5 * partitionFraction),
            MigrationStage.BuildKeyIndex when position.Cause == MigrationCause.BulkLoad => 99 * keyFraction,
            MigrationStage.BuildKeyIndex => 30 + (20 * keyFraction),
            MigrationStage.SummarizeRecords => 50 + (40 * partitionFraction),
            _ => 90 + (9 * partitionFraction),
        };

        // The second half is all that a directory of release 0.3.0 needs.
        return (int)(_startsWithSummaries && position.Cause == MigrationCause.Upgrade ? 2 * (percent - 50) : percent);
    }
}
