using DaprDynamo.Contracts.Connections;

namespace DaprDynamo.Client.Http;

/// <summary>
/// The connection pool of a <see cref="BlockingCall"/>. An asynchronous request holds its connection until a pool thread has read the
/// response. If blocking calls waited for the same connections, they would occupy the threads that are needed to release them.
/// </summary>
internal static class BlockingConnections
{
    /// <summary>Creates a handler with the settings of <paramref name="primary"/> that apply to HTTP/1.1.</summary>
    internal static SocketsHttpHandler CreateLike(SocketsHttpHandler primary)
    {
        var applicationCallback = primary.ConnectCallback == HappyEyeballs.ConnectCallback ? null : primary.ConnectCallback;
        var copy = new SocketsHttpHandler
        {
            ActivityHeadersPropagator = primary.ActivityHeadersPropagator,
            AllowAutoRedirect = primary.AllowAutoRedirect,
            AutomaticDecompression = primary.AutomaticDecompression,
            ConnectCallback = applicationCallback ?? ConnectionStream.ConnectAsync,
            ConnectTimeout = primary.ConnectTimeout,
            CookieContainer = primary.CookieContainer,
            Credentials = primary.Credentials,
            DefaultProxyCredentials = primary.DefaultProxyCredentials,
            Expect100ContinueTimeout = primary.Expect100ContinueTimeout,
            MaxAutomaticRedirections = primary.MaxAutomaticRedirections,
            MaxConnectionsPerServer = primary.MaxConnectionsPerServer,
            MaxResponseDrainSize = primary.MaxResponseDrainSize,
            MaxResponseHeadersLength = primary.MaxResponseHeadersLength,
            MeterFactory = primary.MeterFactory,
            PlaintextStreamFilter = primary.PlaintextStreamFilter,
            PooledConnectionIdleTimeout = primary.PooledConnectionIdleTimeout,
            PooledConnectionLifetime = primary.PooledConnectionLifetime,
            PreAuthenticate = primary.PreAuthenticate,
            Proxy = primary.Proxy,
            RequestHeaderEncodingSelector = primary.RequestHeaderEncodingSelector,
            ResponseDrainTimeout = primary.ResponseDrainTimeout,
            ResponseHeaderEncodingSelector = primary.ResponseHeaderEncodingSelector,
#pragma warning disable SYSLIB5008 // The setting is experimental, and only copied.
            ShouldEvictConnection = primary.ShouldEvictConnection,
#pragma warning restore SYSLIB5008
            SslOptions = primary.SslOptions,
            UseCookies = primary.UseCookies,
            UseProxy = primary.UseProxy,
        };
        foreach (var property in primary.Properties)
        {
            copy.Properties.Add(property);
        }

        return copy;
    }
}
