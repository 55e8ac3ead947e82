using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>A completed key operation, without its values.</summary>
/// <param name="Event">The operation's event, without calls.</param>
/// <param name="Calls">The calls to replicas; null if the operation was rejected before it reached the engine.</param>
internal sealed record RecordedOperation(RequestEvent Event, TracedCalls? Calls) : IPendingEvent
{
    public bool HasCallsInFlight => Calls is { HasCallsInFlight: true };

    public RequestEvent ToEvent() => Calls is null ? Event : Event.WithReplicaCalls(Calls);
}
