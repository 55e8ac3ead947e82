using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Transport.Links;

/// <summary>Thrown if a connection to a peer could not be opened for a known reason. No request was sent to the peer.</summary>
/// <param name="failure">The failure that the waiting requests receive.</param>
/// <param name="reason">
/// The reason without the peer's name, so that equal rejections by several peers are logged once; null to use the failure's detail.
/// </param>
/// <param name="isUnexpectedPeer">See <see cref="IsUnexpectedPeer"/>.</param>
public sealed class LinkRejectedException(
    PeerFailure failure, string? reason = null, bool isUnexpectedPeer = false, Exception? inner = null)
    : IOException(reason ?? failure.Detail, inner)
{
    /// <summary>The failure response for the requests that were waiting for the connection to open.</summary>
    public PeerFailure Failure { get; } = failure;

    /// <summary>
    /// Whether the responder at the peer's address could not be verified as the intended peer: it is another service, a Dapr sidecar, or a
    /// node that failed the TLS checks.
    /// </summary>
    public bool IsUnexpectedPeer { get; } = isUnexpectedPeer;
}
