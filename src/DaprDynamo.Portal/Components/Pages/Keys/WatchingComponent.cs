using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>
/// The base class of components that follow keys through a shared watch. A hidden or disconnected tab gives up its share, so that
/// it costs nothing, and is told of a gap when it returns.
/// </summary>
public abstract class WatchingComponent : SnapshotComponent
{
    // The time between checks of a key whose expiry has passed on the portal's clock, but not yet on the cluster's.
    private static readonly TimeSpan OverdueCheckInterval = TimeSpan.FromSeconds(2);

    // A renewal extends an expiry without an event, so the displayed expiries are read again at this interval.
    private static readonly TimeSpan RenewalCheckInterval = TimeSpan.FromSeconds(5);

    private readonly ChangeSignal _wakeUp = new();
    private readonly ChangeNotifier _followed = new();
    private ChangeInbox? _inbox;
    private KeyWatchHub.Lease? _lease;
    private ITimer? _expiryTimer;
    private long _renewalsCheckedAt;

    /// <summary>Whether changes currently arrive.</summary>
    protected WatchStatus WatchStatus => _lease?.Status ?? WatchStatus.Connecting;

    /// <summary>The minimum time between two calls of <see cref="FollowAsync"/>.</summary>
    private protected virtual TimeSpan FollowInterval => TimeSpan.FromSeconds(1);

    /// <summary>Whether it is time to read the displayed expiries again, and to call <see cref="RecordRenewalCheck"/>.</summary>
    private protected bool IsRenewalCheckDue => TimeUntilRenewalCheck <= TimeSpan.Zero;

    private TimeSpan TimeUntilRenewalCheck => RenewalCheckInterval - Time.GetElapsedTime(_renewalsCheckedAt);

    [Inject]
    private KeyWatchHub Watches { get; set; } = default!;

    [Inject]
    private PageVisibility BrowserTab { get; set; } = default!;

    /// <inheritdoc/>
    protected override ValueTask DisposeCoreAsync()
    {
        _expiryTimer?.Dispose();
        _lease?.Dispose();
        return base.DisposeCoreAsync();
    }

    /// <summary>
    /// Handles the changes since the previous call, of which there may be none. It runs on the component's synchronization context. The
    /// component then renders if its selected state has changed.
    /// </summary>
    private protected abstract Task FollowAsync(KeyChanges changes);

    /// <summary>Starts to follow keys, in place of those followed so far. The caller must read the keys after this call.</summary>
    private protected void Watch(KeyInterest interest)
    {
        if (_inbox is null)
        {
            RecordRenewalCheck();
            SubscribeTo(_followed);
            WakeOn(BrowserTab);
            _ = ReportFailureAsync(FollowUntilDisposedAsync(DisposalToken));
        }

        // Attach before detaching, so that a shared watch stays open.
        using var previous = _lease;
        _inbox = new(interest, _wakeUp.Set);
        _lease = Watches.Attach(_inbox);
        _wakeUp.Set();
    }

    /// <summary>Also calls <see cref="FollowAsync"/> whenever a source changes.</summary>
    private protected void WakeOn(IChangeSource source) => SubscribeTo(source, _wakeUp.Set);

    /// <summary>Postpones the next check for renewals, because the displayed expiries have just been requested.</summary>
    private protected void RecordRenewalCheck() => _renewalsCheckedAt = Time.GetTimestamp();

    /// <summary>
    /// Calls <see cref="FollowAsync"/> at an expiry or at the next check for renewals, whichever is first, or soon if that time has passed.
    /// Null cancels the previous request.
    /// </summary>
    private protected void WakeAtExpiry(DateTimeOffset? expiresAt)
    {
        _expiryTimer?.Dispose();
        if (DisposalToken.IsCancellationRequested || expiresAt is null)
        {
            return;
        }

        var remainingTicks = Math.Min((expiresAt.Value - Time.GetUtcNow()).Ticks, TimeUntilRenewalCheck.Ticks);
        var delay = remainingTicks > 0 ? TimeSpan.FromTicks(remainingTicks) : OverdueCheckInterval;
        _expiryTimer = Time.CreateTimer(_ => _wakeUp.Set(), state: null, delay, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Calls <see cref="FollowAsync"/> again as soon as <see cref="FollowInterval"/> allows.</summary>
    private protected void WakeSoon() => _wakeUp.Set();

    private async Task FollowUntilDisposedAsync(CancellationToken disposal)
    {
        while (true)
        {
            await _wakeUp.WaitAsync(disposal);
            disposal.ThrowIfCancellationRequested();
            if (!BrowserTab.IsVisible)
            {
                _lease?.Dispose();
                _lease = null;
                continue;
            }

            var wasHidden = _lease is null;
            _lease ??= Watches.Attach(_inbox!);
            var changes = _inbox!.Take();
            await FollowAsync(changes with { HasGap = changes.HasGap || wasHidden });
            _followed.Notify();
            await Task.Delay(FollowInterval, Time, disposal);
        }
    }
}
