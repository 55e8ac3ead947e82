using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Starts a ring change (step 1 in <see cref="RingChangeCoordinator"/>). Every member that is not down must compute the same resulting ring
/// and grant a lease (see <see cref="RingChangeLeases"/>), and those members must be a majority. A change that could not complete is
/// rejected before it starts.
/// </summary>
internal sealed class RingChangeProposer(
    NodeContext node, ReplicaClient replicas, PeerStatusTable statuses, RingChangeBarrier barrier, RingChangeLeases leases)
{
    /// <summary>How long to wait for a member's approval.</summary>
    internal static readonly TimeSpan PrepareTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks the members to approve a change and, if all do, starts it by publishing the proposed record.</summary>
    /// <param name="view">The view before the change.</param>
    /// <param name="proposed">The member record that describes the change.</param>
    /// <param name="isForced">Whether to proceed even if most members are unresponsive, or the member to remove still responds.</param>
    /// <param name="isCancelled">Checked under the member table's lock, just before the change starts; null if it never is.</param>
    /// <returns>Whether the change has started, and if not, why.</returns>
    internal async Task<RingChangeResult> ProposeAsync(
        ClusterView view, MemberRecord proposed, bool isForced, Func<bool>? isCancelled = null)
    {
        var startedAt = node.Time.GetTimestamp();
        var planned = view.With([proposed]);
        var feasibility = CheckFeasibility(view, planned, proposed, isForced);
        if (feasibility.IsDenied)
        {
            return new RingChangeRejected(feasibility.Reason);
        }

        var request =
            new PrepareChange(proposed, planned.Ring.NewRing.Digest, isForced) { SenderId = node.SelfId, Ring = view.RingStep };
        var ownVote = leases.Approve(request);
        if (ownVote.IsDenied)
        {
            return new RingChangeRejected(ownVote.Reason);
        }

        var voterIds = SelectVoters(planned);
        var responses = await SendToAllAsync(view, voterIds, request);
        var votes = CountVotes(planned, voterIds, responses, isForced, startedAt);
        if (votes.IsDenied)
        {
            // The ring change was rejected, so withdraw it here and on all voters. A member that has approved one ring change rejects all
            // others for the duration of a lease, so two concurrent proposers would otherwise block each other until their leases expire.
            leases.Release(node.SelfId);
            await SendToAllAsync(view, voterIds, WithdrawChange.Instance);
            return new RingChangeRejected(votes.Reason);
        }

        var isPublished = await leases.HoldWhileSavingAsync(
            () => node.Members.UpdateMembersAsync(latest => isForced || IsStillValid(latest) ? [proposed] : []));
        if (!isPublished)
        {
            return new RingChangeRejected("The ring changed while this change was being prepared.");
        }

        node.Logger.LogInformation(
            "{Member}: {Change} started; moving {Moves} partition replicas",
            proposed.NodeId, Describe(proposed), node.Members.Current.Ring.ReplicaMoves.MovedReplicaCount);
        return new RingChangeStarted(proposed.NodeId);

        bool IsStillValid(ClusterView latest) => isCancelled?.Invoke() != true && latest.RingEpoch == view.RingEpoch;
    }

    private List<string> SelectVoters(ClusterView planned) =>
        [.. RingChangeBarrier.MembersThatMustConfirm(planned).Where(nodeId => nodeId != node.SelfId && !barrier.IsDown(nodeId))];

    private Task<PeerResponse[]> SendToAllAsync(ClusterView view, List<string> nodeIds, PeerRequest request) => Task.WhenAll(
        nodeIds.Select(nodeId =>
            replicas.RequestAsync(view, nodeId, request, Deadline.After(PrepareTimeout, node.Time), CancellationToken.None)));

    /// <summary>Checks that the members that must send or receive data are available, so that the change could complete.</summary>
    private Approval CheckFeasibility(ClusterView view, ClusterView planned, MemberRecord proposed, bool isForced)
    {
        // Check the majority first, because the remedies that the other denials name need one too.
        if (!isForced && barrier.IsMajorityUnavailable(planned))
        {
            return barrier.DenyWithoutMajority(planned);
        }

        var isLeave = proposed is { State: MemberState.Leaving, IsRemoved: false };
        if (isLeave && barrier.CheckRemainingReplicas(planned, proposed.NodeId) is { IsDenied: true } tooFewReplicas)
        {
            return tooFewReplicas;
        }

        if (isLeave && FindMemberDependingOn(view, proposed.NodeId) is { } dependentId)
        {
            return Approval.Denied($"{proposed.NodeId} cannot leave yet, because {dependentId} must first copy data from it.");
        }

        // A member that is down may have been given another zone, which it cannot publish.
        if (proposed.ZoneTableAfterRingChange?.ZonesByNodeId.Keys.FirstOrDefault(barrier.IsDown) is { } absentId)
        {
            return Approval.Denied($"Zones cannot change while {absentId} is down. Start or remove that node first.");
        }

        if (!proposed.IsRemoved && planned.Ring.ReplicaMoves.NewOwners.FirstOrDefault(barrier.IsDown) is { } downId)
        {
            // Reject a ring change that would move data to a member that is down. Its leader would otherwise abort it immediately and
            // propose it again, which would starve all other ring changes.
            return Approval.Denied($"{downId} is down, but this change would move data to it. Start or remove that node first.");
        }

        return isForced ? Approval.Granted : barrier.CheckCopySourcesAreUp(planned);
    }

    /// <summary>
    /// Finds a member that still needs to copy data from the member that wants to leave, or whose reported status is too old to rule that
    /// out. The leave must wait for it, because the leaving member may hold Paxos promises and accepted proposals that no other member has.
    /// </summary>
    /// <returns>That member's ID; null if there is none.</returns>
    private string? FindMemberDependingOn(ClusterView view, string leaverId) => RingChangeBarrier.MembersThatMustConfirm(view)
        .Where(nodeId => nodeId != leaverId && !barrier.IsDown(nodeId))
        .FirstOrDefault(nodeId =>
            !barrier.HasFinishedOlderRequests(nodeId, view) || statuses[nodeId]!.PreviousOwnersToCopyFrom.Contains(leaverId));

    private Approval CountVotes(ClusterView planned, List<string> voterIds, PeerResponse[] responses, bool isForced, long startedAt)
    {
        foreach (var (nodeId, response) in voterIds.Zip(responses))
        {
            if (response is ChangePrepared { Reason: { } reason })
            {
                return Approval.Denied(reason);
            }

            if (response is not ChangePrepared && !isForced)
            {
                return Approval.Denied(
                    $"{nodeId} is not responding. The ring change cannot start until that node responds or has been unresponsive for "
                    + "Dynamo:DownAfterSeconds.");
            }
        }

        if (!isForced && !RingChangeBarrier.IsMajority(planned, nodeId => nodeId == node.SelfId || voterIds.Contains(nodeId)))
        {
            return barrier.DenyWithoutMajority(planned);
        }

        // Deny the ring change if collecting the approvals took more than half of the lease during which each member approves no other
        // change. The other half of the lease is needed to persist this change and spread it by gossip.
        return node.Time.GetElapsedTime(startedAt) > RingChangeLeases.LeaseDuration / 2
            ? Approval.Denied("The members took too long to approve the ring change.")
            : Approval.Granted;
    }

    private static string Describe(MemberRecord record) => record switch
    {
        { IsRemoved: true } => "removal",
        { State: MemberState.Pending, Replaces: { } dead } => $"replacement of {dead}",
        { State: MemberState.Pending } => "join",
        { State: MemberState.Leaving } => "leave",
        { ZoneTableAfterRingChange: not null } => "zone change",
        _ => "rebalancing",
    };
}
