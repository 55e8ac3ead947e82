namespace DaprDynamo.Portal.Live;

/// <summary>
/// Marks the errors that nodes report for the portal's requests, but that no client got, because the portal used another node's response or
/// gave up first. Metrics do not count those, so their links must not open them. Not thread-safe.
/// </summary>
internal sealed class FailoverLedger
{
    private const int MaxEntries = 1000;

    // The errors of the requests that still try further nodes. Any of them may yet become the response.
    private readonly Dictionary<string, List<TracePart>> _heldByTraceId = new(StringComparer.Ordinal);

    // The attempts whose responses were not used, and whose reports have not arrived, oldest first.
    private readonly List<(string TraceId, string NodeId)> _unused = [];

    /// <summary>Holds back a request's errors until <see cref="End"/>.</summary>
    internal void Begin(string traceId) => _ = _heldByTraceId.Count < MaxEntries && _heldByTraceId.TryAdd(traceId, []);

    /// <summary>Records the nodes whose responses the portal did not use.</summary>
    /// <returns>The reports that were held back, to be admitted again.</returns>
    internal List<TracePart> End(string traceId, IEnumerable<string> unusedNodeIds)
    {
        _unused.AddRange(unusedNodeIds.Select(nodeId => (traceId, nodeId)));
        _unused.RemoveRange(0, Math.Max(0, _unused.Count - MaxEntries));
        return _heldByTraceId.Remove(traceId, out var held) ? held : [];
    }

    /// <summary>Decides whether a report is <see cref="TracePart.IsUnused"/>.</summary>
    /// <returns>Null if the report is held back.</returns>
    internal TracePart? Admit(TracePart report)
    {
        if (report.Request is not { TraceId: { } traceId, HttpStatus: >= StatusCodes.Status400BadRequest }
            || report.NodeId == RequestTrace.PortalId)
        {
            return report;
        }

        if (_heldByTraceId.GetValueOrDefault(traceId) is { Count: < MaxEntries } held)
        {
            held.Add(report);
            return null;
        }

        return _unused.Remove((traceId, report.NodeId)) ? report with { IsUnused = true } : report;
    }
}
