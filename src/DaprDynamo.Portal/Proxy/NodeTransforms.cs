using System.Diagnostics;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Access;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Transforms;
using Yarp.ReverseProxy.Transforms.Builder;

namespace DaprDynamo.Portal.Proxy;

/// <summary>The YARP transforms that the proxy applies to requests and responses, in addition to YARP's defaults.</summary>
internal static class NodeTransforms
{
    // The prefix of the headers that are removed from forwarded requests. They control the Dapr sidecar (dapr-app-id even overrides the
    // path), so a client must not be able to set them.
    private const string DaprHeaderPrefix = "dapr-";

    private static readonly ReverseProxyPropagator Propagator = new(DistributedContextPropagator.Current);

    internal static void AddNodeTransforms(this TransformBuilderContext transforms, SignInRegistry signIns)
    {
        transforms.AddRequestHeaderRemove(HeaderNames.Cookie);
        // Remove the Origin header, which the portal has already checked. A node would reject requests from the portal's own pages as
        // cross-origin.
        transforms.AddRequestHeaderRemove(HeaderNames.Origin);
        transforms.AddRequestHeaderRemove(CrossOriginGuard.FetchSiteHeaderName);

        // Remove the Expect header. The portal has already read the body, so the node need not send 100 Continue.
        transforms.AddRequestHeaderRemove(HeaderNames.Expect);
        transforms.AddRequestTransform(transform =>
        {
            SetAddress(transform);
            SetHeaders(transform.ProxyRequest, transform.HttpContext);
            var relayed = new RelayedResponse();
            transform.HttpContext.Features.Set(relayed);
            transform.ProxyRequest.Options.Set(RelayedResponse.OptionKey, relayed);
            transform.ProxyRequest.Options.Set(
                FailoverHandler.SignInEndedTokenKey, signIns.GetSignInCancellationToken(transform.HttpContext.User));
            transform.ProxyRequest.Options.Set(FailoverHandler.BatchKey, RequestDescription.Of(transform.HttpContext.Request).Batch);
            return ValueTask.CompletedTask;
        });
        transforms.ResponseTransforms.Add(new ResponseFuncTransform(RemoveUnrequestedClusterId));

        // Add this transform last, because it can start the response, which makes the headers read-only.
        transforms.ResponseTransforms.Add(new ResponseFuncTransform(EventSourceErrors.TransformAsync));
    }

    /// <summary>
    /// Removes the cluster ID header from the response unless the caller sent one. The node echoes the ID that the portal adds to each
    /// request, but the caller expects an echo only of its own header.
    /// </summary>
    private static ValueTask RemoveUnrequestedClusterId(ResponseTransformContext transform)
    {
        if (!transform.HttpContext.Request.Headers.ContainsKey(KeyApi.ClusterIdHeader))
        {
            transform.HttpContext.Response.Headers.Remove(KeyApi.ClusterIdHeader);
        }

        return ValueTask.CompletedTask;
    }

    private static void SetAddress(RequestTransformContext transform)
    {
        if (RequestDescription.Of(transform.HttpContext.Request) is { IsForKeyApi: true, Target: var target })
        {
            transform.ProxyRequest.RequestUri =
                KeyTarget.CreateUnnormalizedUri(target.StartsWith('/') ? transform.DestinationPrefix + target : target);
        }
    }

    private static void SetHeaders(HttpRequestMessage request, HttpContext context)
    {
        var headers = request.Headers;
        var sidecarHeaders = headers.NonValidated.Select(header => header.Key)
            .Where(name => name.StartsWith(DaprHeaderPrefix, StringComparison.OrdinalIgnoreCase));
        foreach (var name in sidecarHeaders.ToList())
        {
            headers.Remove(name);
        }

        // A named client's request keeps its token. Any other request gets the portal's token when it is sent.
        // The token is not copied from the headers, because a caller could remove it there by naming it in Connection.
        headers.Remove(HeaderNames.Authorization);
        if (context.Features.Get<ForwardedToken>() is { } token)
        {
            headers.TryAddWithoutValidation(HeaderNames.Authorization, $"Bearer {token.Secret}");
        }

        headers.Remove(CorrelationId.HeaderName);
        headers.Add(CorrelationId.HeaderName, context.TraceIdentifier);
        headers.Remove(RequestCaller.HeaderName);
        headers.TryAddWithoutValidation(RequestCaller.HeaderName, RequestCaller.DescribeForNode(context));
        Propagator.Inject(Activity.Current, request, static (carrier, name, value) =>
            ((HttpRequestMessage)carrier!).Headers.TryAddWithoutValidation(name, value));
    }
}
