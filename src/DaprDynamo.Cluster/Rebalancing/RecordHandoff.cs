using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Makes sure that the keepers of a partition hold all that this node holds of it: a page of records is compared by its digests, and
/// whatever a keeper does not say it holds is sent. Records that are damaged here are left out.
/// </summary>
internal sealed class RecordHandoff(NodeContext node, LocalRecords records, ReplicaClient replicas)
{
    private const ulong AllLeaves = ulong.MaxValue;
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Hands over a partition.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="keeperIds">Who is to hold it; none when there is nobody to ask.</param>
    /// <param name="onHeld">Told of the records that each of them holds now, by its own word.</param>
    /// <param name="throttle">That of the loop which calls.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Whether they hold everything; false when it has to be tried again.</returns>
    internal async Task<bool> HandOverAsync(
        ClusterView view,
        int partition,
        ImmutableArray<string> keeperIds,
        Func<IReadOnlyList<KeyValuePair<Key, StoredRecord>>, Task> onHeld,
        BackgroundThrottle throttle,
        CancellationToken stopping)
    {
        var pageRecords = node.Options.Capacity.PageRecords;
        var isAllHeld = true;
        Key? after = null;
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var page = await records.ReadPageAsync(partition, after, pageRecords, stopping);
            if (page.Count > 0)
            {
                if (keeperIds.IsEmpty)
                {
                    return false;
                }

                var held = await OfferAsync(view, keeperIds, partition, after, page, stopping);
                await onHeld(held);
                isAllHeld &= held.Count == page.Count;
                await throttle.RestAfterAsync(started, stopping);
            }

            if (page.Count < pageRecords || node.Members.Current.Epoch != view.Epoch)
            {
                return isAllHeld && node.Members.Current.Epoch == view.Epoch;
            }

            after = page[^1].Key;
        }
    }

    /// <returns>Those of a page's records that each keeper holds.</returns>
    private async Task<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> OfferAsync(
        ClusterView view, ImmutableArray<string> keeperIds, int partition, Key? after, IReadOnlyList<KeyValuePair<Key, StoredRecord>> page, CancellationToken stopping)
    {
        var digests = page.Select(pair => new KeyDigest(pair.Key, RecordDigest.Of(pair.Key, pair.Value.Versions))).ToImmutableArray();
        var request = new CompareKeys(partition, AllLeaves, after, UpTo: page[^1].Key, digests);
        var heldByAll = page;
        foreach (var keeperId in keeperIds)
        {
            if (await replicas.AskAsync(view, keeperId, request, Deadline.After(AskTimeout, node.Time), stopping) is not KeysCompared compared)
            {
                return [];
            }

            var held = compared.SameAmong(page.Select(pair => pair.Key)).ToHashSet();
            foreach (var few in page.Select(pair => pair.Key).Where(key => !held.Contains(key)).ToList().Chunk(node.Options.MaxHandoffInFlight))
            {
                var arrived = await Task.WhenAll(few.Select(key => SendAsync(view, keeperId, key, stopping)));
                held.UnionWith(few.Where((_, i) => arrived[i]));
            }

            heldByAll = [.. heldByAll.Where(pair => held.Contains(pair.Key))];
        }

        return heldByAll;
    }

    /// <summary>
    /// Gives a record to one that keeps it now, and again after a pause when that one has too much to do, as it may take fewer at once than are
    /// sent, or when the record was too long on its way. Read anew each time: nobody takes what was read longer ago than messages live, and what was
    /// written meanwhile goes with it.
    /// </summary>
    private async Task<bool> SendAsync(ClusterView view, string keeperId, Key key, CancellationToken stopping)
    {
        for (var refusals = 0; refusals < node.Options.Capacity.HandoffAttempts; refusals++)
        {
            var readAt = node.Time.GetTimestamp();
            if (await records.ReadAsync(key, stopping) is not { } current)
            {
                return false;
            }

            var answer = await replicas.MergeAsync(view, keeperId, key, current.Versions, MergeCause.Handoff, readAt, Deadline.After(AskTimeout, node.Time));
            if (answer is not PeerFailure { Kind: PeerFailureKind.Overloaded or PeerFailureKind.Stale })
            {
                node.Statistics.CountStrayHandedOver();
                return answer is ReplicaMerged;
            }

            await Task.Delay(ReplicaClient.BusyPause, node.Time, stopping);
        }

        return false;
    }
}
