using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// During a ring change, pushes data that no new owner will pull from this node, and of which this node may hold the only copy:
/// <list type="bullet">
/// <item>Partitions for which no new replica replaces this node, because the cluster has at most N members. Relying on another replica's
/// copy is not enough, because that replica might leave next.</item>
/// <item>If this node is leaving, leftover records of partitions that it no longer owns. These can exist if the ring changed while the node
/// was disconnected.</item>
/// </list>
/// </summary>
internal sealed class LeaveHandoff(NodeContext node, RingChangeBarrier barrier, RecordHandoff handoff, ReceiptTransfer receipts)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private readonly HashSet<int> _pushedPartitions = [];
    private ulong _ringEpoch;

    /// <summary>
    /// Sends the remaining owners the records and receipts (outcomes of idempotent writes) that they lack. Call it only after the requests
    /// that use an older ring view have finished, so that every new write reaches those owners directly.
    /// </summary>
    /// <returns>True if the owners have everything; false if the handoff must be retried.</returns>
    internal async Task<bool> PushAsync(ClusterView view, CancellationToken stopping)
    {
        if (_ringEpoch != view.RingEpoch)
        {
            _ringEpoch = view.RingEpoch;
            _pushedPartitions.Clear();
        }

        foreach (var partition in GetPartitionsToPush(view).Where(partition => !_pushedPartitions.Contains(partition)))
        {
            var ownerIds = view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.RemoveAll(barrier.IsDown);
            var pushed = await handoff.PushAsync(view, partition, ownerIds, deleteAsync: null, _throttle, stopping);
            if (!pushed.IsComplete)
            {
                return false;
            }

            var hasPushedReceipts = await receipts.PushAsync(view, partition, ownerIds, _throttle, stopping);
            if (!hasPushedReceipts)
            {
                return false;
            }

            _pushedPartitions.Add(partition);
        }

        return true;
    }

    private IEnumerable<int> GetPartitionsToPush(ClusterView view)
    {
        var isLeaving = view.Members[node.SelfId].State == MemberState.Leaving;
        return Enumerable.Range(0, view.Settings.Space.Count)
            .Where(partition => !IsOwnerIn(view.Ring.NewRing, partition))
            .Where(partition =>
                IsOwnerIn(view.Ring.OldRing, partition)
                    ? view.Ring.ReplicaMoves.PartitionsWithFewerReplicas.Contains(partition)
                    : isLeaving);

        bool IsOwnerIn(Placement ring, int partition) => ring.PreferenceListOf(partition).ReplicaIds.Contains(node.SelfId);
    }
}
