using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// The sender's side of <see cref="ProcessGate"/>. If a peer rejects a heartbeat or gossip because it does not know this process, it sends
/// a claim and repeats the request. Once the process has yielded, it sends only claims, so that the cluster can report it.
/// </summary>
internal sealed class ClaimingTransport(MemberTable members, OwnClaim claim, IReplicaTransport inner) : IReplicaTransport
{
    private static readonly PeerFailure Duplicate = new(PeerFailureKind.Unreachable, "Another process runs with this node's ID.");

    /// <inheritdoc/>
    public string? NotReadyReason => inner.NotReadyReason;

    /// <inheritdoc/>
    public string? OutageReason => inner.OutageReason;

    /// <inheritdoc/>
    public Task<PeerResponse> SendAsync(MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
        (claim.HasYielded, request) switch
        {
            (false, Ping or SyncMembers) => SendAndClaimIfNeededAsync(target, request, deadline, cancellationToken),
            (false, _) => inner.SendAsync(target, request, deadline, cancellationToken),
            (true, Ping) => ClaimAndSendAsync(target, request, deadline, cancellationToken),
            (true, _) => Task.FromResult<PeerResponse>(Duplicate),
        };

    private async Task<PeerResponse> SendAndClaimIfNeededAsync(
        MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var response = await inner.SendAsync(target, request, deadline, cancellationToken);
        return response is PeerFailure { NeedsClaim: true }
            ? await ClaimAndSendAsync(target, request, deadline, cancellationToken)
            : response;
    }

    private async Task<PeerResponse> ClaimAndSendAsync(
        MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (members.ClusterId is not { } clusterId)
        {
            return Duplicate;
        }

        var response = await inner.SendAsync(target, claim.CreateRequest(clusterId), deadline, cancellationToken);
        switch (response)
        {
            case ClaimChecked { Rival: { } rival }:
                claim.Meet(rival);
                return Duplicate;
            case ClaimChecked when !claim.HasYielded:
                return await inner.SendAsync(target, request, deadline, cancellationToken);
            default:
                return response as PeerFailure ?? Duplicate;
        }
    }
}
