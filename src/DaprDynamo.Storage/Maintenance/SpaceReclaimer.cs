using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Periodically returns the space of deleted data to the file system. It runs on a timer and not after log flushes, because an idle store
/// never fills its log, and a store on a nearly full disk bypasses the log.
/// </summary>
/// <param name="flushDeletesAsync">Starts to flush the write-ahead log if that would free space in the database.</param>
/// <param name="databaseWriter">Runs the steps that shrink the file.</param>
/// <param name="time">Measures the pauses.</param>
/// <param name="logger">Receives failures to shrink the file.</param>
internal sealed class SpaceReclaimer(
    Func<Task> flushDeletesAsync, GroupCommitWriter<WriteSession> databaseWriter, TimeProvider time, ILogger logger)
{
    /// <summary>The time between two checks for space to reclaim.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(15);

    /// <summary>Runs until the store closes.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        var isFailing = false;
        while (true)
        {
            await Task.Delay(CheckInterval, time, closing).ConfigureAwait(false);
            try
            {
                await flushDeletesAsync().ConfigureAwait(false);
                await ShrinkAsync(closing).ConfigureAwait(false);
                isFailing = false;
            }
            catch (StoreBusyException)
            {
                // Leave the work to the next check, because the store is overloaded or locked.
            }
            catch (StoreException failure)
            {
                if (!isFailing)
                {
                    logger.LogWarning("Failed to shrink the database file: {Reason}", failure.Message);
                }

                isFailing = true;
            }
        }
    }

    private async Task ShrinkAsync(CancellationToken closing)
    {
        while (true)
        {
            var startedAt = time.GetTimestamp();
            var hasShrunk = await databaseWriter.WriteAsync(static session => session.TryRunVacuumStep(), CancellationToken.None)
                .ConfigureAwait(false);
            if (!hasShrunk)
            {
                return;
            }

            // Leave at least half of the writer's time to flushes and hints.
            var pauseTicks = Math.Clamp(time.GetElapsedTime(startedAt).Ticks, StepInterval.Ticks, CheckInterval.Ticks);
            await Task.Delay(TimeSpan.FromTicks(pauseTicks), time, closing).ConfigureAwait(false);
        }
    }
}
