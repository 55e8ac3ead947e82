using DaprDynamo.Client;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Workflows;

/// <summary>
/// The base class of components that show workflows. Every transaction of an instance rewrites its metadata, so they watch those keys, and
/// read nothing while no workflow moves. All reads run in the watch's loop, one after another.
/// </summary>
public abstract class WorkflowComponent : WatchingComponent
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);

    private long _progressShownAt;
    private long _readCount;
    private bool _hasGap = true;

    /// <summary>Why the latest read failed; null if it did not. Reads are retried.</summary>
    protected string? Error { get; private set; }

    /// <summary>The instances whose durations are displayed.</summary>
    protected abstract IEnumerable<WorkflowSummary> Shown { get; }

    // The first read waits for the watch to open, and must not also wait for this interval.
    private protected override TimeSpan FollowInterval => _readCount == 0 ? TimeSpan.Zero : base.FollowInterval;

    /// <inheritdoc/>
    protected override object? SelectState(PortalSnapshot snapshot) => (_readCount, WatchStatus);

    /// <inheritdoc/>
    protected override void OnInitialized()
    {
        // Prerendering would make the first response wait for the nodes, and read everything twice.
        if (RendererInfo.IsInteractive)
        {
            Watch(CreateInterest());
        }
    }

    /// <inheritdoc/>
    protected override void OnAfterRender(bool firstRender)
    {
        // Durations show seconds for the first hour. Rendering them reads nothing.
        var now = Time.GetUtcNow();
        if (Shown.Where(summary => summary.IsInProgress).Min(summary => summary.DurationAt(now)) is { } shortest)
        {
            RefreshAfter(TimeSpan.FromSeconds(shortest.TotalHours < 1 ? 1 : 30));
        }
    }

    /// <summary>Reads as after a gap.</summary>
    protected void Reload()
    {
        _hasGap = true;
        WakeSoon();
    }

    /// <summary>Renders during a long read, at a limited rate.</summary>
    protected void ShowProgress()
    {
        if (Time.GetElapsedTime(_progressShownAt) >= ProgressInterval)
        {
            _progressShownAt = Time.GetTimestamp();
            StateHasChanged();
        }
    }

    private protected abstract KeyInterest CreateInterest();

    /// <summary>Reads what has changed. The first call has a gap, and so has the one after a failure.</summary>
    /// <exception cref="DaprDynamoException">A read failed.</exception>
    private protected abstract Task ReadAsync(KeyChanges changes);

    private protected sealed override async Task FollowAsync(KeyChanges changes)
    {
        _hasGap |= changes.HasGap;

        // A watch reports a gap when it opens, so an earlier read would only be repeated.
        if (WatchStatus.State == WatchState.Connecting)
        {
            return;
        }

        var hasGap = _hasGap;
        _hasGap = false;
        try
        {
            await ReadAsync(changes with { HasGap = hasGap });
            Error = null;
        }
        catch (DaprDynamoException failure)
        {
            Error = failure.Message;
            _hasGap = true;
            WakeAtExpiry(Time.GetUtcNow());
        }

        _readCount++;
    }
}
