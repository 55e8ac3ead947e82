using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>A request event that is not published yet, because its calls to replicas may continue after the response.</summary>
internal interface IPendingEvent
{
    /// <summary>Whether any of the calls is still waiting for its response.</summary>
    bool HasCallsInFlight { get; }

    /// <summary>Creates the event, with the current state of the calls.</summary>
    RequestEvent ToEvent();
}
