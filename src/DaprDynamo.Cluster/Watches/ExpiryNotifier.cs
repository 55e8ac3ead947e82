using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Reports expired values to watches and to the store's key count, as cluster time passes.</summary>
/// <param name="records">This node's stored records.</param>
/// <param name="earlierUpToMs">The time up to which expiries were logged before the node restarted; see
/// <see cref="ChangeLogStore.ExpiriesLoggedUpToMs"/>.</param>
internal sealed class ExpiryNotifier(NodeContext node, LocalRecords records, long earlierUpToMs)
{
    /// <summary>
    /// The delay between a value's expiry and its entry in the change log. Without it, a client could receive the expiry event and then
    /// still see the key listed by a node whose clock is slightly behind.
    /// </summary>
    private const long ExpiryLoggingDelayMs = 1000;

    private const long CountingStepMs = 60_000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly ExpiryLogger _logger = records.ChangeLogRecorder.Expiries;
    private volatile bool _hasStarted;

    internal bool HasStarted => _hasStarted;

    internal Task RunLoggingLoopAsync(BackgroundLoop loop, CancellationToken stopping) =>
        RepeatAsync(nowMs => LogAsync(nowMs, stopping), loop, stopping);

    /// <summary>Has its own loop, because counting waits for the store's writer, which must not delay the events.</summary>
    internal Task RunCountingLoopAsync(BackgroundLoop loop, CancellationToken stopping) =>
        RepeatAsync(nowMs => records.Index.CountExpiredAsync(nowMs - (nowMs % CountingStepMs), stopping), loop, stopping);

    private async Task RepeatAsync(Func<long, ValueTask> stepAsync, BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            await loop.DelayAsync(Interval, stopping);
            try
            {
                if (node.ClusterTime.Read() is { IsKnown: true, UnixTimeMs: var nowMs })
                {
                    await stepAsync(nowMs);
                }

                loop.CompletePass();
            }
            catch (StoreException)
            {
                // The next step catches up. The disk monitor reports a fault, and the store reports the build of its index.
            }
        }
    }

    private async ValueTask LogAsync(long nowMs, CancellationToken stopping)
    {
        InitializeOnFirstCall(nowMs);
        _logger.RewindTo(nowMs);
        for (var partition = 0; partition < node.Space.Count; partition++)
        {
            try
            {
                await _logger.LogUpToAsync(partition, nowMs - ExpiryLoggingDelayMs, stopping);
            }
            catch (StoreException failure) when (failure is not StoreBusyException)
            {
                // An unreadable page must not delay the events of the other partitions.
            }
        }
    }

    /// <summary>
    /// On the first call, sets the point in time from which expiries are added to the change log. Normally that is where the previous
    /// process stopped. After a crash or a long downtime, it is this process's start time, and the earlier expiries count as lost log
    /// entries.
    /// </summary>
    private void InitializeOnFirstCall(long nowMs)
    {
        if (_hasStarted)
        {
            return;
        }

        _hasStarted = true;
        var startedAtMs = nowMs - node.Clock.Now.ClockMs - ExpiryLoggingDelayMs;
        var isRecent = startedAtMs - earlierUpToMs <= node.Options.Watches.LogRetentionMs;
        _logger.SkipUpTo(isRecent ? earlierUpToMs : startedAtMs);
        if (earlierUpToMs != 0 && !isRecent)
        {
            records.ChangeLogRecorder.Log.MarkEntriesLost();
        }
    }
}
