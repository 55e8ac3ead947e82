using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi;

/// <summary>
/// Gives each request its correlation ID, times it, and reports it when it ends: to the log and, if it is for the key API, to the
/// registered <see cref="IKeyRequestObserver"/> services. It runs outside the guards and the exception handler, so that it sees the status
/// that the client gets.
/// </summary>
internal sealed class RequestMiddleware(
    RequestDelegate next, ServiceIdentity identity, RequestLog log, IKeyRequestObserver[] observers, TimeProvider time)
{
    internal async Task InvokeAsync(HttpContext context)
    {
        // Support HEAD on every GET endpoint (RFC 9110, section 9.3.2). Kestrel remembers the original method and omits the body.
        if (HttpMethods.IsHead(context.Request.Method))
        {
            context.Request.Method = HttpMethods.Get;
        }

        using var logProperty = CorrelationId.Assign(context, identity);

        // Set the headers only when the response starts, because an exception handler clears any that were set earlier.
        context.Response.OnStarting(StandardResponseHeaders.SetAsync, context);

        // Classify the request first, because later middleware rewrites the path.
        var operation = RequestDescription.Of(context.Request).Operation;
        var startedAt = time.GetTimestamp();
        Exception? failure = null;
        try
        {
            await next(context);
        }
        catch (Exception thrown)
        {
            failure = thrown;
            throw;
        }
        finally
        {
            var duration = time.GetElapsedTime(startedAt);
            if (operation is not null)
            {
                NotifyObservers(new CompletedKeyRequest(context, operation, StatusOf(context, hasThrown: failure is not null), duration));
            }

            log.Write(context, duration, failure);
        }
    }

    private static int StatusOf(HttpContext context, bool hasThrown)
    {
        if (context.Response.HasStarted)
        {
            return EventStream.StatusOf(context);
        }

        if (context.RequestAborted.IsCancellationRequested)
        {
            return StatusCodes.Status499ClientClosedRequest;
        }

        return hasThrown ? StatusCodes.Status500InternalServerError : context.Response.StatusCode;
    }

    private void NotifyObservers(in CompletedKeyRequest request)
    {
        foreach (var observer in observers)
        {
            observer.OnCompleted(in request);
        }
    }
}
