using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// The traces that match a filter, from the live snapshots and from history. Each live trace is tested only once, because scanning the
/// whole log twice per second for every open page would dominate the portal's CPU use. A trace stays in the list after the log has evicted
/// it, so that heavy traffic does not push rare matches, such as failures, off the page.
/// </summary>
/// <param name="capacity">The maximum number of live traces, and also of traces from history. Each row counts as one more.</param>
public sealed class FilteredTraceList(TraceFilter filter, int capacity = TraceLog.CapacityDefault)
{
    private List<RequestTrace> _live = [];
    private List<RequestTrace> _fromHistory = [];

    /// <summary>The filter that the traces in this list match.</summary>
    public TraceFilter Filter => filter;

    /// <summary>The ID of the latest live trace that was tested; 0 if there is none.</summary>
    public long LastId { get; private set; }

    /// <summary>Whether history may contain matching traces that this list lacks.</summary>
    public bool MayLackTraces { get; private set; } = true;

    /// <summary>Whether the list cannot take more traces from history.</summary>
    public bool IsFull => _fromHistory.Sum(static trace => trace.Weight) >= capacity;

    /// <summary>Returns the traces with a higher ID than <paramref name="lastId"/> from a list in ascending order of IDs.</summary>
    public static List<RequestTrace> AddedSince(IReadOnlyList<RequestTrace> log, long lastId)
    {
        var first = log.Count;
        while (first > 0 && log[first - 1].Id > lastId)
        {
            first--;
        }

        return [.. log.Skip(first)];
    }

    /// <summary>Merges two lists of traces that are ordered newest first. At equal times, those of the second list come first.</summary>
    public static List<RequestTrace> Merge(IReadOnlyList<RequestTrace> traces, IReadOnlyList<RequestTrace> added)
    {
        var merged = new List<RequestTrace>(traces.Count + added.Count);
        var index = 0;
        foreach (var trace in traces)
        {
            for (; index < added.Count && added[index].At >= trace.At; index++)
            {
                merged.Add(added[index]);
            }

            merged.Add(trace);
        }

        merged.AddRange(added.Skip(index));
        return merged;
    }

    /// <summary>Returns the traces, newest first. Later updates do not change the result.</summary>
    public IReadOnlyList<RequestTrace> Read() => _fromHistory.Count == 0 ? _live : Merge(_fromHistory, _live);

    /// <summary>Counts the live traces that first arrived after the trace with the given ID.</summary>
    public int CountNewerThan(long id) => _live.Count(trace => trace.FirstAssignedId > id);

    /// <summary>Adds the matching traces that have arrived since the previous call.</summary>
    /// <param name="log">The traces of the latest snapshot.</param>
    public void Update(IReadOnlyList<RequestTrace> log)
    {
        var arrived = AddedSince(log, LastId);
        if (arrived.Count == 0)
        {
            return;
        }

        // If every trace of the log is new, others may have been evicted unseen, as happens while the browser tab is hidden.
        MayLackTraces |= arrived.Count == log.Count && arrived[0].FirstAssignedId > LastId + 1;
        LastId = arrived[^1].Id;

        // A trace that merges several reports replaces the traces that contained any of them.
        var replaced = arrived.Where(static trace => trace.NodeReports.Length > 1).SelectMany(static trace => trace.NodeReports)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        var kept = replaced.Count == 0 ? _live : _live.FindAll(trace => !replaced.Contains(trace.NodeReports[0]));
        List<RequestTrace> matches = [.. arrived.Where(filter.Accepts).OrderBy(static trace => trace.At).Reverse()];
        _live = Merge(kept, matches);
        RemoveStoredCopiesOf(matches);
        var weight = _live.Sum(static trace => trace.Weight);
        while (weight > capacity)
        {
            weight -= _live[^1].Weight;
            _live.RemoveAt(_live.Count - 1);
            MayLackTraces = true;
        }
    }

    /// <summary>Returns a test for the matching traces that this list lacks and that no later update will add. It is thread-safe.</summary>
    public Func<RequestTrace, bool> CreateTestForMissingTraces()
    {
        var known = _live.Concat(_fromHistory).Select(static trace => trace.Identity).ToHashSet();
        var lastId = LastId;
        return trace => trace.Id <= lastId && filter.Accepts(trace) && !known.Contains(trace.Identity);
    }

    /// <summary>Adds traces that were read from history.</summary>
    /// <param name="traces">The traces, in any order.</param>
    /// <param name="isComplete">Whether history has no further matching traces.</param>
    /// <returns>The traces that were not in the list yet, newest first.</returns>
    public IReadOnlyList<RequestTrace> AddFromHistory(IEnumerable<RequestTrace> traces, bool isComplete)
    {
        var added = traces.Where(CreateTestForMissingTraces()).DistinctBy(static trace => trace.Identity)
            .OrderByDescending(static trace => trace.At)
            .ToList();
        _fromHistory = Merge(_fromHistory, added);
        MayLackTraces = !isComplete;
        return added;
    }

    // History can deliver a trace before the log does, for example while a restarted portal reads the nodes' buffers again.
    private void RemoveStoredCopiesOf(List<RequestTrace> liveTraces)
    {
        if (_fromHistory.Count > 0)
        {
            var identities = liveTraces.Select(static trace => trace.Identity).ToHashSet();
            _fromHistory.RemoveAll(stored => identities.Contains(stored.Identity));
        }
    }
}
