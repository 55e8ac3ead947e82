using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A bounded log of recent request traces from all nodes. It evicts in arrival order, so clock skew between nodes does not affect
/// retention. The two reports of a forwarded request are merged into one trace. Thread-safe.
/// </summary>
/// <param name="capacity">The maximum number of retained traces.</param>
public sealed class TraceLog(int capacity = TraceLog.CapacityDefault) : IChangeSource
{
    /// <summary>The default number of retained traces.</summary>
    public const int CapacityDefault = 6000;

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();

    // The retained traces, in ascending order of their Id.
    private readonly List<RequestTrace> _traces = new(capacity + 1);
    private readonly Dictionary<string, List<RequestTrace>> _byTraceId = new(StringComparer.Ordinal);
    private long _lastId;
    private long _lastEvictedId;
    private long _version;

    /// <summary>A counter that increases whenever a trace is added, or receives a second node's report.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <summary>The ID of the trace that was last added, or last received a second node's report; 0 if there is none.</summary>
    public long LastId
    {
        get
        {
            lock (_lock)
            {
                return _lastId;
            }
        }
    }

    /// <summary>The ID of the oldest retained trace; 0 if the log is empty.</summary>
    public long OldestId
    {
        get
        {
            lock (_lock)
            {
                return _traces is [var first, ..] ? first.Id : 0;
            }
        }
    }

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Adds the requests that a node reported.</summary>
    public void Add(string nodeId, IEnumerable<RequestEvent> requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        lock (_lock)
        {
            foreach (var request in requests)
            {
                Add(new TracePart(nodeId, request));
            }
        }

        _subscribers.Notify();
    }

    /// <summary>Returns the traces that match a filter, ordered by start time, newest first.</summary>
    /// <param name="accepts">The filter.</param>
    /// <param name="limit">The maximum number of traces.</param>
    public IReadOnlyList<RequestTrace> Read(Func<RequestTrace, bool> accepts, int limit = int.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(accepts);
        return [.. ((IEnumerable<RequestTrace>)Snapshot()).Reverse().Where(accepts).OrderByDescending(static trace => trace.At)
            .Take(limit)];
    }

    /// <summary>Reads the traces that were added, or received a second node's report, since the caller's previous read.</summary>
    /// <param name="lastId">The ID that the previous call returned; 0 for the first call.</param>
    /// <param name="limit">The maximum number of traces. The newest are returned.</param>
    /// <returns>
    /// The traces, the ID to pass to the next call, and the number of updates that the caller missed because of the limit or because they
    /// were evicted.
    /// </returns>
    public (IReadOnlyList<RequestTrace> Traces, long LastId, int Missed) ReadSince(long lastId, int limit)
    {
        lock (_lock)
        {
            // Find the first unread trace. Search from the end, because a caller that polls often has already read most traces.
            var from = _traces.FindLastIndex(trace => trace.Id <= lastId) + 1;
            var skipped = Math.Max(0, _traces.Count - from - limit);
            var evicted = Math.Max(0, _lastEvictedId - lastId);
            var missed = int.CreateSaturating(skipped + evicted);
            return (_traces.Slice(from + skipped, _traces.Count - from - skipped), _lastId, missed);
        }
    }

    /// <summary>Returns the retained traces that have the given W3C trace ID, oldest first.</summary>
    public IReadOnlyList<RequestTrace> Find(string traceId)
    {
        lock (_lock)
        {
            return _byTraceId.TryGetValue(traceId, out var found) ? [.. found.OrderBy(trace => trace.At)] : [];
        }
    }

    /// <summary>Returns a copy of the retained traces, in arrival order.</summary>
    internal RequestTrace[] Snapshot()
    {
        lock (_lock)
        {
            return [.. _traces];
        }
    }

    private void Add(TracePart part)
    {
        _version++;
        if (part.Request.TraceId is { } traceId && _byTraceId.TryGetValue(traceId, out var related)
            && related.FindIndex(trace => trace.IsMissingOtherNodeReport(part)) is >= 0 and var partialIndex)
        {
            _lastId++;
            var completed = related[partialIndex].WithOtherNodeReport(
                part) with { Id = _lastId, FirstAssignedId = related[partialIndex].FirstAssignedId };
            // Remove the trace that holds only the other node's report of this forwarded request, because the merged trace replaces it.
            // Search from the end, because that report usually arrived just before.
            Remove(_traces.FindLastIndex(retained => retained.Id == related[partialIndex].Id));
            Append(completed);
            return;
        }

        _lastId++;
        Append(new RequestTrace { Id = _lastId, NodeReports = [part] });
        if (_traces.Count > capacity)
        {
            _lastEvictedId = _traces[0].Id;
            Remove(0);
        }
    }

    private void Append(RequestTrace trace)
    {
        _traces.Add(trace);
        if (trace.TraceId is { } traceId)
        {
            if (!_byTraceId.TryGetValue(traceId, out var related))
            {
                related = [];
                _byTraceId[traceId] = related;
            }

            related.Add(trace);
        }
    }

    private void Remove(int index)
    {
        var trace = _traces[index];
        _traces.RemoveAt(index);
        if (trace.TraceId is not { } traceId || !_byTraceId.TryGetValue(traceId, out var related))
        {
            return;
        }

        related.Remove(trace);
        if (related.Count == 0)
        {
            _byTraceId.Remove(traceId);
        }
    }
}
