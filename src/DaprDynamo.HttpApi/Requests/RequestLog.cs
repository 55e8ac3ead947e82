using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Health;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Serilog.Events;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>Logs one event per request. It contains the route pattern instead of the path, because the path contains the key.</summary>
internal sealed class RequestLog(Serilog.ILogger hostLogger)
{
    private const string Template = "{RequestMethod} {Route} responded {StatusCode} in {Elapsed:0.0} ms";

    private readonly Serilog.ILogger _logger = hostLogger.ForContext<RequestLog>();

    /// <summary>Logs a request that has ended.</summary>
    /// <param name="duration">How long it took.</param>
    /// <param name="failure">The exception that left the request pipeline; null for none.</param>
    internal void Write(HttpContext context, TimeSpan duration, Exception? failure)
    {
        var level = LevelOf(context, failure);
        if (!_logger.IsEnabled(level))
        {
            return;
        }

        var status = failure is null ? context.Response.StatusCode : StatusCodes.Status500InternalServerError;
        object[] values = [context.Request.Method, RouteOf(context), status, duration.TotalMilliseconds];
        if (context.Features.Get<NamedClient>() is { } client)
        {
            _logger.Write(level, failure, Template + " to {Client}", [.. values, client.Name]);
        }
        else
        {
            _logger.Write(level, failure, Template, values);
        }
    }

    private static LogEventLevel LevelOf(HttpContext context, Exception? failure) => context.Response.StatusCode switch
    {
        _ when context.Request.Path.StartsWithSegments(HealthExtensions.Root, StringComparison.Ordinal) => LogEventLevel.Verbose,

        // Log overload rejections only at Debug. The overload itself is logged once elsewhere, and an event for each rejection would add to
        // the load.
        StatusCodes.Status503ServiceUnavailable when context.Response.Headers.RetryAfter.Count > 0 => LogEventLevel.Debug,
        >= StatusCodes.Status500InternalServerError => LogEventLevel.Warning,
        _ when failure is not null => LogEventLevel.Warning,

        // Log 412 only at Debug, because clients that compete for a lock get it routinely.
        StatusCodes.Status412PreconditionFailed => LogEventLevel.Debug,

        // Log a missing key only at Debug, because it is an ordinary result. A 404 for an unknown route counts as a client error.
        StatusCodes.Status404NotFound when context.GetEndpoint() is not null => LogEventLevel.Debug,
        >= StatusCodes.Status400BadRequest when context.GetEndpoint()?.Metadata.GetMetadata<SuppressRejectionLogMetadata>() is null =>
            LogEventLevel.Information,
        _ => LogEventLevel.Debug,
    };

    // Returns the request's route pattern. After an exception, it comes from the exception handler's feature, because that handler clears
    // the request's endpoint.
    private static string RouteOf(HttpContext context)
    {
        var endpoint = context.Features.Get<IExceptionHandlerFeature>()?.Endpoint ?? context.GetEndpoint();
        return (endpoint as RouteEndpoint)?.RoutePattern.RawText ?? "(no route)";
    }
}
