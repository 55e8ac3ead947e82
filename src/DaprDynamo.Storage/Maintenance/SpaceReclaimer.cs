using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Periodically returns the space of deleted data to the file system. It runs on a timer and not only with log flushes, because an idle
/// store never fills its log, and a store on a nearly full disk bypasses the log.
/// </summary>
/// <param name="flushEarlyAsync">Starts to flush the write-ahead log if that may free space in the database.</param>
/// <param name="vacuum">Shrinks the file.</param>
/// <param name="time">Measures the pauses.</param>
internal sealed class SpaceReclaimer(Func<Task> flushEarlyAsync, ThrottledVacuum vacuum, TimeProvider time)
{
    /// <summary>The time between two checks for space to reclaim.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>Runs until the store closes.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        while (true)
        {
            await Task.Delay(CheckInterval, time, closing).ConfigureAwait(false);
            try
            {
                await flushEarlyAsync().ConfigureAwait(false);
            }
            catch (StoreException)
            {
                // Leave the flush to the next check. The store is overloaded, or its writers have logged the failure.
            }

            await vacuum.ShrinkAsync(closing).ConfigureAwait(false);
        }
    }
}
