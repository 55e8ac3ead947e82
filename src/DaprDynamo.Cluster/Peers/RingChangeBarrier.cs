using System.Collections.Immutable;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Decides whether enough members have confirmed a step of a ring change. Every responsive member must confirm it. Members that are down
/// are skipped, provided that a majority remains or an operator has forced the change. Skipping is safe, because a replica stops
/// acknowledging requests that use an older ring view before its data is copied (see <see cref="RingGate"/>).
/// </summary>
internal sealed class RingChangeBarrier(NodeContext node, FailureDetector detector, PeerStatusTable statuses, RingEpochTracker epochs)
{
    /// <summary>Returns the denial of a ring change that cannot begin or complete for lack of a majority.</summary>
    internal Approval DenyWithoutMajority(ClusterView view) => Approval.Denied(
        $"A ring change needs a majority of the members, and too many are down: {string.Join(", ", view.MemberIds.Where(IsDown))}. "
        + "Start them. If they are permanently lost, run 'daprdynamo recover'.");

    /// <summary>Whether a member has been unresponsive for so long that ring changes proceed without it.</summary>
    internal bool IsDown(string nodeId) =>
        detector.GetSuspicionDuration(nodeId) is { } suspectFor && suspectFor.TotalMilliseconds >= node.Options.DownAfterMs;

    /// <summary>
    /// Returns whether this node and every member that is not down have finished their requests that use a ring view older than the given
    /// one. Those members must also be a majority, unless the ring change is forced.
    /// </summary>
    internal bool HaveAllFinishedOlderRequests(ClusterView view) => !CheckOlderRequestsFinished(view).IsDenied;

    /// <summary>
    /// Checks that this node and every member that is not down have finished their requests that use an older ring view; see
    /// <see cref="HaveAllFinishedOlderRequests"/>. A denial says what the ring change is waiting for.
    /// </summary>
    internal Approval CheckOlderRequestsFinished(ClusterView view)
    {
        if (!epochs.IsDrainedFor(view))
        {
            return Approval.Denied($"{node.SelfId} is still serving requests that started before the ring change.");
        }

        var confirmed = MembersThatMustConfirm(view)
            .Where(nodeId => nodeId == node.SelfId || (HasFinishedOlderRequests(nodeId, view) && !IsDown(nodeId)))
            .ToHashSet(StringComparer.Ordinal);
        if (MembersThatMustConfirm(view).FirstOrDefault(nodeId => !confirmed.Contains(nodeId) && !IsDown(nodeId)) is { } missing)
        {
            return Approval.Denied($"{missing} has not confirmed the ring change yet.");
        }

        return IsMajority(view, confirmed.Contains) || IsRingChangeForced(view) ? Approval.Granted : DenyWithoutMajority(view);
    }

    /// <summary>Whether at least half of the members are down, so that no ring change can complete.</summary>
    internal bool IsMajorityUnavailable(ClusterView view) => !IsMajority(view, nodeId => nodeId == node.SelfId || !IsDown(nodeId));

    /// <summary>Whether the members that match the predicate form the majority that every ring change needs.</summary>
    internal static bool IsMajority(ClusterView view, Func<string, bool> predicate)
    {
        // Treat an empty set of voters as a majority. That happens only while the first member is creating the cluster.
        var counted = MajorityVoters(view);
        return counted.Count == 0 || counted.Count(predicate) * 2 > counted.Count;
    }

    /// <summary>Whether an operator has forced the current ring change.</summary>
    internal static bool IsRingChangeForced(ClusterView view) => view.ChangingMembers.Any(record => record.IsRemovalForced);

    /// <inheritdoc cref="ClusterView.IsConfirmedBy"/>
    internal bool HasFinishedOlderRequests(string nodeId, ClusterView view) => view.IsConfirmedBy(statuses[nodeId]);

    /// <summary>Whether a member has copied all partitions that it gains in a view's ring change.</summary>
    internal bool HasCopiedGainedPartitions(string nodeId, ClusterView view) =>
        statuses[nodeId] is var status && view.IsRingOf(status) && status.LastTransferredRingEpoch == view.RingEpoch;

    /// <summary>
    /// Returns whether at least half of the members have persisted the view's ring. If so, every majority includes a member that still
    /// knows this ring after all nodes have crashed. Otherwise a majority that failed to persist the ring, for example because of full
    /// disks, could restart and serve requests with the previous ring.
    /// </summary>
    internal bool IsRingPersistedByHalfOfMembers(ClusterView view)
    {
        var counted = MajorityVoters(view);
        var persistedCount = counted.Count(nodeId => HasPersistedRing(nodeId, view));
        return persistedCount * 2 >= counted.Count;
    }

    /// <summary>Whether another member has persisted the view's ring, or this node is the only member.</summary>
    internal bool IsRingPersistedByPeer(ClusterView view)
    {
        var others = MembersThatMustConfirm(view).Where(nodeId => nodeId != node.SelfId).ToList();
        return others.Count == 0 || others.Exists(nodeId => HasPersistedRing(nodeId, view));
    }

    /// <summary>Checks that every partition that must be copied has enough current owners that can send it.</summary>
    /// <returns>The verdict. A denial names the owners of a partition that are down.</returns>
    internal Approval CheckCopySourcesAreUp(ClusterView view)
    {
        var downId = IsForDeadMember(view) ? null : view.MemberIds.FirstOrDefault(IsDown);
        foreach (var partition in view.Ring.ReplicaMoves.PartitionsWithNewReplica)
        {
            var owners = view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds;
            if (!owners.IsEmpty && owners.All(IsDown))
            {
                return Approval.Denied($"All replicas of some partitions are down ({string.Join(", ", owners)}). "
                    + "Start one of these nodes. If they are permanently lost, force their removal.");
            }

            if (CouldOldRingSurvive(view, partition, isSkipped: IsDown))
            {
                return Approval.Denied($"A quorum of some partitions' replicas is down ({string.Join(", ", owners.Where(IsDown))}), "
                    + "and Dynamo:SloppyQuorum is false. Start these nodes. If they are permanently lost, remove or replace them.");
            }

            // The refill may be waiting for the member that is down, whose removal this change would then block forever.
            if (downId is not null && owners.FirstOrDefault(IsRefilling) is { } refillingId)
            {
                return Approval.Denied($"{refillingId} is still copying its lost data while {downId} is down. Start or remove {downId}.");
            }
        }

        return Approval.Granted;
    }

    /// <summary>
    /// Returns whether a copy that skips some old owners would break the guarantee of strict quorums. Those owners set no fence. If they
    /// are a quorum and include one that loses the partition, they can serve it behind a network partition, apart from its new owners.
    /// </summary>
    /// <returns>False for a removal or replacement too, with which the operator declares a member dead.</returns>
    internal bool CouldOldRingSurvive(ClusterView view, int partition, Func<string, bool> isSkipped)
    {
        var skippedIds = view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Where(isSkipped).ToList();
        var skipsOutgoingOwner = skippedIds.Except(view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds).Any();
        return !node.Options.SloppyQuorum && !IsForDeadMember(view) && skipsOutgoingOwner
            && view.Settings.Quorum.IsIntersectingQuorum(skippedIds.Count);
    }

    /// <summary>
    /// Checks that each of a leaving member's partitions keeps a responsive majority of replicas. Otherwise, a write that is stored on the
    /// leaving member and on one fallback could end up on a single disk.
    /// </summary>
    /// <param name="view">The cluster, with the leave already applied.</param>
    /// <param name="leaverId">The leaving member.</param>
    /// <returns>The verdict. A denial names the members that must return first.</returns>
    internal Approval CheckRemainingReplicas(ClusterView view, string leaverId)
    {
        var ownersWithoutMajority = Enumerable.Range(0, view.Settings.Space.Count)
            .Where(partition => view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Contains(leaverId))
            .Select(partition => view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds)
            .FirstOrDefault(owners => owners.Count(nodeId => !detector.IsSuspect(nodeId)) * 2 <= owners.Length);
        return ownersWithoutMajority.IsDefaultOrEmpty
            ? Approval.Granted
            : Approval.Denied("Too few replicas of some partitions would remain available. "
                + $"Start or remove {string.Join(", ", ownersWithoutMajority.Where(detector.IsSuspect))} first.");
    }

    /// <summary>
    /// Returns whether some partition loses a replica in the ring change without gaining one, and its remaining replicas lack a majority.
    /// </summary>
    internal bool AreRemainingOwnersDown(ClusterView view) =>
        view.Ring.ReplicaMoves.PartitionsWithFewerReplicas.Any(
            partition => LacksMajority(view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds));

    /// <summary>Whether at least half of a partition's replicas are down.</summary>
    internal bool LacksMajority(ImmutableArray<string> replicaIds) => !Majority.IsReachedBy([replicaIds], nodeId => !IsDown(nodeId));

    /// <summary>
    /// Returns the members that must confirm a ring change: all except the dead ones that the change removes or replaces.
    /// </summary>
    internal static IEnumerable<string> MembersThatMustConfirm(ClusterView view) =>
        view.MemberIds.Where(nodeId => !view.Members[nodeId].IsRemoved && !IsMemberReplaced(view, nodeId));

    /// <summary>
    /// Returns false for a member that the operator has given up: it is being removed or replaced, or it is unresponsive while a removal is
    /// forced or its replacement is waiting. The ring changes for one member at a time, so waiting for a second would block the first.
    /// </summary>
    internal static bool MayStillRespond(ClusterView view, string nodeId, Func<string, bool> isSuspect)
    {
        var hasWaitingReplacement = view.Members.Values.Any(record => record.State == MemberState.New && record.Replaces == nodeId);
        return MembersThatMustConfirm(view).Contains(nodeId) && !(isSuspect(nodeId) && (hasWaitingReplacement || IsRingChangeForced(view)));
    }

    /// <summary>A peer's epoch alone proves nothing, because steps that it has not announced may have raised it.</summary>
    private bool HasPersistedRing(string nodeId, ClusterView view) => nodeId == node.SelfId
        ? node.Members.PersistedEpoch >= view.RingEpoch
        : statuses[nodeId] is var status && view.IsRingOf(status) && status.PersistedEpoch >= view.RingEpoch;

    private bool IsRefilling(string nodeId) => nodeId == node.SelfId
        ? node.Recovery.State.Transfer.IsRefill
        : statuses.HealthOf(nodeId) is { IsRefilling: true } && !IsDown(nodeId);

    private static bool IsForDeadMember(ClusterView view) =>
        view.ChangingMembers.Any(static record => record is { IsRemoved: true } or { State: MemberState.Pending, Replaces: not null });

    private static bool IsMemberReplaced(ClusterView view, string nodeId) =>
        view.Members.Values.Any(
            record => record.Replaces == nodeId && record.ReplacedMemberIncarnation >= view.Members[nodeId].Incarnation);

    /// <summary>
    /// Returns the members that count towards the majority that a ring change needs. Joining members are left out: they own no data yet, so
    /// any number of them may be down.
    /// </summary>
    private static List<string> MajorityVoters(ClusterView view) =>
        [.. MembersThatMustConfirm(view).Where(nodeId => view.Members[nodeId].State is not (MemberState.New or MemberState.Pending))];
}
