using DaprDynamo.ServiceDefaults.Watches;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.ServiceDefaults.Requests;

/// <summary>
/// Reports every request to the key API to the registered <see cref="IKeyRequestObserver"/> services. It runs outside the guards and the
/// exception handler, so that it sees the status that the client gets.
/// </summary>
internal sealed class KeyRequestMiddleware(RequestDelegate next, IKeyRequestObserver[] observers, TimeProvider time)
{
    internal Task InvokeAsync(HttpContext context) =>
        KeyOperationNames.Of(context.Request) is { } operation ? ObserveAsync(context, operation) : next(context);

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

    private async Task ObserveAsync(HttpContext context, string operation)
    {
        var startedAt = time.GetTimestamp();
        var hasThrown = true;
        try
        {
            await next(context);
            hasThrown = false;
        }
        finally
        {
            var request = new CompletedKeyRequest(context, operation, StatusOf(context, hasThrown), time.GetElapsedTime(startedAt));
            foreach (var observer in observers)
            {
                observer.OnCompleted(in request);
            }
        }
    }
}
