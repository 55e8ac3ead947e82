using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Builds the timeline of all events in the history, once for all open pages. Thread-safe.</summary>
public sealed class TimelineCache(SnapshotPublisher publisher, PortalHistory history, TimeProvider time)
{
    private readonly SharedResults<string, IReadOnlyList<TimelineEvent>> _timelines = new(capacity: 1);

    /// <summary>Returns the timeline, most recently updated event first.</summary>
    public Task<IReadOnlyList<TimelineEvent>> GetAsync()
    {
        // Old events expire without a new snapshot, so also build the timeline again in each minute in which it is requested.
        var snapshot = publisher.Current;
        var inputs = (snapshot.Events, snapshot.Incidents, Minute: time.GetUtcNow().UtcTicks / TimeSpan.TicksPerMinute);
        return _timelines.GetAsync(nameof(EventTimeline), inputs, () => BuildAsync(snapshot.Incidents));
    }

    // Read without bounds, because the history applies its own retention, and a node's clock may be ahead of the portal's.
    private async Task<IReadOnlyList<TimelineEvent>> BuildAsync(IReadOnlyList<Incident> recentIncidents) => EventTimeline.Of(
        await history.ReadEventsAsync(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue, CancellationToken.None),
        await history.ReadIncidentsAsync(recentIncidents, CancellationToken.None));
}
