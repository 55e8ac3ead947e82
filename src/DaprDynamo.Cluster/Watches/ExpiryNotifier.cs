using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Reports expired values to watches. It advances the <see cref="ExpiryQueue"/> as cluster time passes, and scans the store for expiries
/// that did not fit in the queue.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="records">This node's stored records.</param>
/// <param name="trees">The hash trees of the node's partitions.</param>
/// <param name="queue">The upcoming expiries.</param>
/// <param name="log">The node's change log.</param>
/// <param name="source">The server of the change log, which knows whether any watch may need the expiries.</param>
/// <param name="earlierUpToMs">The time up to which expiries were logged before the node restarted; see
/// <see cref="ChangeLogStore.ExpiriesLoggedUpToMs"/>.</param>
internal sealed class ExpiryNotifier(
    NodeContext node, LocalRecords records, HashTrees trees, ExpiryQueue queue, ChangeLog log, ChangeLogServer source,
    long earlierUpToMs)
{
    /// <summary>
    /// The delay between a value's expiry and its entry in the change log. Without it, a client could receive the expiry event and then
    /// still see the key listed by a node whose clock is slightly behind.
    /// </summary>
    private const long ExpiryLoggingDelayMs = 1000;

    private const int MaxExpiriesPerLockHold = 1024;
    private const string OverflowAlert = "expiry queue";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private bool _hasStarted;

    internal async Task RunExpiryLoggingLoopAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(Interval, node.Time, stopping);
            if (node.ClusterTime.Read() is not { IsKnown: true, UnixTimeMs: var nowMs })
            {
                continue;
            }

            InitializeOnFirstCall(nowMs);
            queue.RewindTo(nowMs);
            var isDone = false;
            while (!isDone)
            {
                isDone = queue.PublishExpiriesDueBy(nowMs - ExpiryLoggingDelayMs, MaxExpiriesPerLockHold);
            }
        }
    }

    internal async Task RunQueueLoadingLoopAsync(CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        while (true)
        {
            await Task.Delay(Interval, node.Time, stopping);
            List<int> partitions = [.. Enumerable.Range(0, node.Space.Count).Where(NeedsExpiryScan)];
            if (partitions.Count == 0)
            {
                continue;
            }

            if (source.IsIdle && queue.HasOverflowed && node.ClusterTime.Read() is { IsKnown: true } now)
            {
                // The expiry queue has overflowed, but no watch has read this node's change log for a long time. Skip the overdue expiries
                // instead of scanning the store for them. Mark the log as having lost entries, so that a watch that resumes from an older
                // position learns that it has missed events.
                queue.SkipExpiriesUpTo(now.UnixTimeMs - ExpiryLoggingDelayMs);
                log.MarkEntriesLost();
                continue;
            }

            if (queue.HasOverflowed)
            {
                node.Alerts.Warn(OverflowAlert, "This node stores more values with a TTL than its expiry queue holds. "
                    + "It finds the others by scanning its store, so watches may receive 'expired' events late.");
            }

            foreach (var partition in partitions)
            {
                await ScanAsync(partition, throttle, stopping);
            }

            if (!queue.HasOverflowed)
            {
                node.Alerts.Resolve(OverflowAlert);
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
        queue.SkipExpiriesUpTo(isRecent ? earlierUpToMs : startedAtMs);
        if (earlierUpToMs != 0 && !isRecent)
        {
            log.MarkEntriesLost();
        }
    }

    /// <summary>
    /// Returns whether a partition must be scanned for expiries that are missing from the queue. A partition whose Merkle tree is yet to be
    /// built is left out, because the build loads its expiries.
    /// </summary>
    private bool NeedsExpiryScan(int partition) =>
        _hasStarted && queue.NeedsScan(partition)
        && (trees.TreeOf(partition) is not null || !node.Members.Current.IsReplica(node.SelfId, partition));

    private async Task ScanAsync(int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        using var scan = queue.BeginScan(partition);
        try
        {
            await foreach (var page in records.ScanAsync(partition, throttle, stopping))
            {
                foreach (var (key, record) in page)
                {
                    scan.EnqueueExpiriesOf(key, record.Versions);
                }
            }

            scan.Complete();
        }
        catch (StoreException)
        {
            // Ignore the store's failure, because the disk monitor already reports it. The partition stays marked as needing a scan for
            // expiring values, so the scan is retried.
        }
    }
}
