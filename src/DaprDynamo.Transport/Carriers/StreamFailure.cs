using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Links;
using Grpc.Core;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// What it means that a stream ended before the link on it was open. Whatever the status, the peer has been asked nothing: a link carries
/// requests only after the peer has answered its opening.
/// </summary>
internal static class StreamFailure
{
    internal static LinkRefusedException Of(string peerId, RpcException ended)
    {
        var said = $"{ended.StatusCode}: {ended.Status.Detail}";
        return ended.StatusCode switch
        {
            // The application takes HTTP/2, and has no such service.
            StatusCode.Unimplemented => new(
                new PeerFailure(PeerFailureKind.Unreachable,
                    $"Expected {peerId}, but the service that responded is not a DaprDynamo node ({said}).")
                { IsFromNoNode = true },
                isStranger: true,
                inner: ended),
            // A sidecar's own word: access control, or a token between a sidecar and its application.
            StatusCode.PermissionDenied or StatusCode.Unauthenticated => new(
                new PeerFailure(PeerFailureKind.Unreachable,
                    $"A Dapr sidecar denied this node access to {peerId} ({said})."), isStranger: true, inner: ended),
            _ => new(new PeerFailure(PeerFailureKind.Unreachable, $"{peerId} is unreachable ({said})."), inner: ended),
        };
    }
}
