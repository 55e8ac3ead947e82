using System.Globalization;
using System.Net.Sockets;
using Grpc.Core;

namespace DaprDynamo.StandInSidecar;

/// <summary>The gRPC statuses, with daprd's messages, that a caller gets when the sidecar cannot proxy its call.</summary>
internal static class GrpcFailure
{
    internal static RpcException NoAppId => Of(
        StatusCode.Unknown, $"failed to proxy request: required metadata {GrpcProxy.CalleeHeader} or {GrpcProxy.AppIdHeader} not found");

    internal static RpcException EmptyAppId => Of(StatusCode.Unknown, "app id is empty");

    internal static RpcException RetriedStream =>
        Of(StatusCode.FailedPrecondition, "cannot use resiliency policies with retries on streaming RPCs");

    internal static RpcException TimedOut => Of(StatusCode.DeadlineExceeded, "context deadline exceeded");

    internal static RpcException CallerCancelled => Of(StatusCode.Cancelled, "context canceled");

    internal static RpcException Unresolved(InvocationError error) => Of(StatusCode.Unknown, error.Message);

    internal static RpcException ConnectionRefused(Uri target) => Of(
        StatusCode.Unavailable,
        $"connection error: desc = \"transport: Error while dialing: dial tcp {target.Authority}: connect: connection refused\"");

    internal static RpcException TooLarge(int sizeBytes, int maxSizeBytes) => Of(
        StatusCode.ResourceExhausted,
        string.Create(CultureInfo.InvariantCulture, $"grpc: received message larger than max ({sizeBytes} vs. {maxSizeBytes})"));

    /// <summary>
    /// Maps a failed forwarded call to the caller's status: the target's own status, or daprd's status for a connection failure.
    /// </summary>
    internal static RpcException FromForwardedCall(RpcException failure, Uri target)
    {
        var causes = new List<Exception>();
        for (var cause = failure.Status.DebugException; cause is not null; cause = cause.InnerException)
        {
            causes.Add(cause);
        }

        if (causes.Count == 0)
        {
            return new RpcException(failure.Status, failure.Trailers);
        }

        if (causes.Exists(static cause => cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused }))
        {
            return ConnectionRefused(target);
        }

        return causes.Exists(static cause => cause is HttpProtocolException)
            ? Of(failure.StatusCode, "stream terminated by RST_STREAM")
            : Of(StatusCode.Unavailable, "error reading from server: EOF");
    }

    private static RpcException Of(StatusCode code, string detail) => new(new Status(code, detail));
}
