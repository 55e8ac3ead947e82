using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// Builds missing Merkle trees from the store, one partition at a time. It also rebuilds the existing trees periodically, as a scrub:
/// reading every record reveals corruption in rarely read keys while the other replicas can still repair it.
/// </summary>
internal sealed class HashTreeBuilder(NodeContext node, LocalRecords records, HashTrees trees, ExpiryQueue expiryQueue)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    internal async Task RunAsync(CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        var scrubbedAt = node.Time.GetTimestamp();
        var next = 0;
        while (true)
        {
            var view = node.Members.Current;
            var sinceScrubMs = node.Time.GetElapsedTime(scrubbedAt).TotalMilliseconds;
            var isScrubDue = sinceScrubMs * view.Settings.Space.Count >= node.Options.ScrubIntervalMs;
            if (isScrubDue)
            {
                scrubbedAt = node.Time.GetTimestamp();
                next = (next + 1) % view.Settings.Space.Count;
            }

            var hasFailed = false;
            for (var partition = 0; partition < view.Settings.Space.Count; partition++)
            {
                var needsBuild = trees.TreeOf(partition) is null || (isScrubDue && partition == next);
                if (needsBuild && view.IsReplica(node.SelfId, partition))
                {
                    var isBuilt = await BuildAsync(partition, throttle, stopping);
                    hasFailed |= !isBuilt;
                }
            }

            if (!hasFailed)
            {
                node.Alerts.Resolve("building");
            }

            await Task.Delay(PollInterval, node.Time, stopping);
        }
    }

    private async Task<bool> BuildAsync(int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        trees.BeginBuilding(partition);
        Dictionary<Key, RecordSummary>? found = null;
        try
        {
            var summaries = await ReadPartitionSummariesAsync(partition, throttle, stopping);
            foreach (var key in await trees.BlockUpdatesAsync(partition))
            {
                summaries[key] = await ReadRecordSummaryAsync(key, stopping);
            }

            found = summaries;
        }
        catch (StoreException failure)
        {
            node.Alerts.Warn("building", $"Failed to build the Merkle trees for anti-entropy; retrying. {failure.Message}");
        }
        finally
        {
            trees.FinishTreeBuild(partition, found);
        }

        return found is not null;
    }

    private async Task<RecordSummary> ReadRecordSummaryAsync(Key key, CancellationToken stopping)
    {
        try
        {
            return RecordSummary.Of(key, await records.ReadAsync(key, stopping));
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return default;
        }
    }

    private async Task<Dictionary<Key, RecordSummary>> ReadPartitionSummariesAsync(
        int partition, BackgroundThrottle throttle, CancellationToken stopping)
    {
        var summaries = new Dictionary<Key, RecordSummary>();
        using var expiries = expiryQueue.BeginScan(partition);
        await foreach (var page in records.ScanAsync(partition, throttle, stopping))
        {
            foreach (var (key, record) in page)
            {
                summaries[key] = RecordSummary.Of(key, record);
                expiries.EnqueueExpiriesOf(key, record.Versions);
                if (record.NeedsReaping)
                {
                    records.Tombstones.Add(key, record);
                }
            }
        }

        expiries.Complete();
        return summaries;
    }
}
