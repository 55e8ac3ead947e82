using System.Text;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Nodes;

/// <summary>Creates the HTTP clients that reach the nodes, either directly or through the Dapr sidecar.</summary>
internal static class NodeHttp
{
    /// <summary>Creates the message handler for the nodes' admin API. Its responses contain the keys of all teams.</summary>
    internal static HttpMessageHandler CreateAdminHandler(PortalOptions options, PortalTokens tokens, DaprSettings dapr)
    {
        var handler = new CurrentTokenHandler(CreateHandler(options, dapr), () => tokens.ClusterToken);
        return options.Transport == TransportKind.Dapr ? new SidecarErrorHandler(handler) : handler;
    }

    /// <summary>Creates the message handler for the nodes' key API. A request that has a token of its own keeps it.</summary>
    internal static HttpMessageHandler CreateKeyHandler(PortalOptions options, PortalTokens tokens, DaprSettings dapr) =>
        new CurrentTokenHandler(CreateHandler(options, dapr), () => tokens.ApiToken);

    private static HttpMessageHandler CreateHandler(PortalOptions options, DaprSettings dapr) =>
        options.Transport == TransportKind.Dapr
            ? Invocation.CreateHandler(dapr, new UnmeasuredWaitsHandler(CreateDirect))
            : new UnmeasuredWaitsHandler(CreateDirect);

    private static SocketsHttpHandler CreateDirect()
    {
        var handler = DirectHandler.Create();
        // Kestrel decodes request headers as UTF-8. Use the same encoding, so that proxied headers are unchanged.
        handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8;
        return handler;
    }
}
