using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// A 15-minute time series of the cluster's activity, computed from the differences between the nodes' cumulative statistics and from the
/// errors that the portal has returned. Activity is added to the step in which the portal learns of it, so a finished step never changes.
/// Thread-safe.
/// </summary>
public sealed class ActivityLog : IChangeSource
{
    /// <summary>The number of time steps (five-second intervals of activity) that are retained per node.</summary>
    public const int MaxRetainedTimeSteps = 180;

    /// <summary>The duration of one step of the time series.</summary>
    public static readonly TimeSpan StepDuration = TimeSpan.FromSeconds(5);

    /// <summary>How long it can take until a responsive node's counts arrive. Nodes are polled every two seconds.</summary>
    internal static readonly TimeSpan MaxReportDelay = TimeSpan.FromSeconds(3);

    /// <summary>How long a node may go without a statistics sample before it counts as unresponsive.</summary>
    internal static readonly TimeSpan UnresponsiveAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private readonly ActivityRecorder _recorder;
    private readonly ClockJumpDetector? _clockJumpDetector;
    private DateTimeOffset _latestUpdateAt;

    // The results for pages, which are built on demand and kept until the next change.
    private ActivityWindow? _window = new([], []);
    private HotItems? _hot = HotItems.None;

    /// <summary>Creates an empty log.</summary>
    /// <param name="time">The clock of the sample times. If it jumps, the stored samples shift with it. Null disables this.</param>
    public ActivityLog(TimeProvider? time = null)
    {
        _recorder = new(PortalErrors);
        _clockJumpDetector = time is null ? null : new(time);
    }

    /// <summary>The activity of all nodes in the last 15 minutes.</summary>
    public ActivityWindow Current
    {
        get
        {
            lock (_lock)
            {
                AdjustForClockJump();
                _window ??= _recorder.BuildWindow(nodeId: null, _latestUpdateAt);
                return _window;
            }
        }
    }

    /// <summary>The most used keys, prefixes and callers of the whole cluster.</summary>
    public HotItems Hot
    {
        get
        {
            lock (_lock)
            {
                _hot ??= _recorder.MergeHotItems(_latestUpdateAt);
                return _hot;
            }
        }
    }

    /// <summary>Receives the errors that the portal returns. They appear with their node's next sample, or the next advance.</summary>
    internal PortalErrors PortalErrors { get; } = new();

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Records a sample of a node's statistics.</summary>
    /// <param name="stats">The cumulative statistics since the node started.</param>
    /// <param name="at">When the statistics were received.</param>
    public void Add(string nodeId, StatsResponse stats, DateTimeOffset at)
    {
        var sample = ActivitySample.Of(stats, at, PortalErrors.PortalId);
        Update(at, () => _recorder.AddSample(nodeId, sample));
    }

    /// <summary>Returns the time series of the last 15 minutes.</summary>
    /// <param name="nodeId">The node's ID, or <see cref="NodeStep.PortalId"/>; null for the whole cluster.</param>
    public ActivityWindow Read(string? nodeId, DateTimeOffset now)
    {
        lock (_lock)
        {
            AdjustForClockJump();
            return _recorder.BuildWindow(nodeId, now);
        }
    }

    /// <summary>Records a node's resource usage, which its following samples include.</summary>
    internal void RecordResources(string nodeId, ResourceGauges resources)
    {
        lock (_lock)
        {
            _recorder.RecordResources(nodeId, resources);
        }
    }

    /// <summary>Records that a node's process has ended, so the requests since its latest sample will never be counted.</summary>
    internal void RecordStop(string nodeId, DateTimeOffset at) => Update(at, () => _recorder.RecordStop(nodeId, at));

    /// <summary>Records the errors that the portal has produced, and the passing of time. Call it several times per step.</summary>
    /// <param name="at">The current time.</param>
    /// <param name="isPolled">Whether the portal still polls the node with this ID.</param>
    internal void Advance(DateTimeOffset at, Func<string, bool> isPolled) => Update(at, () => _recorder.Advance(at, isPolled));

    /// <summary>Applies a change under the lock, and notifies the subscribers.</summary>
    private void Update(DateTimeOffset at, Action apply)
    {
        lock (_lock)
        {
            AdjustForClockJump();
            _latestUpdateAt = at > _latestUpdateAt ? at : _latestUpdateAt;
            _recorder.BeginUpdate(at);
            apply();
            _window = null;
            _hot = null;
        }

        _subscribers.Notify();
    }

    private void AdjustForClockJump()
    {
        var change = _clockJumpDetector?.DetectJump() ?? TimeSpan.Zero;
        if (change == TimeSpan.Zero || !_recorder.HasStarted)
        {
            return;
        }

        _latestUpdateAt += change;
        _recorder.ShiftTimestamps(change);
        _window = null;
    }
}
