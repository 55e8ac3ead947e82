using Microsoft.AspNetCore.Http;

namespace DaprDynamo.ServiceDefaults;

/// <summary>Sets the headers that every response carries: the correlation ID and, by default, <c>Cache-Control: no-store</c>.</summary>
public static class StandardResponseHeaders
{
    /// <summary>The Cache-Control value that forbids caching. A cached response could be stale immediately.</summary>
    public const string NoStore = "no-store";

    /// <summary>Sets the headers. This is a callback for <c>HttpResponse.OnStarting</c>.</summary>
    /// <param name="state">The <see cref="HttpContext"/>.</param>
    public static Task SetAsync(object state)
    {
        var context = (HttpContext)state;
        var headers = context.Response.Headers;
        headers[CorrelationId.HeaderName] = context.TraceIdentifier;
        if (headers.CacheControl.Count == 0)
        {
            // Set no-store only if the response has no Cache-Control header yet. Static files set their own.
            headers.CacheControl = NoStore;
        }

        return Task.CompletedTask;
    }
}
