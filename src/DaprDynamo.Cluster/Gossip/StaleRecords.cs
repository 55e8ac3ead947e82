using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Drops what an older copy of the data folder holds: some of it may have been deleted since, and nobody remembers the deletes. So it is with
/// proposals that the node had accepted: they may have been decided, and what they wrote deleted. All of it goes only
/// where another replica holds the whole partition. Where all replicas were restored from backups nothing goes, as these
/// records are the best there are.
/// </summary>
internal sealed class StaleRecords(NodeContext node, LocalReplica local, ReplicaClient replicas)
{
    /// <summary>For how many times as long as a start waits for the others a replica is waited for.</summary>
    private const int PatienceFactor = 10;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RestBetweenLooks = TimeSpan.FromMilliseconds(200);

    /// <summary>No key comes after it: a replica that holds the partition answers with an empty page.</summary>
    private static readonly Key LastKey = Key.FromText(string.Concat(Enumerable.Repeat("\U0010FFFF", Key.MaxSizeBytes / 4)));

    /// <summary>Drops the records and hints that others hold.</summary>
    /// <param name="view">The cluster as others know it.</param>
    /// <param name="stopping">Cancels the operation.</param>
    internal async Task DropAsync(ClusterView view, CancellationToken stopping)
    {
        var patience = Deadline.After(TimeSpan.FromMilliseconds((double)node.Options.SyncPatienceMs * PatienceFactor), node.Time);
        var (space, pageRecords) = (view.Settings.Space, node.Options.Capacity.PageRecords);
        var isHeld = new bool?[space.Count];
        for (var partition = 0; partition < space.Count; partition++)
        {
            Key? after = null;
            while (await local.Records.ReadPageAsync(partition, after, pageRecords, stopping) is { Count: > 0 } page && await IsHeldAsync(partition))
            {
                await Task.WhenAll(page.Select(pair => local.Records.RemoveAsync(pair.Key, _ => true).AsTask()));
                after = page[^1].Key;
            }

            while (await local.Registers.ReadPageAsync(partition, after: null, pageRecords, stopping) is { Count: > 0 } page && await IsHeldAsync(partition))
            {
                // The node counts in no majority before it has taken in what the others have promised.
                await Task.WhenAll(page.Select(pair => ForgetAsync(pair.Key)));
            }
        }

        foreach (var ownerId in (await local.Hints.CountAsync()).Keys)
        {
            // A damaged hint is of no use to anybody.
            var last = 0L;
            while (await local.Hints.ReadSoundPageAsync(ownerId, last, pageRecords, onDropped: _ => { }, stopping) is { Count: > 0 } page)
            {
                foreach (var hint in page)
                {
                    if (await IsHeldAsync(space.PartitionOf(hint.Key)))
                    {
                        await local.Hints.ChangeAsync(ownerId, hint.Key, _ => null);
                    }
                }

                last = page[^1].Sequence;
            }
        }

        if (isHeld.Count(held => held == false) is > 0 and var kept)
        {
            node.Logger.LogWarning(
                "Values that were deleted after the backup was taken may reappear in {Partitions} partitions. "
                + "No other replica has a complete copy of those partitions, so the node keeps the records from the restored backup",
                kept);
        }

        async Task<bool> IsHeldAsync(int partition) => isHeld[partition] ??= await IsHeldByAnotherAsync(view, partition, patience, stopping);
    }

    private async Task ForgetAsync(Key key)
    {
        // One that is damaged would stand in the way.
        await local.Records.ReplaceDamagedAsync(key, null);
        await local.Records.RemoveWithRegisterAsync(key, _ => true);
    }

    /// <summary>Whether another replica holds a partition whole. Waits for those that do not answer, within limits.</summary>
    private async Task<bool> IsHeldByAnotherAsync(ClusterView view, int partition, Deadline patience, CancellationToken stopping)
    {
        var open = view.Placement.PreferenceListOf(partition).Primaries.Remove(node.SelfId).ToList();
        while (open.Count > 0)
        {
            foreach (var nodeId in open.ToList())
            {
                var answer = await replicas.AskAsync(view, nodeId, new PullRecords(partition, LastKey), Deadline.After(AskTimeout, node.Time), stopping);
                if (answer is RecordsPulled { HasDamaged: false })
                {
                    return true;
                }

                // Its own copy may lack what the old records say.
                if (answer is RecordsPulled or PeerFailure { Kind: PeerFailureKind.NotCopied })
                {
                    open.Remove(nodeId);
                }
            }

            if (patience.HasPassed(node.Time))
            {
                return false;
            }

            if (open.Count > 0)
            {
                await Task.Delay(RestBetweenLooks, node.Time, stopping);
            }
        }

        return false;
    }
}
