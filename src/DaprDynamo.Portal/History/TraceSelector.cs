using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>A trace that is to be stored, with its <see cref="NewEntry.Rank"/>.</summary>
internal sealed record SelectedTrace(RequestTrace Trace, int Rank);

/// <summary>
/// Decides which traces are stored, and queues them: every failed or rejected request, and from each sampling interval the slowest requests
/// and a sample of the others. Intervals follow the portal's clock, so a node's wrong clock cannot open more of them. Not thread-safe.
/// </summary>
internal sealed class TraceSelector
{
    /// <summary>The queue length above which a trace is dropped, unless it is among the first of its minute or interval.</summary>
    internal const int MaxQueuedTraces = 10_000;

    /// <summary>Like <see cref="MaxQueuedTraces"/>, but for the sum of the traces' <see cref="RequestTrace.Weight"/>.</summary>
    internal const int MaxQueuedWeight = 100_000;

    private const int MaxRankOfReserve = 2 * HistoryRetention.TracesPerInterval;
    private const int ReserveForLowRanks = 2000;
    private const int ReserveWeightForLowRanks = 20_000;
    private const int MaxCandidates = 200;

    private readonly MinuteRanker<(int Status, string? Operation)> _errorRanker = new();

    // The dictionaries are keyed by the trace's first ID, which stays the same when another node's report completes the trace.
    private readonly Dictionary<long, RequestTrace> _candidates = [];
    private Dictionary<long, SelectedTrace> _queue = [];
    private Dictionary<long, int> _ranksOfThisInterval = [];
    private Dictionary<long, int> _ranksOfLastInterval = [];
    private long _interval;
    private int _queuedWeight;
    private int _droppedTraces;

    /// <summary>Considers a new trace, or a trace that has received another report.</summary>
    internal void Offer(RequestTrace trace, DateTimeOffset now)
    {
        AdvanceTo(now);
        var id = trace.FirstAssignedId;
        if (_ranksOfThisInterval.TryGetValue(id, out var rank) || _ranksOfLastInterval.TryGetValue(id, out rank))
        {
            // An incomplete version of this trace was selected, so the complete one must replace it.
            Enqueue(trace, rank);
        }
        else if (trace.IsError)
        {
            _candidates.Remove(id);
            Enqueue(trace, _errorRanker.NextRank((trace.Request.HttpStatus ?? 0, trace.IsFailure ? trace.Operation : null), now));
        }
        else if (!trace.IsPartial)
        {
            AddCandidate(trace);
        }
    }

    /// <summary>Empties the queue.</summary>
    /// <param name="isFinal">Whether to end the current interval early, because the portal is stopping.</param>
    /// <returns>The queued traces, and the number of traces since the previous call for which the queue had no space.</returns>
    internal (IReadOnlyCollection<SelectedTrace> Traces, int Dropped) Take(DateTimeOffset now, bool isFinal)
    {
        AdvanceTo(now);
        if (isFinal)
        {
            EndInterval();
        }

        var taken = (_queue.Values, _droppedTraces);
        _queue = [];
        _queuedWeight = 0;
        _droppedTraces = 0;
        return taken;
    }

    // Scatters consecutive IDs evenly (Fibonacci hashing). The traces with the lowest results are a sample that favors no node or time.
    private static ulong SamplingOrderOf(RequestTrace trace) => unchecked((ulong)trace.FirstAssignedId * 0x9E3779B97F4A7C15);

    private void AdvanceTo(DateTimeOffset now)
    {
        var interval = now.UtcTicks / HistoryRetention.SamplingInterval.Ticks;
        if (interval != _interval)
        {
            _interval = interval;
            EndInterval();
        }
    }

    private void EndInterval()
    {
        ChooseCandidates().ForEach(chosen => Enqueue(chosen.Trace, chosen.Rank));
        _candidates.Clear();
        _ranksOfLastInterval = _ranksOfThisInterval;
        _ranksOfThisInterval = [];
    }

    private void AddCandidate(RequestTrace trace)
    {
        _candidates[trace.FirstAssignedId] = trace;
        if (_candidates.Count >= MaxCandidates)
        {
            var chosen = ChooseCandidates();
            _candidates.Clear();
            chosen.ForEach(candidate => _candidates.Add(candidate.Trace.FirstAssignedId, candidate.Trace));
        }
    }

    /// <summary>Chooses the slowest candidates and a sample. Their ranks alternate, so that thinning keeps equally many of each.</summary>
    private List<SelectedTrace> ChooseCandidates()
    {
        var bySlowness = _candidates.Values.OrderByDescending(trace => trace.LatencyMs ?? 0).ToList();
        var slowest = bySlowness.Take(HistoryRetention.TracesPerInterval);
        var sample = bySlowness.Skip(HistoryRetention.TracesPerInterval).OrderBy(SamplingOrderOf).Take(HistoryRetention.TracesPerInterval);
        return
        [
            .. slowest.Select((trace, index) => new SelectedTrace(trace, 2 * index)),
            .. sample.Select((trace, index) => new SelectedTrace(trace, (2 * index) + 1)),
        ];
    }

    private void Enqueue(RequestTrace trace, int rank)
    {
        var isFull = rank < MaxRankOfReserve
            ? _queue.Count >= MaxQueuedTraces + ReserveForLowRanks || _queuedWeight >= MaxQueuedWeight + ReserveWeightForLowRanks
            : _queue.Count >= MaxQueuedTraces || _queuedWeight >= MaxQueuedWeight;
        var replaced = _queue.GetValueOrDefault(trace.FirstAssignedId);
        if (isFull && replaced is null)
        {
            _droppedTraces++;
            return;
        }

        _queuedWeight += trace.Weight - (replaced?.Trace.Weight ?? 0);
        _queue[trace.FirstAssignedId] = new SelectedTrace(trace, rank);
        _ranksOfThisInterval[trace.FirstAssignedId] = rank;
    }
}
