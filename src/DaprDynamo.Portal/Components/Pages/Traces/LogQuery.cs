using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>A Seq query that finds a request's log entries by trace ID or correlation ID.</summary>
public sealed record LogQuery
{
    private const int TraceIdLength = 32;

    private LogQuery(string id, string? traceId)
    {
        Id = id;
        TraceId = traceId;
    }

    /// <summary>The trace ID if the input contains one, and otherwise the trimmed input.</summary>
    public string Id { get; }

    /// <summary>
    /// The W3C trace ID; null if the searched text is not a trace ID, in which case it is treated as a client's correlation ID.
    /// </summary>
    public string? TraceId { get; }

    /// <summary>The filter to paste into Seq.</summary>
    public string Filter => TraceId is { } traceId
        ? $"@TraceId = '{traceId}' or CorrelationId = '{EscapeQuotes(Id)}'"
        : $"CorrelationId = '{EscapeQuotes(Id)}'";

    /// <summary>Returns the URL that runs the filter in Seq.</summary>
    /// <param name="seqUrl">The base URL of Seq's web interface.</param>
    public string CreateSeqLink(string seqUrl)
    {
        return $"{seqUrl.TrimEnd('/')}/#/events?filter={Uri.EscapeDataString(Filter)}";
    }

    /// <summary>Parses a trace ID, a <c>traceparent</c> header or a correlation ID; returns null for blank input.</summary>
    public static LogQuery? Of(string? text)
    {
        var id = text?.Trim() ?? "";
        if (id.Length == 0)
        {
            return null;
        }

        // A traceparent header has four fields: version, trace ID, span ID and flags.
        var candidate = id.Split('-') is [{ Length: 2 }, { Length: TraceIdLength } inner, { Length: 16 }, { Length: 2 }] ? inner : id;
        var traceId = candidate.ToLowerInvariant();
        var isTraceId = traceId.Length == TraceIdLength && traceId.All(char.IsAsciiHexDigitLower) && traceId.Any(digit => digit != '0');
        return new LogQuery(isTraceId ? traceId : id, isTraceId ? traceId : null);
    }

    /// <summary>
    /// Whether any node wrote a log entry for the request. If a node's report does not say, this assumes the default logging: only the node
    /// that received the request logs it, and only if it failed for a reason other than overload.
    /// </summary>
    internal static bool HasLogs(RequestTrace trace) => trace.NodeReports.Any(static part =>
        part.Request.IsLogged ?? part.Request is { IsFailure: true, IsForwarded: false, Status: not RequestStatus.Overloaded });

    private static string EscapeQuotes(string id) => id.Replace("'", "''", StringComparison.Ordinal);
}
