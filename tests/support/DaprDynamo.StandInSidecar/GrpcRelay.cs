using Grpc.Core;

namespace DaprDynamo.StandInSidecar;

/// <summary>Relays the messages of a gRPC call in both directions concurrently, including headers and trailers.</summary>
/// <param name="maxSizeBytes">The maximum size of a message.</param>
/// <param name="maxRequests">The maximum number of request messages. It is 1 for a call that a resiliency policy may retry.</param>
internal sealed class GrpcRelay(int maxSizeBytes, int maxRequests)
{
    /// <summary>Relays messages until the target ends the call or a message exceeds a limit.</summary>
    internal async Task RunAsync(
        IAsyncStreamReader<byte[]> requests,
        IServerStreamWriter<byte[]> responses,
        ServerCallContext call,
        AsyncDuplexStreamingCall<byte[], byte[]> upstream,
        CancellationToken cancellationToken)
    {
        var sending = SendAsync(requests, upstream.RequestStream, cancellationToken);
        var receiving = ReceiveAsync(upstream, responses, call, cancellationToken);
        if (await Task.WhenAny(sending, receiving) == sending)
        {
            await sending;
        }

        await receiving;
    }

    private async Task SendAsync(
        IAsyncStreamReader<byte[]> requests, IClientStreamWriter<byte[]> upstream, CancellationToken cancellationToken)
    {
        for (var count = 1; await requests.MoveNext(cancellationToken); count++)
        {
            if (count > maxRequests)
            {
                throw GrpcFailure.RetriedStream;
            }

            CheckSize(requests.Current);
            try
            {
                await upstream.WriteAsync(requests.Current, cancellationToken);
            }
            catch (Exception failure) when (failure is RpcException or InvalidOperationException)
            {
                // The target has ended the call. The response stream reports its status.
                return;
            }
        }

        await upstream.CompleteAsync();
    }

    private async Task ReceiveAsync(
        AsyncDuplexStreamingCall<byte[], byte[]> upstream,
        IServerStreamWriter<byte[]> responses,
        ServerCallContext call,
        CancellationToken cancellationToken)
    {
        // Like daprd, forward the response headers only when the first message arrives.
        for (var isFirst = true; await upstream.ResponseStream.MoveNext(cancellationToken); isFirst = false)
        {
            CheckSize(upstream.ResponseStream.Current);
            if (isFirst)
            {
                await call.WriteResponseHeadersAsync(await upstream.ResponseHeadersAsync);
            }

            await responses.WriteAsync(upstream.ResponseStream.Current, cancellationToken);
        }

        foreach (var trailer in upstream.GetTrailers())
        {
            call.ResponseTrailers.Add(trailer);
        }
    }

    private void CheckSize(byte[] message)
    {
        if (message.Length > maxSizeBytes)
        {
            throw GrpcFailure.TooLarge(message.Length, maxSizeBytes);
        }
    }
}
