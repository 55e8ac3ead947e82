using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// The two views of <c>GET /telemetry/events</c>. They share the cluster events, and differ in what a request event describes. Each has its
/// own sequence numbers.
/// </summary>
/// <param name="capacity">The capacity of each view's buffer.</param>
internal sealed class EventViews(int capacity)
{
    /// <summary>The default view, which released portals read: one event per key operation, with one of the four verbs.</summary>
    internal EventBuffer Operations { get; } = new(capacity);

    /// <summary>The view with one event per HTTP request, which contains the request's key operations.</summary>
    internal EventBuffer Requests { get; } = new(capacity);

    /// <summary>Adds an event to both views.</summary>
    internal void Add(TelemetryEvent telemetryEvent)
    {
        Operations.Add(telemetryEvent);
        Requests.Add(telemetryEvent);
    }
}
