using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Carriers;
using Grpc.Core;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Tests how gRPC stream errors are classified. The error texts are those of real Dapr sidecars.</summary>
public class StreamFailureTests
{
    [Theory]
    [InlineData(StatusCode.Unknown, "no healthy services found with AppID 'node-zz'", false, false)]
    [InlineData(StatusCode.Unknown, "app id is empty", false, false)]
    [InlineData(
        StatusCode.Unavailable,
        "connection error: desc = \"transport: Error while dialing: dial tcp 127.0.0.1:6081: connect: connection refused\"",
        false,
        false)]
    [InlineData(StatusCode.Unavailable, "error reading from server: EOF", false, false)]
    [InlineData(StatusCode.ResourceExhausted, "grpc: received message larger than max (70000012 vs. 67108864)", false, false)]
    [InlineData(StatusCode.DeadlineExceeded, "context deadline exceeded", false, false)]
    [InlineData(
        StatusCode.PermissionDenied,
        "access control policy has denied access to id: node-2 operation: /daprdynamo.peer.v1.PeerLinks/Open verb: NONE",
        true,
        false)]
    [InlineData(StatusCode.Unauthenticated, "authentication error: api token mismatch", true, false)]
    [InlineData(StatusCode.Unimplemented, "unexpected HTTP status code received from server: 404 (Not Found)", true, true)]
    public void Stream_error_during_the_handshake_is_classified_as_unreachable(
        StatusCode status, string detail, bool isUnexpectedPeer, bool isFromOtherService)
    {
        var rejection = StreamFailure.ToRejection("node-2", new RpcException(new Status(status, detail)));

        Assert.Equal(
            (PeerFailureKind.Unreachable, isFromOtherService, isUnexpectedPeer),
            (rejection.Failure.Kind, rejection.Failure.IsFromNonNodeService, rejection.IsUnexpectedPeer));
        Assert.Contains(detail, rejection.Failure.Detail, StringComparison.Ordinal);
    }
}
