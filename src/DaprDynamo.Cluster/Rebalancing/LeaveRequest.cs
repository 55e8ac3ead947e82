using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Holds an operator's request that this node leave, until <see cref="RingChangeCoordinator"/> can start the leave or the operator cancels
/// it. The request itself is not persisted.
/// </summary>
internal sealed class LeaveRequest(
    NodeContext node, ReportExchange reports, RingChangeProposer proposer, LeaveHandoff leaveHandoff, MemberGossip gossip)
{
    private volatile bool _isRequested;
    private volatile bool _isForced;

    // When the last member of a ring drops the request. Only the coordinator's loop uses it.
    private (ulong RingEpoch, Deadline DueAt)? _drop;

    /// <summary>Whether this process was asked to leave, and the request was not cancelled.</summary>
    internal bool IsRequested => _isRequested;

    private bool IsReady => node.Members.OwnRecord is { State: MemberState.Ready };

    /// <summary>Requests that this node leave the cluster, or cancel its join. The coordinator does so as soon as it can.</summary>
    /// <param name="isForced">Whether to leave even if the data will not fit on the other members.</param>
    /// <returns>Whether the request was accepted.</returns>
    internal Approval Submit(bool isForced)
    {
        var view = node.Members.Current;
        var owners = view.Ring.NewRing.Members;
        var canPlan = owners.Length > 1 && owners.Any(member => member.NodeId == node.SelfId);
        if (!isForced && canPlan && CheckSpace(view, PlanLeave(view, view.Members[node.SelfId])) is { IsDenied: true } shortage)
        {
            return shortage;
        }

        _isForced = isForced;
        _isRequested = true;
        node.Members.Changed.PulseAll();
        return Approval.Granted;
    }

    /// <summary>
    /// Withdraws the request to leave, and aborts the leave if it is copying. That needs no majority: only this node advances its leave,
    /// and every write so far has reached a quorum of the old owners.
    /// </summary>
    /// <returns>Granted if this node remains a member.</returns>
    /// <exception cref="StoreException">The abort could not be persisted, so the leave continues.</exception>
    internal async Task<Approval> CancelAsync()
    {
        if (CheckCanBeCancelled(node.Members.OwnRecord) is { IsDenied: true } denial)
        {
            return denial;
        }

        // Withdraw the request first. A proposal in flight then either sees that, or is published before the update below aborts it.
        var wasRequested = _isRequested;
        _isRequested = false;
        try
        {
            await node.Members.UpdateMembersAsync(latest =>
                latest.Members[node.SelfId] is { State: MemberState.Leaving, RingChangePhase: ChangePhase.Copying, IsRemoved: false } own
                    ? [RingPlans.CancelLeave(own)]
                    : []);
        }
        finally
        {
            // A leave that continues keeps its request, so that a host that is shutting down still waits for it.
            if (wasRequested && !IsReady)
            {
                _isRequested = true;
            }
        }

        if (!IsReady)
        {
            return DenyLateCancellation();
        }

        node.Logger.LogInformation("{Member}: {Step}", node.SelfId, "leave cancelled");
        return Approval.Granted;
    }

    /// <summary>Proposes the requested leave, unless it must wait.</summary>
    internal async Task<RingChangeResult> ProposeAsync(ClusterView view, MemberRecord own)
    {
        if (view.Ring.NewRing.Members.Length < 2)
        {
            if (!view.Ring.IsChanging)
            {
                DropWhenDue(view);
            }

            return new RingChangeRejected("The last member cannot leave.");
        }

        // The last step checks this again, but waiting there blocks all other ring changes.
        if (await leaveHandoff.CheckNothingIsLeftBehindAsync(view) is { IsDenied: true } unacknowledged)
        {
            return new RingChangeRejected(unacknowledged.Reason);
        }

        // The request may have waited behind another ring change, which has used up the space, so check it again.
        var leaving = PlanLeave(view, own);
        if (!_isForced && CheckSpace(view, leaving) is { IsDenied: true } shortage)
        {
            return new RingChangeRejected(shortage.Reason);
        }

        return await proposer.ProposeAsync(view, leaving, isForced: false, isCancelled: () => !_isRequested);
    }

    /// <summary>
    /// Drops the request of the only member, which would otherwise leave as soon as another node has joined. That can end the host's
    /// shutdown, so it waits two heartbeats first: a member that has just left needs this node's confirmation.
    /// </summary>
    private void DropWhenDue(ClusterView view)
    {
        if (_drop?.RingEpoch != view.RingEpoch)
        {
            var heartbeat = TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs + node.Options.HeartbeatTimeoutMs);
            var hasHadPeers = view.Members.Count > 1;
            _drop = (view.RingEpoch, Deadline.After(hasHadPeers ? 2 * heartbeat : TimeSpan.Zero, node.Time));
        }

        if (_drop.Value.DueAt.HasPassed(node.Time))
        {
            _isRequested = false;
            node.Logger.LogWarning("{NodeId} has cancelled its leave, because it is the last member", node.SelfId);
        }
    }

    private static MemberRecord PlanLeave(ClusterView view, MemberRecord own) =>
        RingPlans.Leave(view.Settings.Space, view.Settings.Quorum.Replicas, [.. view.Members.Values], own);

    /// <summary>Grants the leave during another ring change, which it must wait for anyway, and which may add space.</summary>
    private Approval CheckSpace(ClusterView view, MemberRecord leaving)
    {
        var space = view.Ring.IsChanging
            ? Approval.Granted
            : TransferSpace.Check(view.Ring.OldRing, view.With([leaving]).Ring.ReplicaMoves.GainedReplicas, reports.FindSpaceOf);
        return space.IsDenied ? Approval.Denied($"{space.Reason} Add a node, enlarge the volumes, or force the leave.") : space;
    }

    private Approval CheckCanBeCancelled(MemberRecord? own) => own switch
    {
        // After a restart, the saved record may be older than the one that the members have, so wait until it has been compared.
        _ when !gossip.HasCompletedInitialSync || !node.Recovery.State.HasCompletedCheck =>
            Approval.Denied($"{node.SelfId} has not synchronized with the members since it started. Try again."),
        { IsRemoved: true } => Approval.Denied($"{node.SelfId} was removed, which cannot be cancelled."),
        { State: MemberState.Leaving, RingChangePhase: ChangePhase.Copying } => Approval.Granted,
        { State: MemberState.Ready } when _isRequested => Approval.Granted,
        { State: MemberState.Leaving or MemberState.Left } => DenyLateCancellation(),
        _ => Approval.Denied($"{node.SelfId} is not leaving."),
    };

    private Approval DenyLateCancellation() =>
        Approval.Denied($"It is too late to cancel the leave of {node.SelfId}. Once it has left, restart the node to add it again.");
}
