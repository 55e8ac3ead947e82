using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A 15-minute time series of node activity, computed from the differences between cumulative statistics. Activity during a gap in a node's
/// samples cannot be assigned to a step, so it appears only in the totals since the node started. Thread-safe.
/// </summary>
/// <param name="time">The clock of the sample times. If it jumps, the stored samples shift with it. Null disables jump detection.</param>
public sealed class ActivityLog(TimeProvider? time = null) : IChangeSource
{
    /// <summary>The number of time steps (five-second intervals of activity) that are retained per node.</summary>
    public const int MaxRetainedTimeSteps = 180;

    /// <summary>The duration of one step of the time series.</summary>
    public static readonly TimeSpan StepDuration = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a node may go without a statistics sample before it counts as unresponsive. Activity during a longer gap is not charted.
    /// </summary>
    internal static readonly TimeSpan UnresponsiveAfter = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Window = StepDuration * MaxRetainedTimeSteps;

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private readonly SortedDictionary<string, NodeHistory> _nodes = new(StringComparer.Ordinal);
    private readonly DownsampledActivityHistory _downsampledHistory = new();
    private readonly ClockJumpDetector? _clockJumpDetector = time is null ? null : new(time);
    private long _version;
    private ActivityWindow? _current;

    /// <summary>A counter that increases when there is new activity, a gauge changes, or a new step of the time series begins.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>The activity of all nodes in the last 15 minutes. It stays the same instance until something changes.</summary>
    public ActivityWindow Current
    {
        get
        {
            lock (_lock)
            {
                return _current ??= _nodes.Count == 0 ? new([], []) : Read(nodeId: null, _nodes.Values.Max(node => node.LatestSample!.At));
            }
        }
    }

    /// <summary>The most used keys, prefixes and callers of the whole cluster.</summary>
    public HotItems Hot { get; } = HotItems.None;

    /// <summary>Records a sample of a node's statistics.</summary>
    /// <param name="nodeId">The node's ID.</param>
    /// <param name="stats">The cumulative statistics since the node started.</param>
    /// <param name="at">When the statistics were received.</param>
    public void Add(string nodeId, StatsResponse stats, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(stats);
        var sample = new Sample(at, stats.UptimeSeconds, ActivityCounters.Of(stats), ActivityGauges.Of(stats));
        lock (_lock)
        {
            AdjustForClockJump();
            if (!_nodes.TryGetValue(nodeId, out var history))
            {
                history = new NodeHistory(nodeId, _downsampledHistory);
                _nodes[nodeId] = history;
            }

            var hasChanged = history.Add(sample);
            if (hasChanged)
            {
                _version++;
                _current = null;
            }

            foreach (var expiredNodeId in _nodes.Where(node => at - node.Value.LatestSample!.At > Window).Select(node => node.Key).ToList())
            {
                _nodes.Remove(expiredNodeId);
            }
        }

        _subscribers.Notify();
    }

    /// <summary>Returns the time series of the last 15 minutes.</summary>
    /// <param name="nodeId">The node's ID; null for the whole cluster.</param>
    /// <param name="now">The current time.</param>
    public ActivityWindow Read(string? nodeId, DateTimeOffset now)
    {
        var first = StepIndexOf(now) - MaxRetainedTimeSteps + 1;
        var byStep = new List<NodeStep>[MaxRetainedTimeSteps];
        List<NodeActivity> nodes;
        lock (_lock)
        {
            AdjustForClockJump();
            nodes = GetLatestSamples(nodeId, now);
            foreach (var history in _nodes.Values.Where(history => nodeId is null || history.NodeId == nodeId))
            {
                foreach (var (index, step) in history.Steps)
                {
                    var position = index - first;
                    if (position is >= 0 and < MaxRetainedTimeSteps)
                    {
                        (byStep[position] ??= []).Add(step);
                    }
                }
            }
        }

        return new ActivityWindow(
            [.. byStep.Select(
                (existing, position) => new ActivityStep(StartOf(first + position), existing ?? (IReadOnlyList<NodeStep>)[]))],
            nodes);
    }

    /// <summary>Returns the time series since the first sample. The longer the history, the longer its steps.</summary>
    /// <param name="nodeId">The node's ID; null for the whole cluster.</param>
    /// <param name="now">The current time.</param>
    public ActivityWindow ReadAll(string? nodeId, DateTimeOffset now)
    {
        lock (_lock)
        {
            AdjustForClockJump();
            return new ActivityWindow(_downsampledHistory.Read(nodeId, now), GetLatestSamples(nodeId, now));
        }
    }

    private void AdjustForClockJump()
    {
        var change = _clockJumpDetector?.DetectJump() ?? TimeSpan.Zero;
        if (change != TimeSpan.Zero)
        {
            _downsampledHistory.ShiftTimestamps(change);
            foreach (var history in _nodes.Values)
            {
                history.ShiftTimestamps(change);
            }
        }
    }

    private List<NodeActivity> GetLatestSamples(string? nodeId, DateTimeOffset now) =>
    [
        .. from history in _nodes.Values
           where nodeId is null || history.NodeId == nodeId
           let latest = history.LatestSample!
           select new NodeActivity(
               history.NodeId, latest.SinceStart, latest.Gauges, latest.UptimeSeconds, latest.At, now - latest.At > UnresponsiveAfter),
    ];

    private static long StepIndexOf(DateTimeOffset at) => at.UtcTicks / StepDuration.Ticks;

    private static DateTimeOffset StartOf(long step) => new(step * StepDuration.Ticks, TimeSpan.Zero);

    private sealed record Sample(DateTimeOffset At, double UptimeSeconds, ActivityCounters SinceStart, ActivityGauges Gauges);

    /// <summary>One node's time series. Guarded by the log's lock.</summary>
    private sealed class NodeHistory(string nodeId, DownsampledActivityHistory past)
    {
        internal string NodeId => nodeId;

        internal Sample? LatestSample { get; private set; }

        internal LinkedList<(long Index, NodeStep Step)> Steps { get; private set; } = [];

        internal void ShiftTimestamps(TimeSpan change)
        {
            var steps = (long)Math.Round(change / StepDuration);
            LatestSample = LatestSample! with { At = LatestSample.At + change };
            Steps = new(Steps.Select(existing => (existing.Index + steps, existing.Step)));
        }

        /// <summary>Adds a sample of the node's statistics to its time series.</summary>
        /// <returns>False if the sample changes nothing that the charts show.</returns>
        internal bool Add(Sample sample)
        {
            var previous = LatestSample;
            LatestSample = sample;

            // If the node has restarted or this is its first sample, measure from its start, when all counters were zero.
            var baseline = previous is null || sample.UptimeSeconds < previous.UptimeSeconds
                ? new Sample(sample.At.AddSeconds(-sample.UptimeSeconds), 0, ActivityCounters.None, sample.Gauges)
                : previous;
            var covered = sample.At - baseline.At;
            if (covered <= TimeSpan.Zero || covered > UnresponsiveAfter)
            {
                return true;
            }

            var delta = sample.SinceStart.Since(baseline.SinceStart);
            var step = new NodeStep(nodeId, covered.TotalSeconds, delta, sample.Gauges);
            past.Add(step, sample.At);
            var index = StepIndexOf(sample.At);
            var isNew = Steps.Last is not { Value.Index: var last } || last < index;
            if (isNew)
            {
                Steps.AddLast((index, step));
            }
            else
            {
                Steps.Last!.Value = (index, Steps.Last.Value.Step.MergeWith(step));
            }

            while (Steps.First!.Value.Index <= index - MaxRetainedTimeSteps)
            {
                Steps.RemoveFirst();
            }

            return isNew || delta.HasActivity || sample.Gauges != baseline.Gauges;
        }
    }
}
