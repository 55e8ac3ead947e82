using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Links;
using Grpc.Core;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// Converts the gRPC status of a node-to-node stream that failed during its handshake into a <see cref="LinkRejectedException"/>. No
/// request can have reached the peer, because requests are sent only after the handshake.
/// </summary>
internal static class StreamFailure
{
    internal static LinkRejectedException ToRejection(string peerId, RpcException error)
    {
        var status = $"{error.StatusCode}: {error.Status.Detail}";
        return error.StatusCode switch
        {
            // The responder speaks HTTP/2 but does not implement this gRPC service, so report that it is not a DaprDynamo node.
            StatusCode.Unimplemented => new(
                new PeerFailure(PeerFailureKind.Unreachable,
                    $"Expected {peerId}, but the service that responded is not a DaprDynamo node ({status}).")
                { IsFromNonNodeService = true },
                isUnexpectedPeer: true,
                inner: error),
            // Report that a Dapr sidecar rejected the call. The cause is an access control policy, or a wrong token between sidecar and
            // application.
            StatusCode.PermissionDenied or StatusCode.Unauthenticated => new(
                new PeerFailure(PeerFailureKind.Unreachable,
                    $"A Dapr sidecar denied this node access to {peerId} ({status})."), isUnexpectedPeer: true, inner: error),
            _ => new(new PeerFailure(PeerFailureKind.Unreachable, $"{peerId} is unreachable ({status})."), inner: error),
        };
    }
}
