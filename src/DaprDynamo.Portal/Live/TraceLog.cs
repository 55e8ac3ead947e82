using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A bounded log of recent request traces from all nodes. It evicts in arrival order, so clock skew between nodes does not affect
/// retention. The reports of a forwarded request are merged into one trace. It can hold keys outside the <see cref="KeyScope"/>, so
/// pages read it only through a snapshot or the history. Thread-safe.
/// </summary>
/// <param name="capacity">The maximum number of retained traces. Each row of a batch counts as one more.</param>
/// <param name="maxMergeCandidates">
/// How many of the latest traces with one trace ID are searched for a request's other reports. A client may reuse an ID without limit.
/// </param>
public sealed class TraceLog(int capacity = TraceLog.CapacityDefault, int maxMergeCandidates = 1024) : IChangeSource
{
    /// <summary>The default number of retained traces.</summary>
    public const int CapacityDefault = 6000;

    // The weight of new traces after which subscribers are notified, even within one call. History reads the traces in its notification,
    // so the backlogs of several nodes cannot evict a failure before history has seen it.
    private const int MaxWeightBetweenNotifications = 250;

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();

    // The retained traces, in ascending order of their Id.
    private readonly List<RequestTrace> _traces = new(capacity + 1);
    private readonly Dictionary<string, List<RequestTrace>> _byTraceId = new(StringComparer.Ordinal);
    private readonly FailoverLedger _failovers = new();
    private volatile TraceSummary _summary = TraceSummary.Empty;
    private RequestTrace[]? _current;
    private int _totalWeight;
    private long _lastId;
    private long _lastEvictedId;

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

    /// <summary>The retained traces, in ascending order of their ID. It is the same instance until a trace is added.</summary>
    public IReadOnlyList<RequestTrace> Current
    {
        get
        {
            lock (_lock)
            {
                _current ??= [.. _traces];
                return _current;
            }
        }
    }

    /// <summary>The operations and callers that have occurred, and the errors that have no trace.</summary>
    public TraceSummary Summary => _summary;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Adds the requests that a node reported.</summary>
    public void Add(string nodeId, IEnumerable<RequestEvent> requests)
    {
        var addedWeight = 0;
        foreach (var request in requests)
        {
            lock (_lock)
            {
                addedWeight += Admit(new TracePart(nodeId, request))?.Weight ?? 0;
            }

            if (addedWeight >= MaxWeightBetweenNotifications)
            {
                addedWeight = 0;
                _subscribers.Notify();
            }
        }

        _subscribers.Notify();
    }

    /// <summary>Records error responses that a node or the portal has left untraced.</summary>
    /// <param name="count">The number of responses since the previous report.</param>
    public void AddUntracedErrors(long count, DateTimeOffset now)
    {
        lock (_lock)
        {
            _summary = _summary with { UntracedErrorCount = _summary.UntracedErrorCount + count, UntracedErrorsNoticedAt = now };
        }

        _subscribers.Notify();
    }

    /// <summary>Returns the traces that match a filter, ordered by start time, newest first.</summary>
    /// <param name="accepts">The filter.</param>
    /// <param name="limit">The maximum number of traces.</param>
    public IReadOnlyList<RequestTrace> Read(Func<RequestTrace, bool> accepts, int limit = int.MaxValue)
    {
        return [.. Current.Reverse().Where(accepts).OrderByDescending(static trace => trace.At)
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

    /// <inheritdoc cref="FailoverLedger.Begin"/>
    internal void BeginFailover(string traceId)
    {
        lock (_lock)
        {
            _failovers.Begin(traceId);
        }
    }

    /// <inheritdoc cref="FailoverLedger.End" path="/summary"/>
    internal void EndFailover(string traceId, IEnumerable<string> unusedNodeIds)
    {
        List<TracePart> held;
        lock (_lock)
        {
            held = _failovers.End(traceId, unusedNodeIds);
            held.ForEach(report => Admit(report));
        }

        if (held.Count > 0)
        {
            _subscribers.Notify();
        }
    }

    /// <summary>Adds the operations and callers of traces that only the history has.</summary>
    internal void AddToSummary(TraceSummary stored)
    {
        lock (_lock)
        {
            _summary = _summary.IncludingOlder(stored.Operations.Reverse(), stored.Callers.Reverse());
        }

        _subscribers.Notify();
    }

    /// <summary>Frees the retained traces. Their IDs are not reused, and they do not count as missed.</summary>
    internal void Clear()
    {
        lock (_lock)
        {
            _traces.Clear();
            _byTraceId.Clear();
            _totalWeight = 0;
            _current = null;
        }

        _subscribers.Notify();
    }

    /// <summary>Returns a request's trace with a coordinator's report added.</summary>
    private static RequestTrace Merge(RequestTrace request, RequestTrace coordination) => new()
    {
        Id = Math.Max(request.Id, coordination.Id),
        FirstAssignedId = Math.Min(request.FirstAssignedId, coordination.Id),
        NodeReports = request.NodeReports.Add(coordination.NodeReports[0]),
    };

    private RequestTrace? Admit(TracePart report) => _failovers.Admit(report) is { } admitted ? Add(admitted) : null;

    /// <summary>Adds a report, and returns the trace that contains it.</summary>
    private RequestTrace Add(TracePart part)
    {
        _lastId++;
        _current = null;
        var trace = new RequestTrace { Id = _lastId, NodeReports = [part] };
        var related = trace.TraceId is { } traceId ? _byTraceId.GetValueOrDefault(traceId) : null;
        if (related is not null)
        {
            List<RequestTrace> candidates = [.. related.TakeLast(maxMergeCandidates)];
            trace = trace.IsPartial ? MergeIntoRequest(trace, candidates) : MergeCoordinatorReports(trace, candidates);
        }

        Append(trace);
        _summary = _summary.Including(trace);
        while (_totalWeight > capacity && _traces.Count > 1)
        {
            _lastEvictedId = _traces[0].Id;
            Remove(0);
        }

        return trace;
    }

    /// <summary>Replaces the trace that lacks a coordinator's report with one that has it.</summary>
    /// <returns>The merged trace, or the coordinator's own if the receiving node's report has not arrived.</returns>
    private RequestTrace MergeIntoRequest(RequestTrace coordination, List<RequestTrace> candidates)
    {
        var report = coordination.NodeReports[0];
        if (candidates.Find(candidate => candidate.IsMissingReport(report)) is not { } request)
        {
            return coordination;
        }

        Remove(request);
        return Merge(request, coordination);
    }

    /// <summary>Moves the coordinators' reports that arrived before the receiving node's report into its trace.</summary>
    private RequestTrace MergeCoordinatorReports(RequestTrace request, List<RequestTrace> candidates)
    {
        foreach (var coordination in candidates.Where(static candidate => candidate.IsPartial))
        {
            var report = coordination.NodeReports[0];
            if (request.IsMissingReport(report))
            {
                Remove(coordination);
                request = Merge(request, coordination);
            }
        }

        return request;
    }

    private void Append(RequestTrace trace)
    {
        _traces.Add(trace);
        _totalWeight += trace.Weight;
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

    // Search from the end, because the reports of one request usually arrive close together.
    private void Remove(RequestTrace trace) => Remove(_traces.FindLastIndex(retained => retained.Id == trace.Id));

    private void Remove(int index)
    {
        var trace = _traces[index];
        _traces.RemoveAt(index);
        _totalWeight -= trace.Weight;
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
