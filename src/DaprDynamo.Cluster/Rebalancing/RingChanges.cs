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
/// Leads the node's own changes of the ring: joining, leaving, claiming more; and together with the others the removal of a
/// dead member. Each goes the same way:
/// <list type="number">
/// <item>The plan is worked out, and every member that answers must predict the same ring and promise to agree to no other
/// change for a while (see <see cref="ChangeLeases"/>).</item>
/// <item>The leader's record says <see cref="ChangePhase.Copying"/>. When no request uses an older view any more, the new
/// owners copy what the old ones hold, while writes go to both.</item>
/// <item>When all is copied the record says <see cref="ChangePhase.Switched"/>: reads go to the new owners.</item>
/// <item>When nobody reads from the old owners any more the change is done, and those let go of what they no longer keep
/// (see <see cref="OrphanedRecords"/>).</item>
/// </list>
/// All of it follows from what the records say, so a leader that crashes goes on where it stood. When a member dies meanwhile:
/// <list type="bullet">
/// <item>The node that joins or leaves leads its own change: no other can begin until it is back or removed.</item>
/// <item>Another new owner: the leader aborts the change once the owner is down.</item>
/// <item>An old owner: its data is copied from the other replicas. The change is aborted when a partition has none left.</item>
/// <item>A new owner, while a dead member is being removed: the removal goes on, as several may be dead. The removed member's record names
/// the owner, which copies all its data anew should it come back (see <see cref="MemberRecord.LeftOut"/>).</item>
/// </list>
/// </summary>
internal sealed class RingChanges(
    NodeContext node, ReplicaClient replicas, ChangeLeases leases, ChangeProposals proposals, ChangeLeader leader, MemberGossip gossip, Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How often to look while no change is under way: whatever begins one wakes this node.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);

    private volatile bool _leaveWanted;
    private string? _waitsFor;

    /// <summary>What a change that this node leads or wants waits for, in a sentence; null when there is none.</summary>
    internal string? WaitReason
    {
        get => _waitsFor;
        private set
        {
            if (value is not null && value != _waitsFor)
            {
                node.Logger.LogInformation("{NodeId}: ring change is waiting: {WaitsFor}", node.SelfId, value);
            }

            _waitsFor = value;
        }
    }

    /// <summary>Whether the node has left, and all others know.</summary>
    internal bool HasLeft => node.Members.Current is var view && view.Members.GetValueOrDefault(node.SelfId) is { State: MemberState.Left }
        && leader.LeftWaitReason(view) is null;

    internal async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                WaitReason = await StepAsync();
            }
            catch (StoreException failure)
            {
                node.Logger.LogWarning(failure, "Failed to save a step of a ring change; retrying");
            }

            await node.Members.Changed.WaitAsync(Wait(), stopping);
        }
    }

    /// <summary>Leaves the cluster as soon as it may.</summary>
    internal void Leave()
    {
        _leaveWanted = true;
        node.Members.Changed.PulseAll();
    }

    /// <summary>Begins to take a dead member out.</summary>
    /// <param name="nodeId">The member.</param>
    /// <param name="isForced">Whether to go ahead although it answers, or most members are silent.</param>
    /// <returns>Why it cannot be done, in a sentence; null when it has begun.</returns>
    internal async Task<string?> RemoveAsync(string nodeId, bool isForced)
    {
        var view = node.Members.Current;
        if (!view.Members.TryGetValue(nodeId, out var dead) || !dead.IsPresent)
        {
            return $"Unknown member {nodeId}.";
        }

        if (nodeId == node.SelfId)
        {
            return $"{nodeId} cannot remove itself. Send POST /admin/leave instead.";
        }

        if (dead is { IsRemoved: true, Phase: not ChangePhase.None })
        {
            // Of two that force it at once either does: the record is the same.
            return !isForced || dead.IsForced || !await node.Members.ChangeAsync(now => now.Members[nodeId] == dead ? [dead.Next() with { IsForced = true }] : [])
                ? $"{nodeId} is already being removed. {WaitReason}".TrimEnd()
                : null;
        }

        if (!isForced && !replicas.Detector.IsSuspect(nodeId))
        {
            return $"{nodeId} is still responding, and only a dead node can be removed. "
                + $"Send POST /admin/leave to {nodeId} instead, or force the removal.";
        }

        var settings = view.Settings;
        try
        {
            var removed = RingPlans.Remove(settings.Space, settings.Quorum.Replicas, [.. view.Members.Values], dead);
            return await proposals.BeginAsync(view, removed with { IsForced = isForced }, isForced);
        }
        catch (InvalidOperationException impossible)
        {
            return impossible.Message;
        }
    }

    /// <summary>Has the member that should claim more begin to do so.</summary>
    /// <returns>Who has begun, or why nobody has, in a sentence; neither when the ring is even.</returns>
    internal async Task<(string? NodeId, string? Reason)> RebalanceAsync()
    {
        var view = node.Members.Current;
        if (view.Changing is [var changing, ..])
        {
            return (null, $"A ring change for {changing.NodeId} is already in progress.");
        }

        if (Rebalanced(view) is not { } taker)
        {
            return (null, null);
        }

        var answer = taker.NodeId == node.SelfId
            ? await BeginRebalanceAsync()
            : await replicas.AskAsync(view, taker.NodeId, BeginRebalance.Instance, Deadline.After(2 * ChangeProposals.PrepareTimeout, node.Time), CancellationToken.None);
        return answer switch
        {
            ChangePrepared { Reason: null } => (taker.NodeId, null),
            ChangePrepared refused => (null, refused.Reason),
            PeerFailure failure => (null, $"{taker.NodeId} did not start rebalancing: {failure.Detail}"),
            _ => (null, $"{taker.NodeId} sent an invalid response."),
        };
    }

    /// <summary>Begins to claim what makes the ring more even, if that is this node's part.</summary>
    internal async Task<PeerAnswer> BeginRebalanceAsync()
    {
        var view = node.Members.Current;
        if (view.Ring.IsChanging || Rebalanced(view) is not { } own || own.NodeId != node.SelfId)
        {
            return new ChangePrepared($"{node.SelfId} has a different version of the ring.");
        }

        return new ChangePrepared(await proposals.BeginAsync(view, own, isForced: false));
    }

    private static MemberRecord? Rebalanced(ClusterView view) =>
        RingPlans.Rebalance(view.Settings.Space, view.Settings.Quorum.Replicas, [.. view.Members.Values]);

    /// <summary>One look at where things stand, and the step that follows from it.</summary>
    /// <returns>What it waits for, in a sentence; null when it waits for nothing.</returns>
    private async Task<string?> StepAsync()
    {
        if (!gossip.IsSynced || node.Members.Own is not { } own)
        {
            return node.Members.Own is { State: MemberState.Left } ? leader.LeftWaitReason(node.Members.Current) : null;
        }

        var view = node.Members.Current;
        if (view.Changing.FirstOrDefault(leader.IsToLead) is { } led)
        {
            return await leader.StepAsync(view, led);
        }

        if (own.State == MemberState.New)
        {
            return await JoinAsync(view, own);
        }

        if (_leaveWanted && own is { State: MemberState.Ready, Phase: ChangePhase.None })
        {
            var (space, replicaCount) = (view.Settings.Space, view.Settings.Quorum.Replicas);
            return view.Ring.From.Members.Length < 2
                ? "The last member cannot leave."
                : await proposals.BeginAsync(view, RingPlans.Leave(space, replicaCount, [.. view.Members.Values], own), isForced: false);
        }

        // Claims the tokens that a member which left has handed to this one.
        await node.Members.ChangeAsync(now => RingPlans.TakeInheritance([.. now.Members.Values], now.Members[node.SelfId]) is { } heir ? [heir] : []);
        return null;
    }

    private async Task<string?> JoinAsync(ClusterView view, MemberRecord own)
    {
        if (view.Changing is [var changing, ..])
        {
            // Nobody ends the change of a dead member, so the one that this node replaces is removed first.
            return changing.NodeId == node.Members.Options.Replaces && !changing.IsRemoved
                ? await RemoveAsync(changing.NodeId, isForced: false)
                : $"A ring change for {changing.NodeId} is already in progress.";
        }

        if (leases.FirstInLine(view) is { } first && first != node.SelfId)
        {
            return $"Nodes join one at a time, and {first} must join first.";
        }

        MemberRecord? dead = null;
        if (node.Members.Options.Replaces is { } deadId && !view.Members.TryGetValue(deadId, out dead))
        {
            return $"{node.SelfId} cannot replace {deadId}: the cluster has never had a member with that ID. Check Dynamo:Replaces.";
        }

        try
        {
            var (settings, records) = (view.Settings, view.Members.Values.ToList());
            // If the dead member was already replaced, the node joins as an ordinary new member.
            return await proposals.BeginAsync(
                view,
                dead is { IsPresent: true }
                    ? RingPlans.Replace(records, own, dead.NodeId)
                    : RingPlans.Join(settings.Space, settings.Quorum.Replicas, records, own),
                isForced: false);
        }
        catch (InvalidOperationException impossible)
        {
            return impossible.Message;
        }
    }

    private TimeSpan Wait()
    {
        var changing = node.Members.Current.Changing;
        if (WaitReason is not null && !changing.Any(leader.IsToLead))
        {
            // Those who wait for another's change to end do not come back all at once.
            return TimeSpan.FromMilliseconds(random.Next(1, node.Options.MaxChangeRetryMs + 1));
        }

        return changing.IsEmpty ? IdleInterval : PollInterval;
    }
}
