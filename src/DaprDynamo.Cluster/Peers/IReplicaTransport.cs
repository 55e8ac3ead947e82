using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>Sends requests to other nodes, either directly or through a Dapr sidecar.</summary>
public interface IReplicaTransport
{
    /// <summary>A message that explains why the transport cannot send yet; null once it can.</summary>
    string? NotReadyReason { get; }

    /// <summary>Why this node's end of the transport is down; null if it is not known to be. Open connections may still work.</summary>
    string? OutageReason => null;

    /// <summary>
    /// Sends a request once, and waits for the response until the deadline. Network errors and timeouts are returned as a
    /// <see cref="PeerFailure"/>, not thrown. The caller decides whether to retry.
    /// </summary>
    /// <param name="target">The peer.</param>
    /// <param name="deadline">When to stop waiting. The peer receives it with the request.</param>
    /// <param name="cancellationToken">Cancels the wait. The request may still reach the peer.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    Task<PeerResponse> SendAsync(MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken);
}

/// <summary>Handles the requests that the transport receives from other nodes.</summary>
public interface IPeerRequestHandler
{
    /// <summary>Executes a request. Failures are returned as a <see cref="PeerFailure"/>, not thrown.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken);
}
