using System.Diagnostics;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Serilog.Context;

namespace DaprDynamo.ServiceDefaults;

/// <summary>The ID that links the log events of one request across processes.</summary>
public static class CorrelationId
{
    /// <summary>The request and response header that carries the ID.</summary>
    public const string HeaderName = "X-Correlation-Id";

    private const int MaxLength = 128;

    /// <summary>
    /// Sets <see cref="HttpContext.TraceIdentifier"/> to the client's <c>X-Correlation-Id</c> if that is 1 to 128 visible ASCII characters,
    /// and otherwise to the trace ID. The response, the span and the request's log events carry the ID.
    /// </summary>
    /// <returns>The log property, to dispose of when the request ends; null for the trace ID, which every log event already has.</returns>
    public static IDisposable? Assign(HttpContext context, ServiceIdentity identity)
    {
        var sent = ReadIfValid(context.Request.Headers[HeaderName]);
        context.TraceIdentifier = sent ?? (Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom()).ToHexString();
        if (ObservedSpan.Current is { } span)
        {
            // Tag the span with the node's ID, because several nodes may run in one process.
            span.SetTag("service.instance.id", identity.InstanceId).SetTag("correlation.id", context.TraceIdentifier);
        }

        return sent is null ? null : LogContext.PushProperty("CorrelationId", sent);
    }

    /// <summary>Returns the header's value if it is safe to write to logs and to a response header; otherwise null.</summary>
    private static string? ReadIfValid(StringValues header) =>
        header is [{ Length: > 0 and <= MaxLength } value] && !value.AsSpan().ContainsAnyExceptInRange('!', '~') ? value : null;
}
