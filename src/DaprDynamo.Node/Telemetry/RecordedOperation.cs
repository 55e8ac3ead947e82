using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>A completed key operation, without its values.</summary>
/// <param name="Event">The operation's event, without calls.</param>
/// <param name="Calls">The calls to replicas; null if none were recorded.</param>
internal sealed record RecordedOperation(RequestEvent Event, TracedCalls? Calls) : IPendingEvent
{
    // The event with its calls, once they have all ended. Both views of the events share it, so the calls are converted and stored once.
    private RequestEvent? _finalEvent;

    public bool HasCallsInFlight => Calls is { HasCallsInFlight: true };

    public RequestEvent ToEvent()
    {
        if (Calls is null)
        {
            return Event;
        }

        if (HasCallsInFlight)
        {
            return Event.WithReplicaCalls(Calls);
        }

        _finalEvent ??= Event.WithReplicaCalls(Calls);
        return _finalEvent;
    }
}
