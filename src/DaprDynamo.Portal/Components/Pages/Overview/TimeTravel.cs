using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A past time with the snapshot that the portal had then.</summary>
/// <param name="At">The time.</param>
/// <param name="Snapshot">The snapshot; null if the portal recorded nothing at that time.</param>
internal sealed record PastMoment(DateTimeOffset At, PortalSnapshot? Snapshot);

/// <summary>
/// Loads the past snapshots that one overview page shows. At most one read is in flight: dragging the slider requests many times, and only
/// the latest is read next. It must be called on the page's synchronization context.
/// </summary>
/// <param name="history">The source of the snapshots.</param>
/// <param name="onShownChanged">Called after <see cref="Shown"/> has changed.</param>
internal sealed class TimeTravel(PortalHistory history, Action onShownChanged)
{
    // How long after an event the portal's snapshot reliably shows the event's effect.
    private static readonly TimeSpan EventEffectDelay = TimeSpan.FromSeconds(3);

    // Every node reports the same failure, a moment apart. Stepping skips the events within this time of the displayed one.
    private static readonly TimeSpan MinEventDistance = TimeSpan.FromSeconds(2);

    private bool _isReading;

    /// <summary>The past time that the user has selected; null for the live view.</summary>
    internal DateTimeOffset? RequestedAt { get; private set; }

    /// <summary>The moment to display, which lags behind <see cref="RequestedAt"/> during a read; null for the live view.</summary>
    internal PastMoment? Shown { get; private set; }

    /// <summary>Selects a past time, or the live view if the time is null.</summary>
    internal async Task SeekAsync(DateTimeOffset? at, CancellationToken cancellationToken)
    {
        RequestedAt = at;
        if (at is null)
        {
            Show(null);
        }

        if (_isReading)
        {
            return;
        }

        _isReading = true;
        try
        {
            while (RequestedAt is { } wanted && wanted != Shown?.At)
            {
                var snapshot = await history.ReadSnapshotAsync(wanted, cancellationToken);
                Show(RequestedAt is null ? null : new PastMoment(wanted, snapshot));
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The user has left the page.
        }
        finally
        {
            _isReading = false;
        }
    }

    /// <summary>Finds the time just after the previous or next failure, recovery or membership change; null if there is none.</summary>
    internal async Task<DateTimeOffset?> FindAdjacentEventAsync(bool isForward, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var current = (RequestedAt ?? now) - EventEffectDelay;
        var (from, to) = isForward
            ? (current + MinEventDistance, now - EventEffectDelay)
            : ((history.Oldest ?? now) - EventEffectDelay, current - MinEventDistance);
        var events = from < to ? await history.ReadEventsAsync(from, to, cancellationToken) : [];
        var times = events.Where(one => one.Payload is HealthEvent or MembershipChangeEvent or MemberEvent)
            .Select(one => (DateTimeOffset?)one.Payload.At);
        return (isForward ? times.Min() : times.Max()) + EventEffectDelay;
    }

    private void Show(PastMoment? moment)
    {
        Shown = moment;
        onShownChanged();
    }
}
