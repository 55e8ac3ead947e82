using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// During a leave or removal, pushes the partitions that no new owner will pull from this node:
/// <list type="bullet">
/// <item>Partitions that lose a replica without gaining one, because the cluster has at most N members. What a majority of the old replicas
/// holds may be on a minority of the remaining ones, where a chosen proposal would look abandoned. Every replica pushes, because the
/// departing one may be dead.</item>
/// <item>If this node is leaving, leftovers of partitions that it no longer owns. These can exist if the ring changed while the node was
/// disconnected.</item>
/// <item>If this node is leaving and has had to refill, all its partitions. The new owners did not wait for it, but a restored directory
/// may hold the last copy of a write.</item>
/// </list>
/// </summary>
internal sealed class LeaveHandoff(
    NodeContext node, LocalRecords records, LostRecordLedger losses, RingChangeBarrier barrier, KeyStateTransfer transfer)
{
    private readonly HashSet<(int Partition, string OwnerId)> _pushed = [];
    private ulong _ringEpoch;

    /// <summary>Returns the members whose pushes a ring change must wait for, unless they are down.</summary>
    internal static IEnumerable<string> SendersIn(ClusterView view) => view.Ring.ReplicaMoves.PartitionsWithFewerReplicas
        .SelectMany(partition => view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds)
        .Intersect(RingChangeBarrier.MembersThatMustConfirm(view), StringComparer.Ordinal);

    /// <summary>
    /// Sends the remaining owners the state that they lack. Call it only after the requests that use an older ring view have finished, so
    /// that every new write reaches those owners directly.
    /// </summary>
    /// <returns>True if the owners have everything; false if the handoff must be retried.</returns>
    internal async Task<bool> PushAsync(ClusterView view, CancellationToken stopping)
    {
        if (_ringEpoch != view.RingEpoch)
        {
            _ringEpoch = view.RingEpoch;
            _pushed.Clear();
        }

        // Only the switch of reads needs a majority of the remaining owners. After it, no abort would end a wait for them.
        var needsMajority = view.ChangingMembers.Any(static record => record.RingChangePhase == ChangePhase.Copying)
            && !RingChangeBarrier.IsRingChangeForced(view);
        foreach (var partition in GetPartitionsToPush(view))
        {
            var owners = view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds;
            var liveOwners = owners.RemoveAll(barrier.IsDown);
            if (needsMajority && barrier.LacksMajority(owners) && IsShrinking(view, partition))
            {
                return false;
            }

            // Try owners that are down only if there is no other. That succeeds if this node has nothing to send.
            var targetIds = (liveOwners.IsEmpty ? owners : liveOwners).Remove(node.SelfId);
            foreach (var ownerId in targetIds.Where(ownerId => !_pushed.Contains((partition, ownerId))))
            {
                var isPushed = await transfer.PushAsync(view, ownerId, partition, stopping);
                if (!isPushed)
                {
                    return false;
                }

                _pushed.Add((partition, ownerId));
            }
        }

        return true;
    }

    /// <summary>Does the last step of a refill, once all partitions are copied. Only a node that is leaving has anything to do.</summary>
    /// <returns>True if the refill may end; false if the handoff must be retried.</returns>
    internal async Task<bool> PushAfterRefillAsync(ClusterView view, CancellationToken stopping) =>
        !IsLeaving(view) || (barrier.HaveAllFinishedOlderRequests(view) && await PushAsync(view, stopping));

    /// <summary>
    /// Checks that neither restored data nor the evidence of a lost record would leave with this node. Transfers skip a corrupt record, so
    /// it must first be restored or counted as lost, and an operator must have acknowledged the count.
    /// </summary>
    internal async Task<Approval> CheckNothingIsLeftBehindAsync(ClusterView view)
    {
        if (node.Recovery.State.HasLostData)
        {
            return Approval.Denied("The node is still merging its data with that of the other replicas.");
        }

        // A repair needs all replicas and a working disk. Waiting would deadlock, because no member can be removed during a leave.
        var canRepair = node.Disk.State == DiskState.Healthy && !view.MemberIds.Any(barrier.IsDown);
        foreach (var key in canRepair ? records.CorruptKeys.Keys : [])
        {
            if (await records.FindCorruptionAsync(key, CancellationToken.None) is not null)
            {
                return Approval.Denied("The node is still restoring corrupt records from other replicas.");
            }
        }

        return losses.Current.Unacknowledged > 0 ? Approval.Denied(LostRecordLedger.AcknowledgeFirstMessage) : Approval.Granted;
    }

    private static bool IsShrinking(ClusterView view, int partition) =>
        view.Ring.ReplicaMoves.PartitionsWithFewerReplicas.Contains(partition);

    private bool IsLeaving(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId) is { State: MemberState.Leaving };

    private IEnumerable<int> GetPartitionsToPush(ClusterView view)
    {
        var isLeaving = IsLeaving(view);
        var pushesAll = isLeaving && node.Recovery.State.HasLostData;
        return Enumerable.Range(0, view.Settings.Space.Count).Where(partition => IsOwnerIn(view.Ring.OldRing, partition)
            ? pushesAll || IsShrinking(view, partition)
            : isLeaving && !IsOwnerIn(view.Ring.NewRing, partition) && node.Recovery.State.MayRead(partition));

        bool IsOwnerIn(Placement ring, int partition) => ring.PreferenceListOf(partition).ReplicaIds.Contains(node.SelfId);
    }
}
