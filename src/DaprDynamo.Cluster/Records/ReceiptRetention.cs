using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Timestamps receipts, and deletes them after the retention period.
/// <para>
/// A wrong wall clock must not shorten that period, so timestamps advance with the monotonic clock. Timestamps from before a restart cannot
/// be trusted, so those receipts are deleted only once this process has run for a whole retention period. Because a node may never stay up
/// that long, it also deletes receipts that are more than a day overdue once it has run for an hour.
/// </para>
/// </summary>
internal sealed class ReceiptRetention(IReceiptStore store, PaxosLimits limits, TimeProvider time, ILogger logger)
{
    private const int SweepsPerRetentionPeriod = 2;

    // A register usually has one receipt, which is not worth a hash set. A busy key's has one for each write of the last batch.
    private const int MaxReceiptsToSearch = 8;
    private const long MaxClockErrorMs = 24 * 60 * 60 * 1000;
    private static readonly TimeSpan MaxSweepInterval = TimeSpan.FromHours(1);

    private readonly long _startedAt = time.GetTimestamp();
    private readonly long _startedAtUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();

    private long NowMs => _startedAtUnixMs + (long)time.GetElapsedTime(_startedAt).TotalMilliseconds;

    internal StoredReceipt AddTimestamp(ulong position, Receipt receipt) => new(position, receipt, NowMs);

    /// <summary>
    /// Selects the receipts (outcomes of idempotent writes) that an update of a Paxos register must add to the receipt store in the same
    /// transaction.
    /// </summary>
    /// <returns>The receipts; null for none.</returns>
    internal StoredReceipt[]? SelectNewReceipts(Key key, Register before, Register after)
    {
        if (after.Receipts == before.Receipts)
        {
            return null;
        }

        var selected = new StoredReceipt[after.Receipts.Length];
        var count = 0;
        var known = before.Receipts.Length > MaxReceiptsToSearch ? before.Receipts.ToHashSet() : null;
        foreach (var receipt in after.Receipts)
        {
            var isKnown = known?.Contains(receipt) ?? before.Receipts.Contains(receipt);
            if (!isKnown)
            {
                selected[count] = AddTimestamp(key.RingPosition, receipt);
                count++;
            }
        }

        Array.Resize(ref selected, count);
        return selected;
    }

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var period = TimeSpan.FromMilliseconds(limits.ReceiptRetentionMs);
        var throttle = new BackgroundThrottle(time);
        await loop.DelayAsync(CapAtMaxSweepInterval(period), stopping);
        while (true)
        {
            try
            {
                await SweepAsync(throttle, stopping);
                loop.CompletePass();
            }
            catch (StoreException failure)
            {
                loop.FailPass();
                logger.LogWarning(failure, "Failed to delete expired idempotency keys; retrying later");
            }

            await loop.DelayAsync(CapAtMaxSweepInterval(period / SweepsPerRetentionPeriod), stopping);
        }
    }

    private static TimeSpan CapAtMaxSweepInterval(TimeSpan delay) => delay < MaxSweepInterval ? delay : MaxSweepInterval;

    private async Task SweepAsync(BackgroundThrottle throttle, CancellationToken stopping)
    {
        ReceiptKey? cursor = default(ReceiptKey);
        while (cursor is { } after)
        {
            var started = time.GetTimestamp();

            // Compute the range of timestamps whose receipts are kept. The upper bound removes
            // receipts that were stored before a restart, while the clock was wrongly ahead. It is a day in the future, so that receipts
            // added while this call waits for a stalled disk are not deleted.
            var oldestMs = NowMs - limits.ReceiptRetentionMs;
            var retained = oldestMs >= _startedAtUnixMs ? (oldestMs, NowMs + MaxClockErrorMs) : (oldestMs - MaxClockErrorMs, long.MaxValue);
            cursor = await store.DeleteExpiredAsync(after, limits.ReceiptsPerPage, retained, stopping);
            await throttle.PauseAfterStepAsync(started, stopping);
        }
    }
}
