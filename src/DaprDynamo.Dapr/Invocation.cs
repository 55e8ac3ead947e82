using Dapr.Client;
using Grpc.Core;

namespace DaprDynamo.Dapr;

/// <summary>
/// Creates HTTP handlers and gRPC invokers for Dapr service invocation. A request to <c>http://app-id</c> is routed through the sidecar to
/// that application.
/// </summary>
public static class Invocation
{
    /// <summary>Returns the address <c>http://app-id</c> for an application.</summary>
    public static Uri AddressOf(string appId) => new UriBuilder(Uri.UriSchemeHttp, appId).Uri;

    /// <summary>Creates a handler that rewrites requests to applications as service invocations.</summary>
    /// <param name="sidecar">The sidecar's settings.</param>
    /// <param name="inner">The handler that sends the requests to the sidecar.</param>
    public static HttpMessageHandler CreateHandler(DaprSettings sidecar, HttpMessageHandler inner) =>
        new InvocationHandler
        {
            DaprEndpoint = sidecar.HttpEndpoint.AbsoluteUri,
            InnerHandler = sidecar.ApiToken is { } token ? new TokenHandler(token) { InnerHandler = inner } : inner,
        };

    /// <summary>Creates an invoker that calls an application's gRPC services through the sidecar.</summary>
    public static CallInvoker CreateInvoker(DaprSettings sidecar, string appId) =>
        DaprClient.CreateInvocationInvoker(
            appId, DirectHandler.CreateChannelOptions(), sidecar.GrpcEndpoint?.GetLeftPart(UriPartial.Authority), sidecar.ApiToken);

    /// <summary>
    /// Adds the sidecar's API token to each request. This handler is needed because the Dapr SDK's <c>InvocationHandler</c>, which wraps
    /// it, can read the token only from the environment. The SDK's handler removes the token header after each request.
    /// </summary>
    private sealed class TokenHandler(string token) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.Remove(DaprSettings.TokenHeader);
            request.Headers.Add(DaprSettings.TokenHeader, token);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
