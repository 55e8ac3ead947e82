using System.Globalization;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// Identifies one request in a URL as <c>traceId.nodeId.sequence</c>. The trace ID alone is ambiguous, because a client may reuse it. The
/// portal's own IDs are unsuitable, because they are reassigned after a restart.
/// </summary>
internal static class TraceReference
{
    private const string NoTraceId = "none";

    internal static string Format(RequestTrace trace)
    {
        var (nodeId, request) = trace.NodeReports[^1];
        return string.Create(CultureInfo.InvariantCulture, $"{trace.TraceId ?? NoTraceId}.{nodeId}.{request.Sequence}");
    }

    /// <summary>Returns the trace ID that a reference contains.</summary>
    internal static string TraceIdOf(string reference) => reference.Split('.', 2)[0];

    /// <summary>Finds the referenced trace; returns null if it is not in the list. A bare trace ID selects its oldest request.</summary>
    internal static RequestTrace? Find(IEnumerable<RequestTrace> traces, string reference)
    {
        var traceId = TraceIdOf(reference);
        var candidates = traces.Where(trace => (trace.TraceId ?? NoTraceId) == traceId);
        if (reference.Split('.', 2) is not [_, var rest])
        {
            return candidates.MinBy(static trace => trace.At);
        }

        // Match any node's report of a forwarded request, because the URL may have been created when only one of them had arrived.
        return candidates.FirstOrDefault(trace =>
            trace.NodeReports.Any(part => rest == string.Create(CultureInfo.InvariantCulture, $"{part.NodeId}.{part.Request.Sequence}")));
    }
}
