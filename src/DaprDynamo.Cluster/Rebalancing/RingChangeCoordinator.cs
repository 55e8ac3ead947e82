using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Coordinates ring changes: this node's join, leave or rebalancing step, and the removal of a dead member. A change of zones is a
/// rebalancing step; see <see cref="ZonePlans"/>.
/// <para>
/// Invariant: an acknowledged write is stored on a write quorum of the replicas that reads use, in every view that is still in use. (With a
/// sloppy quorum, a fallback's hint counts for an unreachable replica until <see cref="Replication.HintedHandoff"/> delivers it.)
/// </para>
/// A change is a series of updates to one member record, which gossip spreads. Each update is one <see cref="RingStep"/>.
/// <list type="number">
/// <item>Propose (<see cref="RingChangeProposer"/>). Every member that is not down computes the same new ring and grants a lease
/// (<see cref="RingChangeLeases"/>), so only one change runs at a time.</item>
/// <item>Write to both. The record enters <see cref="ChangePhase.Copying"/>. Reads still use the old owners, but a write now needs a quorum
/// among the old owners and a quorum among the new ones (<see cref="ClusterView.WriteGroupsOf(int)"/>).</item>
/// <item>Drain, then copy. Each member reports when its requests that use an older view have completed (<see cref="RingEpochTracker"/>).
/// Once all that are not down have (<see cref="RingChangeBarrier"/>), each new owner copies its partitions from the owners that it replaces
/// (<see cref="OwnershipTransfer"/>).</item>
/// <item>Switch reads (<see cref="RingChangeLeader"/>). When all new owners have copied, the record enters
/// <see cref="ChangePhase.Switched"/>. Reads use the new owners. Writes still need both quorums, because some members may still read from
/// the old owners.</item>
/// <item>Finish (<see cref="RingChangeLeader"/>). After another drain, no request reads from the old owners, and the record enters
/// <see cref="ChangePhase.None"/>. Writes go to the new owners only.</item>
/// <item>Clean up (<see cref="OrphanedRecordCleaner"/>). After a last drain, an old owner deletes each record that the new owners confirm
/// they hold.</item>
/// </list>
/// <para>
/// No write is lost, because there are only two cases. A write that used the view from before step 2 completed before the copying began, so
/// a new owner copies it from the owner that it replaces. A write that used a later view needed a quorum of the new owners anyway. Drains
/// skip a member that is down, provided that a majority confirms. If that member returns with an outdated view, <see cref="RingGate"/>
/// rejects its requests. See "Ring changes" in protocol.md.
/// </para>
/// The phase and the copy progress (<see cref="RecoveryLedger"/>) are persisted, so a change resumes after a restart. If a member fails
/// during a change:
/// <list type="bullet">
/// <item>The joining or leaving node: it leads its own change, so no other change can start until it returns or is removed.</item>
/// <item>Another new owner: the leader aborts the change once that owner is down.</item>
/// <item>An old owner: its data is copied from the other replicas. The change is aborted if a partition has no replica left.</item>
/// <item>A new owner during a removal: the removal continues, because several members may be dead. The removed member's record lists that
/// owner in <see cref="MemberRecord.OwnersThatMissedTransfer"/>, and the owner copies all its partitions again if it returns.</item>
/// </list>
/// An operator can also have a leave aborted until step 4; see <see cref="LeaveRequest.CancelAsync"/>.
/// </summary>
internal sealed class RingChangeCoordinator(
    NodeContext node,
    ReplicaClient replicas,
    FailureDetector detector,
    RingChangeLeases leases,
    RingChangeProposer proposer,
    RingChangeLeader leader,
    LeaveRequest leave,
    MemberGossip gossip,
    Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The poll interval while no ring change is in progress. It can be long, because the start of a ring change wakes the loop.
    /// </summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A message that says what this node's pending or running change is waiting for; null if it is not waiting.</summary>
    internal string? WaitReason
    {
        get;
        private set
        {
            if (value is not null && value != field)
            {
                node.Logger.LogInformation("{NodeId}: ring change is waiting: {WaitsFor}", node.SelfId, value);
            }

            field = value;
        }
    }

    /// <summary>Whether this node has left the cluster, and the other members have confirmed it.</summary>
    internal bool HasLeftCluster
    {
        get
        {
            var view = node.Members.Current;
            return view.Members.GetValueOrDefault(node.SelfId) is { State: MemberState.Left }
                && !leader.CheckCanStopAfterLeaving(view).IsDenied;
        }
    }

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                var step = await StepAsync();
                WaitReason = step.WaitReason;
                loop.CompletePass();
            }
            catch (StoreException failure)
            {
                loop.FailPass();
                node.Logger.LogWarning(failure, "Failed to save a step of a ring change; retrying");
            }

            await loop.IdleAsync(node.Members.Changed.WaitAsync(NextPollDelay(), stopping));
        }
    }

    /// <summary>Starts the removal of a dead member.</summary>
    /// <param name="nodeId">The member to remove.</param>
    /// <param name="isForced">Whether to proceed even if the member responds, or most members do not.</param>
    /// <returns>Whether the removal has started, and if not, why.</returns>
    internal async Task<RingChangeResult> RemoveAsync(string nodeId, bool isForced)
    {
        var view = node.Members.Current;
        if (!view.Members.TryGetValue(nodeId, out var dead) || !dead.IsInCluster)
        {
            return new RingChangeRejected($"Unknown member {nodeId}.");
        }

        if (nodeId == node.SelfId)
        {
            return new RingChangeRejected($"{nodeId} cannot remove itself. Send POST /admin/leave instead.");
        }

        if (dead is { IsRemoved: true, RingChangePhase: not ChangePhase.None })
        {
            // The member is already being removed. If the caller asks for a forced removal, upgrade the running one. Two nodes may do so
            // concurrently, because both write an identical member record.
            if (isForced && !dead.IsRemovalForced)
            {
                var isUpgraded = await node.Members.UpdateMembersAsync(
                    latest => latest.Members[nodeId] == dead ? [dead.WithNextVersion() with { IsRemovalForced = true }] : []);
                if (isUpgraded)
                {
                    return new RingChangeStarted(nodeId);
                }
            }

            return new RingChangeRejected($"{nodeId} is already being removed. {WaitReason}".TrimEnd());
        }

        if (!isForced && !detector.IsSuspect(nodeId))
        {
            return new RingChangeRejected(
                $"{nodeId} is still responding, and only a dead node can be removed. "
                + $"Send POST /admin/leave to {nodeId} instead, or force the removal.");
        }

        var settings = view.Settings;
        try
        {
            var removed = RingPlans.Remove(settings.Space, settings.Quorum.Replicas, [.. view.Members.Values], dead);
            return await proposer.ProposeAsync(view, removed with { IsRemovalForced = isForced }, isForced);
        }
        catch (InvalidOperationException error)
        {
            return new RingChangeRejected(error.Message);
        }
    }

    /// <summary>Asks the member that should claim more tokens, or carry a change of zones, to start that rebalancing step.</summary>
    /// <returns>Whether a step has started, was rejected, or is unnecessary.</returns>
    internal async Task<RingChangeResult> RebalanceAsync()
    {
        var view = node.Members.Current;
        if (view.ChangingMembers is [var changing, ..])
        {
            return new RingChangeRejected($"A ring change for {changing.NodeId} is already in progress.");
        }

        if (PlanRebalanceStep(view) is not { NodeId: var claimantId })
        {
            return new RingAlreadyBalanced();
        }

        var deadline = Deadline.After(2 * RingChangeProposer.PrepareTimeout, node.Time);
        var response = claimantId == node.SelfId
            ? await BeginRebalanceAsync()
            : await replicas.RequestAsync(view, claimantId, BeginRebalance.Instance, deadline, CancellationToken.None);
        return response switch
        {
            ChangePrepared { Reason: { } reason } => new RingChangeRejected(reason),
            ChangePrepared => new RingChangeStarted(claimantId),
            PeerFailure failure => new RingChangeRejected($"{claimantId} did not start rebalancing: {failure.Detail}"),
            _ => new RingChangeRejected($"{claimantId} sent an invalid response."),
        };
    }

    /// <summary>Starts the next rebalancing step, provided that this node's own view also selects it for that step.</summary>
    internal async Task<PeerResponse> BeginRebalanceAsync()
    {
        var view = node.Members.Current;
        if (view.Ring.IsChanging || PlanRebalanceStep(view) is not { } own || own.NodeId != node.SelfId)
        {
            return new ChangePrepared($"{node.SelfId} has a different version of the ring.");
        }

        var result = await proposer.ProposeAsync(view, own, isForced: false);
        return new ChangePrepared((result as RingChangeRejected)?.Reason);
    }

    private static MemberRecord? PlanRebalanceStep(ClusterView view) =>
        RingPlans.Rebalance(view.Settings.Space, view.Settings.Quorum.Replicas, [.. view.Members.Values]);

    /// <summary>
    /// Takes the next step of the ring change that this node leads. If it leads none, proposes its own join or leave when one is pending.
    /// </summary>
    /// <returns>Whether the node is blocked, and if so, by what.</returns>
    private async Task<StepResult> StepAsync()
    {
        if (!gossip.HasCompletedInitialSync || node.Members.OwnRecord is not { } own)
        {
            var stop = node.Members.OwnRecord is { State: MemberState.Left }
                ? leader.CheckCanStopAfterLeaving(node.Members.Current)
                : Approval.Granted;
            return stop.IsDenied ? StepResult.Blocked(stop.Reason) : StepResult.Done;
        }

        var view = node.Members.Current;
        if (leave.IsRequested && own.State is MemberState.New or MemberState.Pending)
        {
            await leader.CancelJoinAsync(view, own);
            return StepResult.Done;
        }

        if (view.ChangingMembers.FirstOrDefault(leader.LeadsRingChangeOf) is { } change)
        {
            return await leader.StepAsync(view, change);
        }

        if (own.State == MemberState.New)
        {
            return ToStepResult(await JoinAsync(view, own));
        }

        var isLeavePending = leave.IsRequested && own is { State: MemberState.Ready, RingChangePhase: ChangePhase.None };
        var step = isLeavePending ? ToStepResult(await leave.ProposeAsync(view, own)) : StepResult.Done;

        // A member that has left cannot rejoin until its tokens are in its successors' records, so adopt them even while a leave waits.
        await node.Members.UpdateMembersAsync(latest =>
            RingPlans.AdoptTransferredTokens([.. latest.Members.Values], latest.Members[node.SelfId]) is { } updated ? [updated] : []);
        return step;
    }

    private static StepResult ToStepResult(RingChangeResult result) =>
        result is RingChangeRejected rejected ? StepResult.Blocked(rejected.Reason) : StepResult.Done;

    private async Task<RingChangeResult> JoinAsync(ClusterView view, MemberRecord own)
    {
        if (view.ChangingMembers is [var changing, ..])
        {
            // Another ring change is in progress, so wait. But if it belongs to the dead member that this node replaces, it can never
            // finish: remove that member to unblock the ring.
            return changing.NodeId == node.Members.Options.ReplacedNodeId && !changing.IsRemoved
                ? await RemoveAsync(changing.NodeId, isForced: false)
                : new RingChangeRejected($"A ring change for {changing.NodeId} is already in progress.");
        }

        if (leases.FindEarlierJoiner(view, own) is { } first)
        {
            return new RingChangeRejected($"Nodes join one at a time, and {first} must join first.");
        }

        MemberRecord? dead = null;
        if (node.Members.Options.ReplacedNodeId is { } deadId && !view.Members.TryGetValue(deadId, out dead))
        {
            return new RingChangeRejected(
                $"{node.SelfId} cannot replace {deadId}: the cluster has never had a member with that ID. Check Dynamo:Replaces.");
        }

        try
        {
            var records = view.Members.Values.ToList();
            // Take the dead member's tokens if that member is still in the cluster. Otherwise only its zone is left to take.
            var joining = dead is { IsInCluster: true }
                ? RingPlans.Replace(records, own, dead.NodeId)
                : RingPlans.Join(
                    view.Settings.Space, view.Settings.Quorum.Replicas, records, own, dead, node.Members.Options.HasSimulatedZones);
            return await proposer.ProposeAsync(view, joining, isForced: false);
        }
        catch (InvalidOperationException error)
        {
            return new RingChangeRejected(error.Message);
        }
    }

    private TimeSpan NextPollDelay()
    {
        var changing = node.Members.Current.ChangingMembers;
        if (WaitReason is not null && !changing.Any(leader.LeadsRingChangeOf))
        {
            // Back off for a random time, so that the nodes that wait for another change to finish do not all propose simultaneously.
            return TimeSpan.FromMilliseconds(random.Next(1, node.Options.MaxRingChangeBackoffMs + 1));
        }

        return changing.IsEmpty ? IdleInterval : PollInterval;
    }
}
