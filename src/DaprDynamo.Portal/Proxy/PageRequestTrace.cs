using System.Diagnostics;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Gives a request of one of the portal's own pages what the web server gives a client's request: a trace ID of its own, and a description
/// for <see cref="ProxyErrorRecorder"/>.
/// </summary>
internal static class PageRequestTrace
{
    private const string CallerName = "portal";
    private const string ActivityName = "page request";

    private static readonly ActivitySource Source = new("DaprDynamo.Portal");

    /// <summary>Starts a trace, and adds its ID and the caller's name to the request, so that a node reports the same ID.</summary>
    internal static Activity Start(HttpRequestMessage request)
    {
        // Do not continue the current trace. It may belong to the page's connection, which lasts for many requests.
        Activity.Current = null;
        var activity = Source.StartActivity(ActivityName, ActivityKind.Client) ?? new Activity(ActivityName).Start();
        request.Headers.Remove(HeaderNames.TraceParent);
        request.Headers.TryAddWithoutValidation(HeaderNames.TraceParent, activity.Id);
        request.Headers.Remove(RequestCaller.HeaderName);
        request.Headers.TryAddWithoutValidation(RequestCaller.HeaderName, CallerName);
        return activity;
    }

    /// <summary>Describes a page's completed request as if a client had sent it to the portal.</summary>
    internal static CompletedKeyRequest Describe(HttpRequestMessage request, RelayedResponse relayed, int status, TimeSpan duration)
    {
        var context = new DefaultHttpContext();
        var incoming = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        incoming.Method = request.Method.Method;
        incoming.RawTarget = request.RequestUri!.PathAndQuery;
        incoming.QueryString = request.RequestUri.Query;
        incoming.Headers[RequestCaller.HeaderName] = CallerName;
        context.Features.Set(relayed);
        return new CompletedKeyRequest(context, RequestDescription.Of(request).Operation ?? KeyOperationNames.Other, status, duration);
    }
}
