using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A 15-minute time series of the cluster's activity, computed from the differences between the nodes' cumulative statistics and from the
/// errors that the portal has returned. Activity is added to the step in which the portal learns of it, so a finished step never changes.
/// Thread-safe.
/// </summary>
/// <param name="time">The clock of the sample times. If it jumps, the stored samples shift with it. Null disables jump detection.</param>
public sealed class ActivityLog(TimeProvider? time = null) : IChangeSource
{
    /// <summary>The number of time steps (five-second intervals of activity) that are retained per node.</summary>
    public const int MaxRetainedTimeSteps = 180;

    /// <summary>The duration of one step of the time series.</summary>
    public static readonly TimeSpan StepDuration = TimeSpan.FromSeconds(5);

    /// <summary>How long it can take until a responsive node's counts arrive. Nodes are polled every two seconds.</summary>
    internal static readonly TimeSpan MaxReportDelay = TimeSpan.FromSeconds(3);

    /// <summary>How long a node may go without a statistics sample before it counts as unresponsive.</summary>
    internal static readonly TimeSpan UnresponsiveAfter = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long after the last activity a new time step still counts as a change. By then the activity has left the
    /// <see cref="KeyMetrics"/>, so the time axis can stand still and an idle cluster causes no renders.
    /// </summary>
    internal static readonly TimeSpan ScrollDuration = StepDuration * (KeyMetrics.TimeStepCount + 2);

    private static readonly TimeSpan Window = StepDuration * MaxRetainedTimeSteps;

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private readonly SortedDictionary<string, ActivityNode> _nodes = new(StringComparer.Ordinal);
    private readonly ActivitySeries _portalSeries = new();
    private readonly ClockJumpDetector? _clockJumpDetector = time is null ? null : new(time);
    private List<UnknownInterval> _closedIntervals = [];
    private ActivityCounters _portalCounters = ActivityCounters.None;
    private DateTimeOffset? _firstUpdateAt;
    private DateTimeOffset _latestUpdateAt;
    private DateTimeOffset? _advancedAt;
    private DateTimeOffset? _lastActivityAt;
    private bool _hasChanged;

    // These two are null after a change, until they are read again.
    private ActivityWindow? _current = new([], []);
    private HotItems? _hot = HotItems.None;

    /// <summary>The activity of all nodes in the last 15 minutes. It stays the same instance while the cluster is idle.</summary>
    public ActivityWindow Current
    {
        get
        {
            lock (_lock)
            {
                AdjustForClockJump();
                _current ??= BuildWindow(nodeId: null, _latestUpdateAt);
                return _current;
            }
        }
    }

    /// <summary>The most used keys, prefixes and callers of the whole cluster. It stays the same instance while there are none.</summary>
    public HotItems Hot
    {
        get
        {
            lock (_lock)
            {
                _hot ??= HotItemMerger.Merge(
                    [.. _nodes.Values.Where(node => !node.IsPublishedAsUnresponsive).Select(node => (node.NodeId, node.LatestSample.Hot))]);
                return _hot;
            }
        }
    }

    /// <summary>Receives the errors that the portal returns. They appear with their node's next sample, or the next advance.</summary>
    internal PortalErrors PortalErrors { get; } = new();

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Records a sample of a node's statistics.</summary>
    /// <param name="nodeId">The node's ID.</param>
    /// <param name="stats">The cumulative statistics since the node started.</param>
    /// <param name="at">When the statistics were received.</param>
    public void Add(string nodeId, StatsResponse stats, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(stats);
        var sample = ActivitySample.Of(stats, at, PortalErrors.PortalId);
        Update(at, () =>
        {
            if (_nodes.TryGetValue(nodeId, out var node))
            {
                AddNextSample(node, sample);
            }
            else
            {
                AddFirstSample(nodeId, sample);
            }
        });
    }

    /// <summary>Returns the time series of the last 15 minutes.</summary>
    /// <param name="nodeId">The node's ID, or <see cref="NodeStep.PortalId"/>; null for the whole cluster.</param>
    /// <param name="now">The current time.</param>
    public ActivityWindow Read(string? nodeId, DateTimeOffset now)
    {
        lock (_lock)
        {
            AdjustForClockJump();
            return BuildWindow(nodeId, now);
        }
    }

    /// <summary>Records that a node's process has ended, so the requests since its latest sample will never be counted.</summary>
    internal void RecordStop(string nodeId, DateTimeOffset at) => Update(at, () =>
    {
        if (_nodes.TryGetValue(nodeId, out var node))
        {
            CloseUnreportedInterval(node, at);
        }
    });

    /// <summary>Records the errors that the portal has produced, and the passing of time. Call it several times per step.</summary>
    /// <param name="at">The current time.</param>
    /// <param name="isPolled">Whether the portal still polls the node with this ID.</param>
    internal void Advance(DateTimeOffset at, Func<string, bool> isPolled) => Update(at, () =>
    {
        foreach (var node in _nodes.Values.Where(node => !isPolled(node.NodeId)))
        {
            CloseUnreportedInterval(node, at);
        }

        var covered = at - _advancedAt;
        _advancedAt = at;
        if (covered > TimeSpan.Zero)
        {
            // An error that was relayed from an unresponsive node would wait for that node's next sample, which may never come.
            var errors = PortalErrors.Collect(source => _nodes.GetValueOrDefault(source)?.IsUnresponsiveAt(at) != false);
            _portalCounters = ActivityCounters.Sum([_portalCounters, errors]);
            AddStep(_portalSeries, new NodeStep(NodeStep.PortalId, covered.Value.TotalSeconds, errors, ActivityGauges.None), at);
        }
    });

    /// <summary>Applies a change under the lock, and notifies the subscribers if they can see a difference.</summary>
    private void Update(DateTimeOffset at, Action apply)
    {
        bool hasChanged;
        lock (_lock)
        {
            AdjustForClockJump();
            _firstUpdateAt ??= at;
            _latestUpdateAt = at > _latestUpdateAt ? at : _latestUpdateAt;
            RemoveExpired(at);
            apply();
            foreach (var node in _nodes.Values.Where(node => node.IsPublishedAsUnresponsive != node.IsUnresponsiveAt(at)))
            {
                node.IsPublishedAsUnresponsive = node.IsUnresponsiveAt(at);
                _lastActivityAt = at;
                InvalidateWindow();
                InvalidateHotItems();
            }

            hasChanged = _hasChanged;
            _hasChanged = false;
        }

        if (hasChanged)
        {
            _subscribers.Notify();
        }
    }

    private void AddFirstSample(string nodeId, ActivitySample sample)
    {
        var node = new ActivityNode(nodeId, sample);
        _nodes[nodeId] = node;
        InvalidateWindow();
        InvalidateHotItems();

        // The counts of a node that started long before the portal belong to the past, and appear only in the totals.
        var start = sample.AtProcessStart;
        if (start.At >= _firstUpdateAt || sample.At - start.At <= UnresponsiveAfter)
        {
            AddActivitySince(start, node);
        }
    }

    private void AddNextSample(ActivityNode node, ActivitySample sample)
    {
        var previous = node.LatestSample;
        var hasRestarted = sample.HasRestartedSince(previous);
        if (hasRestarted)
        {
            CloseUnreportedInterval(node, sample.AtProcessStart.At);
            node.RelayedErrors = ActivityCounters.None;
        }
        else if (node.HasStopped)
        {
            // The process was only unreachable, and this sample contains the missing counts.
            _closedIntervals.RemoveAll(interval => interval.NodeId == node.NodeId && interval.From == previous.At);
        }

        if (hasRestarted || sample.HasHotItems || previous.HasHotItems)
        {
            InvalidateHotItems();
        }

        if (hasRestarted || sample.Gauges.WithoutSize() != previous.Gauges.WithoutSize())
        {
            _lastActivityAt = sample.At;
            InvalidateWindow();
        }

        node.HasStopped = false;
        node.LatestSample = sample;
        var baseline = hasRestarted ? sample.AtProcessStart : previous;
        if (sample.At - baseline.At > Window)
        {
            // The counts of such a long gap are not added, because they would appear as recent activity.
            _closedIntervals.Add(new UnknownInterval(node.NodeId, baseline.At, sample.At));
            InvalidateWindow();
        }

        AddActivitySince(baseline, node);
    }

    /// <summary>
    /// Adds the difference between a node's latest sample and an earlier one. After a gap in the samples, the step holds the whole gap's
    /// counts and duration, so that its totals are exact and its rates are the gap's averages.
    /// </summary>
    private void AddActivitySince(ActivitySample baseline, ActivityNode node)
    {
        var sample = node.LatestSample;
        var covered = sample.At - baseline.At;
        if (covered > Window)
        {
            return;
        }

        // A node of an older release includes the relayed errors in its own counts.
        var collected = PortalErrors.Collect(source => source == node.NodeId);
        var relayed = sample.CountsAllRequests ? collected : ActivityCounters.None;
        node.RelayedErrors = ActivityCounters.Sum([node.RelayedErrors, relayed]);
        var counters = ActivityCounters.Sum([sample.SinceStart.Since(baseline.SinceStart), relayed]);
        if (covered > TimeSpan.Zero || counters.HasActivity)
        {
            // Two samples can have the same time if the clock is coarse or was adjusted, but a rate needs a duration.
            var seconds = covered > TimeSpan.Zero ? covered.TotalSeconds : 1;
            AddStep(node.Series, new NodeStep(node.NodeId, seconds, counters, sample.Gauges), sample.At);
        }
    }

    private void AddStep(ActivitySeries series, NodeStep step, DateTimeOffset at)
    {
        if (step.Counters.HasActivity)
        {
            _lastActivityAt = at;
        }

        var isScrolling = at - _lastActivityAt < ScrollDuration || _nodes.Values.Any(node => node.IsUnresponsiveAt(at));
        var isFirstStepOfNode = !step.IsPortal && series.IsEmpty;
        if (step.Counters.HasActivity || isFirstStepOfNode || (isScrolling && series.IsInNewStep(at)))
        {
            InvalidateWindow();
        }

        series.Add(step, at);
    }

    private void CloseUnreportedInterval(ActivityNode node, DateTimeOffset end)
    {
        if (!node.HasStopped)
        {
            node.HasStopped = true;
            _closedIntervals.Add(node.UnreportedUntil(end));
            InvalidateWindow();
        }
    }

    private void RemoveExpired(DateTimeOffset now)
    {
        _closedIntervals.RemoveAll(interval => now - interval.To > Window);

        // Keep a node that is only unreachable. It may still serve other clients, so its counts must remain marked as unknown.
        foreach (var node in _nodes.Values.Where(node => node.HasStopped && now - node.LatestSample.At > Window).ToList())
        {
            _nodes.Remove(node.NodeId);
            InvalidateWindow();
        }
    }

    private void InvalidateWindow()
    {
        _current = null;
        _hasChanged = true;
    }

    private void InvalidateHotItems()
    {
        _hot = null;
        _hasChanged = true;
    }

    private ActivityWindow BuildWindow(string? nodeId, DateTimeOffset now)
    {
        var nodes = _nodes.Values.Where(node => nodeId is null || node.NodeId == nodeId).ToList();
        var includesPortal = nodeId is null or NodeStep.PortalId;
        var series = nodes.Select(node => node.Series).Concat(includesPortal ? [_portalSeries] : []);
        var open = nodes.Where(node => !node.HasStopped && node.IsUnresponsiveAt(now))
            .Select(node => node.UnreportedUntil(now) with { IsOpen = true });
        var closed = _closedIntervals.Where(interval => nodeId is null || interval.NodeId == nodeId);
        return new ActivityWindow(ActivitySeries.CombineLatestSteps(series, now), [.. nodes.Select(node => node.DescribeAt(now))])
        {
            UnknownIntervals = [.. closed.Concat(open).OrderBy(interval => interval.From)],
            PortalCounters = includesPortal ? _portalCounters : ActivityCounters.None,
        };
    }

    private void AdjustForClockJump()
    {
        var change = _clockJumpDetector?.DetectJump() ?? TimeSpan.Zero;
        if (change == TimeSpan.Zero || _firstUpdateAt is null)
        {
            return;
        }

        _portalSeries.ShiftTimestamps(change);
        foreach (var node in _nodes.Values)
        {
            node.ShiftTimestamps(change);
        }

        _closedIntervals = _closedIntervals.ConvertAll(closed => closed with { From = closed.From + change, To = closed.To + change });
        _firstUpdateAt += change;
        _latestUpdateAt += change;
        _advancedAt += change;
        _lastActivityAt += change;
        InvalidateWindow();
    }
}
