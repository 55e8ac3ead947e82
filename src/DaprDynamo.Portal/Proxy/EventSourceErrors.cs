using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.Portal.Http;
using Yarp.ReverseProxy.Transforms;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Sends temporary errors to a browser's <c>EventSource</c> as part of an event stream. An HTTP error status would make the browser stop
/// reconnecting.
/// </summary>
internal static class EventSourceErrors
{
    /// <summary>
    /// Rejects a request with an error from the portal itself. A temporary error for an <c>EventSource</c> is sent as an event stream, and
    /// any other as problem details.
    /// </summary>
    internal static Task RejectAsync(HttpContext context, Problem problem) =>
        IsTemporaryEventSourceError(context, problem.Status)
            ? EventStream.RejectWithErrorEventAsync(context, problem)
            : problem.WriteAsync(context);

    /// <summary>
    /// A YARP response transform: if failover has ended with a temporary error for an <c>EventSource</c>, it replaces the error response
    /// with an event stream that reports the error.
    /// </summary>
    internal static async ValueTask TransformAsync(ResponseTransformContext transform)
    {
        var context = transform.HttpContext;
        if (transform.ProxyResponse is not { } response || !IsTemporaryEventSourceError(context, (int)response.StatusCode))
        {
            return;
        }

        var body = ErrorBody.Parse(await response.Content.ReadAsByteArrayAsync(transform.CancellationToken));
        var detail = body?.Summary.Detail ?? ExceptionFactory.DescribeUnexpectedResponse(response, body);
        var problem = new Problem((int)response.StatusCode, body?.ProblemType ?? ProblemTypes.Unreachable, detail)
        {
            RetryAfterSeconds = (int?)response.Headers.RetryAfter?.Delta?.TotalSeconds,
        };
        transform.SuppressResponseBody = true;
        context.Response.Clear();
        await EventStream.RejectWithErrorEventAsync(context, problem);
    }

    private static bool IsTemporaryEventSourceError(HttpContext context, int status) =>
        EventStream.IsTransientErrorStatus(status) && context.Request.Path == KeyApi.Path && EventStream.IsFromEventSource(context.Request);
}
