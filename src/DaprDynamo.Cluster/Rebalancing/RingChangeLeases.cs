using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Approves or rejects proposed ring changes, so that only one runs at a time (step 1 in <see cref="RingChangeCoordinator"/>). This node
/// approves a proposal only if it computes the same resulting ring as the proposer. It then grants the proposer a short lease, during which
/// it rejects all other proposers.
/// </summary>
internal sealed class RingChangeLeases(MemberTable table, FailureDetector detector, PeerStatusTable statuses, TimeProvider time)
{
    /// <summary>How long this node rejects other ring change proposals after it has approved one.</summary>
    internal static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private string? _leaseHolderId;
    private long _grantedAt;
    private ulong _grantedAtEpoch;
    private int _ownChangesBeingSaved;

    /// <summary>Responds to a peer's request to approve a ring change; see <see cref="Approve"/>.</summary>
    internal ChangePrepared Respond(PrepareChange request) => new(Approve(request).Reason);

    /// <summary>
    /// Validates a proposed ring change. If it is valid and no other node holds the lease (the exclusive right to start a ring change),
    /// grants the lease to the proposing node.
    /// </summary>
    internal Approval Approve(PrepareChange request)
    {
        // This precedes the validation, which sees the change once it is saved.
        if (Volatile.Read(ref _ownChangesBeingSaved) > 0 && request.SenderId != table.SelfId)
        {
            return Approval.Denied($"{table.SelfId} is saving a ring change. If this lasts, its disk has stalled: stop that node.");
        }

        var validation = ValidateProposedRingChange(request);
        return validation.IsDenied ? validation : GrantLease(request.SenderId);
    }

    /// <summary>
    /// Releases the lease (the exclusive right to start a ring change) if the given node holds it. A node requests this if not every member
    /// approved its proposed change.
    /// </summary>
    internal ChangePrepared Release(string proposerId)
    {
        lock (_lock)
        {
            if (_leaseHolderId == proposerId)
            {
                _leaseHolderId = null;
            }
        }

        return new ChangePrepared(null);
    }

    /// <summary>
    /// Rejects all other proposers while this node saves its own approved change. A slow disk can outlast the leases, and the write cannot
    /// be withdrawn. This node's vote is enough, because a change needs the approval of every member that is not down.
    /// </summary>
    internal async Task<bool> HoldWhileSavingAsync(Func<Task<bool>> save)
    {
        Interlocked.Increment(ref _ownChangesBeingSaved);
        try
        {
            return await save();
        }
        finally
        {
            Interlocked.Decrement(ref _ownChangesBeingSaved);
        }
    }

    /// <summary>
    /// Checks a proposed ring change against this node's view of the cluster. It does not check whether another proposer holds this node's
    /// lease.
    /// </summary>
    private Approval ValidateProposedRingChange(PrepareChange request)
    {
        var view = table.Current;
        var proposed = request.Proposed;
        if (view.ChangingMembers.FirstOrDefault(record => ConflictsWith(view, record, request)) is { } other)
        {
            return Approval.Denied($"A ring change for {other.NodeId} is already in progress.");
        }

        if (request.Ring.RelationTo(view.RingStep) != RingRelation.Same)
        {
            return Approval.Denied($"{table.SelfId} has a different version of the ring.");
        }

        if (proposed.State == MemberState.Pending && FindEarlierJoiner(view, proposed) is { } first)
        {
            return Approval.Denied($"Nodes join one at a time, and {first} must join first.");
        }

        if (proposed.IsRemoved && !request.IsForced && proposed.NodeId != table.SelfId && !detector.IsSuspect(proposed.NodeId))
        {
            return Approval.Denied(
                $"{proposed.NodeId} is still responding to {table.SelfId}, and only a dead node can be removed. "
                + $"Send POST /admin/leave to {proposed.NodeId} instead, or force the removal.");
        }

        // Reject the replacement of a member that is still running. Check this only while the replacing node is joining, because Replaces
        // stays in its member record permanently.
        if (proposed is { State: MemberState.Pending, Replaces: { } dead } && IsAlive(dead))
        {
            return Approval.Denied($"{dead} cannot be replaced, because {table.SelfId} reports that it is still running.");
        }

        // The proposer may not have received the setting with which this node has just restarted.
        if (proposed.ZoneTableAfterRingChange?.ZonesByNodeId.GetValueOrDefault(table.SelfId) is { } zone
            && !ZonePlans.IsUnset(table.Options.Zone) && table.Options.Zone != zone)
        {
            return Approval.Denied($"{table.SelfId} has not announced its zone {table.Options.Zone} to all members yet. Try again.");
        }

        var predicted = view.With([proposed]).Ring.NewRing.Digest;
        return predicted == request.PredictedDigest
            ? Approval.Granted
            : Approval.Denied($"{table.SelfId} rejected the ring change, because it calculated different owners for the partitions.");
    }

    /// <summary>
    /// Returns whether a running change must end before a proposed one starts. The removal of a member that has a change in progress takes
    /// that change's place, so it conflicts with none. A change cannot be aborted after reads have switched. If it then needs members that
    /// are down, it must admit the forced removal that lets it finish.
    /// </summary>
    private bool ConflictsWith(ClusterView view, MemberRecord running, PrepareChange request)
    {
        var isTakeover = view.ChangingMembers.Any(record => record.NodeId == request.Proposed.NodeId);
        var isStuck = running is { RingChangePhase: ChangePhase.Switched, IsRemoved: false }
            && (!RingChangeBarrier.IsMajority(view, IsAlive) || (MayAwaitRecovery(view, running) && !IsAlive(request.Proposed.NodeId)));
        return !isTakeover && !(isStuck && request.IsForced);
    }

    /// <summary>
    /// A leave finishes only when each node that has lost data has purged and refilled, which can need a member that is down. Only the
    /// leaving node knows whether it waits for that, so the others leave the rejection to its vote.
    /// </summary>
    private bool MayAwaitRecovery(ClusterView view, MemberRecord running) => running.State == MemberState.Leaving
        && (running.NodeId == table.SelfId
            ? table.Recovery.State.HasLostData || view.MemberIds.Any(statuses.IsRecovering)
            : IsAlive(running.NodeId));

    /// <summary>
    /// New members that respond and are not blocked join in the order of their IDs. A replacement skips that queue, because the joins
    /// before it may be waiting for the dead member.
    /// </summary>
    /// <returns>The ID of the member that must join first; null if there is none.</returns>
    internal string? FindEarlierJoiner(ClusterView view, MemberRecord joiner)
    {
        var nextId = view.Members.Values
            .Where(record => record.State == MemberState.New && IsAlive(record.NodeId) && !IsReplacementImpossible(view, record))
            .Where(view.Upgrade.IsCompatible)
            .Select(record => record.NodeId).FirstOrDefault();
        return nextId == joiner.NodeId || joiner.Replaces is not null ? null : nextId;
    }

    /// <summary>Returns whether a new member should replace one that is alive or was never in the ring, so that it cannot join.</summary>
    private bool IsReplacementImpossible(ClusterView view, MemberRecord newcomer) => newcomer.Replaces is { } replacedId
        && (!view.Members.TryGetValue(replacedId, out var replaced)
            || replaced.State is MemberState.New or MemberState.Pending
            || (replaced.IsInCluster && IsAlive(replacedId)));

    private bool IsAlive(string nodeId) => !detector.IsSuspect(nodeId);

    private Approval GrantLease(string proposerId)
    {
        lock (_lock)
        {
            // A lease also ends when the ring epoch advances: either the approved ring change has started, or its proposal is outdated.
            var epoch = table.Current.RingEpoch;
            var isLeased = _leaseHolderId is not null && _grantedAtEpoch == epoch && time.GetElapsedTime(_grantedAt) < LeaseDuration;
            if (isLeased && _leaseHolderId != proposerId)
            {
                return Approval.Denied($"{table.SelfId} reports that {_leaseHolderId} is already starting a ring change.");
            }

            _leaseHolderId = proposerId;
            _grantedAt = time.GetTimestamp();
            _grantedAtEpoch = epoch;
            return Approval.Granted;
        }
    }
}
