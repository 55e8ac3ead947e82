using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Accepts requests from only one process per member. A copy of a data directory would otherwise vote a second time, and move the member
/// to its own address.
/// <list type="number">
/// <item>The process that this node's heartbeats reach holds the member's place. Another gets it once the member stops responding.</item>
/// <item>Until then, the other process must send a <see cref="ClaimMember"/>, which this node relays to the member. Two processes with
/// one Dapr app ID cannot address each other, but this node's link leads to the one that it uses.</item>
/// <item>After a restart, the claim reaches the claimant itself, or no process, and is granted. Otherwise the two processes have met,
/// and one of them yields; see <see cref="OwnClaim"/>.</item>
/// </list>
/// </summary>
internal sealed class ProcessGate(
    NodeContext node, OwnClaim ownClaim, ReplicaClient replicas, FailureDetector detector, PeerStatusTable statuses)
{
    private readonly ConcurrentDictionary<string, ulong> _processIdsByMember = new(StringComparer.Ordinal);

    /// <summary>Checks the process that has sent a request, and gives it the member's place if that is vacant.</summary>
    /// <returns>The failure to respond with; null if the request may be executed.</returns>
    internal PeerFailure? Admit(PeerRequest request)
    {
        if (ownClaim.HasYielded)
        {
            return new(PeerFailureKind.Unreachable, $"A duplicate of {node.SelfId} has responded.") { IsFromDuplicate = true };
        }

        var acceptedId = _processIdsByMember.GetValueOrDefault(request.SenderId);
        if (request.SenderProcessId == acceptedId || request is { SenderProcessId: 0 } or FindCluster or ClaimMember)
        {
            return null;
        }

        var isFirstHolder = acceptedId == 0 && statuses.LatestOf(request.SenderId)?.Clock.Session == request.SenderProcessId;
        if (!isFirstHolder && MayBeRunning(request.SenderId))
        {
            // Respond with StaleView, because that makes the sender send its next heartbeat, and so its claim, immediately.
            return new(PeerFailureKind.StaleView, $"{node.SelfId} does not know the sending process.") { NeedsClaim = true };
        }

        Accept(request);
        return null;
    }

    /// <summary>Returns whether a process holds a member's place, so that any other must send a claim.</summary>
    internal bool IsHeldBy(string nodeId, ulong processId) =>
        _processIdsByMember.GetValueOrDefault(nodeId) == processId && IsResponding(nodeId);

    internal async Task<PeerResponse> RespondAsync(ClaimMember claim, Deadline deadline, CancellationToken cancellationToken)
    {
        var isRelayed = claim.SenderId != claim.NodeId;
        if (isRelayed)
        {
            return ownClaim.Contest(claim);
        }

        if (claim.ClusterId != node.Members.ClusterId)
        {
            return new PeerFailure(PeerFailureKind.Refused, $"{node.SelfId} belongs to a different cluster with the same name.");
        }

        var verdict = await RelayAsync(claim, deadline, cancellationToken);
        if (verdict is ClaimChecked { Rival: null } && !claim.HasYielded)
        {
            Accept(claim);
        }

        return verdict;
    }

    private async Task<PeerResponse> RelayAsync(ClaimMember claim, Deadline deadline, CancellationToken cancellationToken)
    {
        if (!MayBeRunning(claim.NodeId))
        {
            return ClaimChecked.Granted;
        }

        var response = await replicas.RequestAsync(node.Members.Current, claim.NodeId, claim, deadline, cancellationToken);
        if (response is ClaimChecked)
        {
            return response;
        }

        // A busy member keeps its place, so one failure does not decide. The claimant retries with its next heartbeat.
        return IsResponding(claim.NodeId)
            ? new PeerFailure(PeerFailureKind.Overloaded, $"{node.SelfId} is checking whether another process runs as {claim.NodeId}.")
            : ClaimChecked.Granted;
    }

    // A node that has just started has no responses yet, and must not accept whichever process calls first. A New member has no data.
    private bool MayBeRunning(string nodeId) => IsResponding(nodeId)
        || (nodeId != node.SelfId && statuses.LatestOf(nodeId) is null && !detector.IsSuspect(nodeId)
            && node.Members.Current.Members.GetValueOrDefault(nodeId) is { State: not (MemberState.New or MemberState.Left) });

    // The detector alone does not suffice: it counts a rejection by another node at the member's old address as a sign of life.
    private bool IsResponding(string nodeId) => node.Members.Current.MemberIds.Contains(nodeId) && !detector.IsSuspect(nodeId)
        && statuses.TimeSinceResponse(nodeId) <= node.Options.UnreachableTimeout;

    private void Accept(PeerRequest request)
    {
        // Unknown senders are not recorded, which bounds the table.
        if (node.Members.Current.Members.ContainsKey(request.SenderId))
        {
            _processIdsByMember[request.SenderId] = request.SenderProcessId;
        }
    }
}
