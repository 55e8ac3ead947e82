using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// An incrementally updated list of the traces that match a filter. Each trace is tested only once, because scanning the whole log twice
/// per second for every open page would dominate the portal's CPU use.
/// </summary>
public sealed class FilteredTraceList(TraceLog log, TraceFilter filter)
{
    private List<RequestTrace> _tracesNewestFirst = [];
    private long _lastTraceId;

    /// <summary>The filter that the traces in this list match.</summary>
    public TraceFilter Filter => filter;

    /// <summary>Updates and returns the matching traces, newest first.</summary>
    public IReadOnlyList<RequestTrace> Read()
    {
        var (newTraces, lastId, _) = log.ReadSince(_lastTraceId, int.MaxValue);
        _lastTraceId = lastId;

        // 1. Drop the traces that the log has evicted, or has replaced because a second node reported the same forwarded request.
        var completed =
            newTraces.Where(static trace => trace.FirstAssignedId != trace.Id).Select(static trace => trace.FirstAssignedId).ToHashSet();
        var oldestId = log.OldestId;
        var kept = _tracesNewestFirst.Where(trace => trace.Id >= oldestId && !completed.Contains(trace.FirstAssignedId));

        // 2. Merge the new traces in by start time. They usually go to the front.
        var added = newTraces.Where(filter.Accepts).OrderBy(static trace => trace.At).Reverse().ToList();
        var next = new List<RequestTrace>(_tracesNewestFirst.Count + added.Count);
        var index = 0;
        foreach (var trace in kept)
        {
            for (; index < added.Count && added[index].At >= trace.At; index++)
            {
                next.Add(added[index]);
            }

            next.Add(trace);
        }

        next.AddRange(added.Skip(index));
        _tracesNewestFirst = next;
        return next;
    }
}
