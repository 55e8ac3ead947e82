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

    /// <summary>Finds the referenced trace; returns null if it is not in the log. A bare trace ID selects its oldest request.</summary>
    internal static RequestTrace? Find(TraceLog log, string reference)
    {
        if (reference.Split('.', 2) is not [var traceId, var rest])
        {
            return log.Find(reference) is [var first, ..] ? first : null;
        }

        // Match either node's report of a forwarded request, because the URL may have been created when only one of them had arrived.
        bool Matches(RequestTrace trace) =>
            trace.NodeReports.Any(part => rest == string.Create(CultureInfo.InvariantCulture, $"{part.NodeId}.{part.Request.Sequence}"));
        var candidates = traceId == NoTraceId ? log.Read(static trace => trace.TraceId is null) : log.Find(traceId);
        return candidates.FirstOrDefault(Matches);
    }
}
