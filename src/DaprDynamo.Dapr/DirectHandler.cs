using System.Net;
using DaprDynamo.Contracts.Connections;
using Grpc.Net.Client;

namespace DaprDynamo.Dapr;

/// <summary>Creates the HTTP handler for direct, pooled connections to nodes and to the application's sidecar.</summary>
public static class DirectHandler
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Creates a handler that uses no proxy, redirects or cookies.</summary>
    public static SocketsHttpHandler Create() => new()
    {
        ConnectCallback = HappyEyeballs.ConnectCallback,
        ConnectTimeout = ConnectTimeout,
        // Recycle connections so that DNS is queried again: a node may restart with the same name and a new address.
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        // Do not propagate trace headers, because these internal requests are not part of a client's trace.
        ActivityHeadersPropagator = null,
    };

    /// <summary>Creates a handler for one request. It reports no metrics; see <see cref="ClosedMeters"/>.</summary>
    public static SocketsHttpHandler CreateShortLived()
    {
        var handler = Create();
        handler.MeterFactory = new ClosedMeters();
        return handler;
    }

    /// <summary>Creates the options of a gRPC channel to the sidecar, whose default host is <c>localhost</c>.</summary>
    internal static GrpcChannelOptions CreateChannelOptions() => new()
    {
        HttpHandler = new SocketsHttpHandler { ConnectCallback = HappyEyeballs.ConnectCallback, EnableMultipleHttp2Connections = true },
        DisposeHttpClient = true,
    };
}
