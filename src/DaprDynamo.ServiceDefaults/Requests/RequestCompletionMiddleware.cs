using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Watches;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.ServiceDefaults.Requests;

/// <summary>
/// Times each request, and reports it when it ends: to the log and, if it is for the key API, to the registered
/// <see cref="IKeyRequestObserver"/> services. It runs outside the guards and the exception handler, so that it sees the status that the
/// client gets.
/// </summary>
internal sealed class RequestCompletionMiddleware(RequestDelegate next, RequestLog log, IKeyRequestObserver[] observers, TimeProvider time)
{
    internal async Task InvokeAsync(HttpContext context)
    {
        // Name the operation first, because later middleware rewrites the path.
        var operation = observers.Length == 0 ? null : KeyOperationNames.Of(context.Request);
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
