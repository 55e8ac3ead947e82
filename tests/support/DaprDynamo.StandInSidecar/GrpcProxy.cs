using System.Collections.Concurrent;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;

namespace DaprDynamo.StandInSidecar;

/// <summary>
/// Implements gRPC service invocation. A call outside Dapr's own API is forwarded to the sidecar of the app ID in its metadata, and from
/// there to the application.
/// </summary>
internal sealed class GrpcProxy(SidecarOptions options, ConsulNameResolver resolver) : IDisposable
{
    internal const string AppIdHeader = "dapr-app-id";
    internal const string CalleeHeader = "dapr-callee-app-id";
    private const string CallerHeader = "dapr-caller-app-id";
    private const string StreamHeader = "dapr-stream";

    private static readonly string[] TrueWords = ["1", "on", "t", "true", "y", "yes"];

    private readonly HttpClient _http = new(
        new SocketsHttpHandler { EnableMultipleHttp2Connections = true, UseProxy = false, ActivityHeadersPropagator = null })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private readonly ConcurrentDictionary<string, GrpcChannel> _channels = new(StringComparer.Ordinal);

    public void Dispose() => _http.Dispose();

    internal async Task ForwardAsync(IAsyncStreamReader<byte[]> requests, IServerStreamWriter<byte[]> responses, ServerCallContext call)
    {
        var isFromSidecar = Sidecar.IsFromSidecar(call.GetHttpContext());
        if (!isFromSidecar)
        {
            GrpcApi.CheckToken(options, call);
        }

        var appId = (call.RequestHeaders.GetValue(CalleeHeader) ?? call.RequestHeaders.GetValue(AppIdHeader)) switch
        {
            null => throw GrpcFailure.NoAppId,
            "" => throw GrpcFailure.EmptyAppId,
            var named => named,
        };
        var isOwnApp = appId == options.AppId;
        var metadata = new Metadata();
        var forwarded = call.RequestHeaders.Where(entry => entry.Key != "user-agent" && !(isOwnApp && entry.Key == Sidecar.TokenHeader));
        foreach (var entry in forwarded)
        {
            metadata.Add(entry);
        }

        if (!isFromSidecar && !isOwnApp)
        {
            metadata.Add(CallerHeader, options.AppId);
            metadata.Add(CalleeHeader, appId);
        }

        if (isOwnApp && options.AppApiToken is { } token)
        {
            metadata.Add(Sidecar.TokenHeader, token);
        }

        // Like daprd, look the app ID up in Consul even if it is this sidecar's own, in which case the resulting address is not used.
        var sidecar = await ResolveAsync(appId, call.CancellationToken);
        var target = isOwnApp ? options.App : sidecar;
        var policy = isOwnApp ? ResiliencyPolicy.None : options.Resiliency.For(appId);
        await ForwardAsync(target, policy, metadata, requests, responses, call);
    }

    private async Task<Uri> ResolveAsync(string appId, CancellationToken cancellationToken)
    {
        try
        {
            return await resolver.ResolveAsync(appId, cancellationToken)
                ?? throw GrpcFailure.Unresolved(InvocationError.NoHealthyService(appId));
        }
        catch (HttpRequestException failure)
        {
            throw GrpcFailure.Unresolved(InvocationError.NameUnresolved(failure.Message));
        }
    }

    /// <summary>
    /// Opens a call to the target and relays its messages. For a stream, the policy's timeout covers only connecting; for any other call,
    /// it covers the whole call.
    /// </summary>
    private async Task ForwardAsync(
        Uri target,
        ResiliencyPolicy policy,
        Metadata metadata,
        IAsyncStreamReader<byte[]> requests,
        IServerStreamWriter<byte[]> responses,
        ServerCallContext call)
    {
        var isStream = TrueWords.Contains(call.RequestHeaders.GetValue(StreamHeader), StringComparer.OrdinalIgnoreCase);
        using var timeout = new CancellationTokenSource(policy.Timeout ?? Timeout.InfiniteTimeSpan, options.Time);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, timeout.Token);
        try
        {
            await DialAsync(target, policy, cancellation.Token);
            if (isStream)
            {
                timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            }

            var relay = new GrpcRelay(options.MaxBodySizeBytes, maxRequests: isStream || policy.MaxRetries == 0 ? int.MaxValue : 1);
            using var upstream = ChannelTo(target).CreateCallInvoker().AsyncDuplexStreamingCall(
                GrpcProxyMethodProvider.Of(call.Method), host: null, new CallOptions(metadata, call.Deadline, cancellation.Token));
            await relay.RunAsync(requests, responses, call, upstream, cancellation.Token);
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException && timeout.IsCancellationRequested)
        {
            throw GrpcFailure.TimedOut;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            throw GrpcFailure.CallerCancelled;
        }
        catch (RpcException failure)
        {
            throw GrpcFailure.FromForwardedCall(failure, target);
        }
    }

    /// <summary>
    /// Checks that the target accepts TCP connections, with the policy's retries. The call itself uses a separate, pooled connection.
    /// </summary>
    private static async Task DialAsync(Uri target, ResiliencyPolicy policy, CancellationToken cancellationToken)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                using var socket = new TcpClient();
                await socket.ConnectAsync(target.Host, target.Port, cancellationToken);
                return;
            }
            catch (SocketException) when (retries < policy.MaxRetries)
            {
                await Task.Delay(policy.RetryAfter, cancellationToken);
            }
            catch (SocketException)
            {
                throw GrpcFailure.ConnectionRefused(target);
            }
        }
    }

    private GrpcChannel ChannelTo(Uri target) => _channels.GetOrAdd(
        target.Authority,
        _ => GrpcChannel.ForAddress(
            target, new GrpcChannelOptions { HttpClient = _http, MaxReceiveMessageSize = null, MaxSendMessageSize = null }));
}
