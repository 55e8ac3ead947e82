using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Migrates a database from an earlier release's layout in the background, while the store serves reads and writes. Startup therefore
/// takes no longer, and a store opens even if its disk has no space for the migration. Each step is one small transaction (see
/// <see cref="MigrationTable"/>), so the migration resumes after a crash.
/// </summary>
/// <param name="start">The stored position; null if there is nothing to migrate.</param>
/// <param name="liveKeyCount">The number of keys at startup, from which the progress is estimated.</param>
/// <param name="space">The partition space.</param>
/// <param name="file">The database.</param>
/// <param name="databaseWriter">Runs the steps.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="logger">Receives the progress.</param>
internal sealed class LayoutMigration(
    MigrationPosition? start, long liveKeyCount, PartitionSpace space, SqliteFile file, GroupCommitWriter<WriteSession> databaseWriter,
    TimeProvider time, ILogger logger)
{
    /// <summary>The free disk space, in bytes, below which the migration pauses and leaves the rest to the clients' writes.</summary>
    public const long MinFreeSizeBytes = 32L * 1024 * 1024;

    /// <summary>The pause after each step, which leaves CPU time and disk bandwidth for requests.</summary>
    public static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(15);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProgressLogInterval = TimeSpan.FromSeconds(10);

    private volatile MigrationPosition? _position = start;
    private volatile string? _pauseReason;

    /// <summary>Whether the database has the current layout, so that its key index is complete. Thread-safe.</summary>
    public bool IsComplete => _position is null;

    /// <summary>Describes the progress for an operator; null if the migration is complete. Thread-safe.</summary>
    public string? Status
    {
        get
        {
            if (_position is not { } position)
            {
                return null;
            }

            var progress = string.Create(CultureInfo.InvariantCulture, $"The data directory is {PercentOf(position)} % migrated.");
            return _pauseReason is { } reason ? $"{progress} {reason}" : progress;
        }
    }

    /// <summary>Runs the migration until it is complete, or finds a corrupt database page.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        if (IsComplete)
        {
            return;
        }

        var startedAt = time.GetTimestamp();
        long? loggedAt = null;
        while (_position is { } position)
        {
            if (_pauseReason is null && (loggedAt is null || time.GetElapsedTime(loggedAt.Value) >= ProgressLogInterval))
            {
                loggedAt = time.GetTimestamp();
                logger.LogInformation(
                    "Migrating {File} in the background: {Percent} % done", file.ExceptionFactory.DatabasePath, PercentOf(position));
            }

            var delay = await RunStepAsync(position).ConfigureAwait(false);
            if (!IsComplete)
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
        if (file.FreeSizeBytes < MinFreeSizeBytes)
        {
            Pause(string.Create(
                CultureInfo.InvariantCulture, $"The migration continues when {MinFreeSizeBytes >> 20} MiB of disk space are free."));
            return RetryInterval;
        }

        try
        {
            _position = await databaseWriter.WriteAsync(session => session.RunMigrationStep(position), CancellationToken.None)
                .ConfigureAwait(false);
            _pauseReason = null;
            return StepInterval;
        }
        catch (StoreCorruptException corruption)
        {
            // Do not retry before the next start, because each attempt would also fail the other writes of its transaction.
            Pause($"The migration has stopped until the node restarts. {corruption.Message}");
            return Timeout.InfiniteTimeSpan;
        }
        catch (Exception failure) when (failure is StoreException or OutOfMemoryException)
        {
            Pause($"The migration will be retried. {failure.Message}");
            return RetryInterval;
        }
    }

    private void Pause(string reason)
    {
        if (reason != _pauseReason)
        {
            _pauseReason = reason;
            logger.LogWarning(
                "Paused migrating {File}; listing keys is slower until it is migrated. {Reason}",
                file.ExceptionFactory.DatabasePath, reason);
        }
    }

    // Estimates the progress. The two stages that move values advance through the partitions in order.
    private int PercentOf(MigrationPosition position)
    {
        var partitionFraction = position.NextKey is { } key ? (double)space.PartitionOf(key) / space.Count : 0;
        return (int)(position.Stage switch
        {
            MigrationStage.MoveRecordValues => 45 * partitionFraction,
            MigrationStage.MoveRegisterValues => 45 + (5 * partitionFraction),
            _ => 50 + (49 * Math.Min((double)position.IndexedKeyCount / Math.Max(liveKeyCount, 1), 1)),
        });
    }
}
