using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Advances a ring change that has started: from Copying to Switched, and from Switched to done (steps 4 and 5 in
/// <see cref="RingChangeCoordinator"/>). Before each step, it waits until the requests that use an older ring view have finished on every
/// member that is not down.
/// </summary>
internal sealed class RingChangeLeader(
    NodeContext node,
    ReplicaClient replicas,
    FailureDetector detector,
    PeerStatusTable statuses,
    RingChangeBarrier barrier,
    OwnershipTransfer transfer,
    LeaveHandoff leaveHandoff,
    HintStore hints)
{
    private volatile bool _hasCancelledJoin;

    /// <summary>
    /// Checks whether this node may be stopped after leaving. The remaining members must know that it has left, and at least one must have
    /// persisted that, because they cannot ask this node once it is gone.
    /// </summary>
    internal Approval CheckCanStopAfterLeaving(ClusterView view)
    {
        if (_hasCancelledJoin)
        {
            // No read ever used this node, so there are no requests to drain, and no majority is needed.
            return view.MemberIds.Any(nodeId => statuses[nodeId]?.ViewDigest == view.MembershipDigest)
                ? Approval.Granted
                : Approval.Denied("The node is waiting for a member to learn that its join was cancelled.");
        }

        if (barrier.CheckOlderRequestsFinished(view) is { IsDenied: true } notDrained)
        {
            return notDrained;
        }

        return barrier.IsRingPersistedByPeer(view)
            ? Approval.Granted
            : Approval.Denied("The node is waiting for another member to record that it has left.");
    }

    /// <summary>
    /// Returns whether this node leads the ring change that a member record describes. A member leads its own join, leave or rebalancing
    /// step. A removal is led by the responsive Ready member with the lowest ID.
    /// </summary>
    internal bool LeadsRingChangeOf(MemberRecord record)
    {
        var leader = record.IsRemoved ? node.Members.Current.Members.Values.First(CanLeadRemoval) : record;
        return leader.NodeId == node.SelfId;
    }

    /// <summary>Advances a change to its next phase if the preconditions hold, or aborts it if it cannot complete.</summary>
    /// <returns>Whether a step was taken, or else what the change is waiting for.</returns>
    internal async Task<StepResult> StepAsync(ClusterView view, MemberRecord change)
    {
        await PingUnconfirmedMembersAsync(view);
        var isCopying = change.RingChangePhase == ChangePhase.Copying;
        ImmutableArray<string> downOwners = isCopying ? [.. view.Ring.ReplicaMoves.NewOwners.Where(barrier.IsDown)] : [];
        var approval = await ApproveNextPhaseAsync(view, change, downOwners);
        if (MustAbortRingChange(view, change, downOwners))
        {
            await PublishAsync(
                view, [RingPlans.AbortRingChange(change)], "ring change aborted, because members that it needs are down or recovering");
        }
        else if (approval.IsDenied)
        {
            return StepResult.Blocked(approval.Reason);
        }
        else if (isCopying)
        {
            // The copy has filled the ring after all changes, so they switch together.
            var switched = CopyingChangesIn(view)
                .Select(copying => RingPlans.SwitchReadsToNewOwners(copying) with { OwnersThatMissedTransfer = downOwners });
            await PublishAsync(view, [.. switched], DescribeSwitchToNewOwners(downOwners));
        }
        else
        {
            var finished = RingPlans.FinishRingChange(change);
            await PublishAsync(view, [finished], $"ring change completed; the member is {finished.State}");
        }

        return StepResult.Done;
    }

    /// <summary>
    /// Cancels this node's join, before reads have switched to it. Only the joining node can do so without a majority, because no other
    /// node can be sure that the join has not advanced.
    /// </summary>
    internal Task CancelJoinAsync(ClusterView view, MemberRecord own)
    {
        _hasCancelledJoin = true;
        return PublishAsync(view, [RingPlans.CancelJoin(own)], "join cancelled");
    }

    private bool CanLeadRemoval(MemberRecord member) => member.NodeId == node.SelfId
        || (member is { IsRemoved: false, State: MemberState.Ready } && !detector.IsSuspect(member.NodeId));

    /// <summary>
    /// Returns whether a ring change must be aborted because its data cannot be copied. That is the case if a new owner, half of the
    /// members, too many previous owners of a partition or half of the remaining are down. Aborting allows a new plan without them. The
    /// removal of a member is never aborted: it is the remedy for dead members, and several nodes may drive it concurrently and must all
    /// reach the same outcome.
    /// </summary>
    private bool MustAbortRingChange(ClusterView view, MemberRecord change, ImmutableArray<string> downOwners) =>
        change is { IsRemoved: false, RingChangePhase: ChangePhase.Copying }
        && (!downOwners.IsEmpty || barrier.IsMajorityUnavailable(view)
            || barrier.CheckCopySourcesAreUp(view).IsDenied || barrier.AreRemainingOwnersDown(view));

    private static IEnumerable<MemberRecord> CopyingChangesIn(ClusterView view) =>
        view.ChangingMembers.Where(record => record.RingChangePhase == ChangePhase.Copying);

    /// <summary>Publishes the next versions of some of a view's member records, unless another leader has advanced one of them.</summary>
    private async Task PublishAsync(ClusterView view, ImmutableArray<MemberRecord> steps, string description)
    {
        // A step that completes the replacement of a dead member also marks that member as removed.
        var replaced =
            from next in steps
            where next is { RingChangePhase: ChangePhase.None, Replaces: not null } && view.Members.ContainsKey(next.Replaces)
            select RingPlans.MarkReplaced(view.Members[next.Replaces!], next);
        ImmutableArray<MemberRecord> records = [.. steps, .. replaced.OfType<MemberRecord>()];
        var isPublished = await node.Members.UpdateMembersAsync(
            latest => steps.All(next => latest.Members[next.NodeId] == view.Members[next.NodeId]) ? records : []);
        if (isPublished)
        {
            node.Logger.LogInformation("{Member}: {Step}", string.Join(", ", steps.Select(next => next.NodeId)), description);
        }
    }

    private static string DescribeSwitchToNewOwners(ImmutableArray<string> downOwners) => downOwners.IsEmpty
        ? "reads now go to the partitions' new owners"
        : $"reads now go to the partitions' new owners; the members that are down ({string.Join(", ", downOwners)}) "
            + "must copy their data again when they return";

    /// <summary>
    /// Pings the members that the ring change is waiting for, so that it need not wait for the next regular heartbeat. These members have
    /// not yet reported that their requests with an older ring view have finished, or that they have copied their new partitions.
    /// </summary>
    private Task<PeerResponse[]> PingUnconfirmedMembersAsync(ClusterView view)
    {
        var transferring = view.Ring.ReplicaMoves.NewOwners.Concat(LeaveHandoff.SendersIn(view)).ToList();
        return Task.WhenAll(RingChangeBarrier.MembersThatMustConfirm(view)
            .Where(nodeId => nodeId != node.SelfId && !detector.IsSuspect(nodeId) && !HasConfirmed(nodeId))
            .Select(nodeId => replicas.PingAsync(view, nodeId, CancellationToken.None)));

        bool HasConfirmed(string nodeId) => barrier.HasFinishedOlderRequests(nodeId, view)
            && (!transferring.Contains(nodeId) || barrier.HasCopiedGainedPartitions(nodeId, view));
    }

    private async Task<Approval> ApproveNextPhaseAsync(ClusterView view, MemberRecord change, ImmutableArray<string> downOwners)
    {
        if (barrier.CheckOlderRequestsFinished(view) is { IsDenied: true } notDrained)
        {
            return notDrained;
        }

        return change.RingChangePhase == ChangePhase.Copying
            ? ApproveSwitchToNewOwners(view, change, downOwners)
            : await ApproveFinishAsync(change);
    }

    /// <summary>Checks that reads may move to the new owners: the change is durable, and all data has been transferred.</summary>
    private Approval ApproveSwitchToNewOwners(ClusterView view, MemberRecord change, ImmutableArray<string> downOwners)
    {
        // Removals have one leader. Any other change is advanced only by its own member, which aborts it on learning of this one.
        if (CopyingChangesIn(view).FirstOrDefault(other => other != change && !(other.IsRemoved && change.IsRemoved)) is { } rival)
        {
            return Approval.Denied($"The ring change of {rival.NodeId} must end first. If that node is down, start or remove it.");
        }

        if (!change.IsRemovalForced && !barrier.IsRingPersistedByHalfOfMembers(view))
        {
            return Approval.Denied("More than half of the members failed to save the ring change. Their disks may be full.");
        }

        if (!change.IsRemovalForced && barrier.CheckCopySourcesAreUp(view) is { IsDenied: true } sourcesDown)
        {
            return sourcesDown;
        }

        if (view.Ring.ReplicaMoves.NewOwners.Except(downOwners).FirstOrDefault(nodeId => !HasCopied(nodeId)) is { } copyingId)
        {
            return Approval.Denied($"{copyingId} is still copying its partitions.{DescribeUnresponsiveSource(view)}");
        }

        if (!change.IsRemovalForced
            && LeaveHandoff.SendersIn(view).FirstOrDefault(nodeId => !HasCopied(nodeId) && !barrier.IsDown(nodeId)) is { } senderId)
        {
            return Approval.Denied($"{senderId} is still sending records that are missing on other replicas.");
        }

        return change.NodeId == node.SelfId && !HasCopied(node.SelfId)
            ? Approval.Denied("The node is still sending records that are missing on other replicas.")
            : Approval.Granted;

        bool HasCopied(string nodeId) =>
            nodeId == node.SelfId
                ? transfer.LastTransferredRingEpoch == view.RingEpoch
                : barrier.HasCopiedGainedPartitions(nodeId, view);
    }

    /// <summary>A copy waits even for a member that is being replaced or removed, which may hold the only copy of some writes.</summary>
    private string DescribeUnresponsiveSource(ClusterView view)
    {
        var sourceId = view.Ring.ReplicaMoves.PartitionsWithNewReplica
            .SelectMany(partition => view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds)
            .FirstOrDefault(nodeId => detector.IsSuspect(nodeId) && !barrier.IsDown(nodeId));
        return sourceId is null ? "" : $" {sourceId} does not respond, and is skipped after Dynamo:DownAfterSeconds.";
    }

    /// <summary>Checks that no data leaves with a leaving node. Each of its hints may be one of the W copies of a write.</summary>
    private async Task<Approval> ApproveFinishAsync(MemberRecord change)
    {
        if (change.NodeId != node.SelfId || change.State != MemberState.Leaving)
        {
            return Approval.Granted;
        }

        // This node may hold the last copy of what a member has lost since it was copied.
        var recoveringId = node.Members.Current.MemberIds.FirstOrDefault(id => !barrier.IsDown(id) && statuses.IsRecovering(id));
        if (recoveringId is not null)
        {
            return Approval.Denied($"{recoveringId} is still checking or copying its data, and may need this node's.");
        }

        var pendingHints = await hints.CountAsync();
        return pendingHints.Count > 0
            ? Approval.Denied("The node is still delivering pending writes (hints) to other members.")
            : await leaveHandoff.CheckNothingIsLeftBehindAsync(node.Members.Current);
    }
}
