namespace DaprDynamo.Portal.Live;

/// <summary>
/// Holds the results that <see cref="ActivityLog"/> last gave to pages, and tracks when they become outdated. Pages compare results by
/// reference, so keeping them while nothing happens lets an idle cluster render nothing. Guarded by the log's lock.
/// </summary>
internal sealed class ActivityViewCache
{
    /// <summary>
    /// How long after the last activity a new time step still counts as a change. By then the activity has left the
    /// <see cref="KeyMetrics"/> and their lines are flat, so a still picture is the same as a scrolling one.
    /// </summary>
    internal static readonly TimeSpan ScrollDuration = ActivityLog.StepDuration * (KeyMetrics.TimeStepCount + 2);

    private DateTimeOffset? _lastActivityAt;
    private bool _hasChanged;

    /// <summary>The activity of all nodes; null if it must be built again.</summary>
    internal ActivityWindow? Window { get; set; } = new([], []);

    /// <summary>The most used keys, prefixes and callers; null if they must be merged again.</summary>
    internal HotItems? Hot { get; set; } = HotItems.None;

    /// <summary>Returns whether the last activity is so recent that each new time step changes what pages show.</summary>
    internal bool IsScrollingAt(DateTimeOffset at) => at - _lastActivityAt < ScrollDuration;

    /// <summary>Records that something has happened in the cluster, which outdates the window and keeps it scrolling.</summary>
    internal void RecordActivity(DateTimeOffset at)
    {
        _lastActivityAt = at;
        InvalidateWindow();
    }

    internal void InvalidateWindow()
    {
        Window = null;
        _hasChanged = true;
    }

    internal void InvalidateHotItems()
    {
        Hot = null;
        _hasChanged = true;
    }

    /// <summary>Returns whether a result has become outdated since the previous call.</summary>
    internal bool TakeHasChanged()
    {
        var hasChanged = _hasChanged;
        _hasChanged = false;
        return hasChanged;
    }

    /// <summary>Follows a jump of the wall clock.</summary>
    internal void ShiftTimestamps(TimeSpan change)
    {
        _lastActivityAt += change;
        InvalidateWindow();
    }
}
