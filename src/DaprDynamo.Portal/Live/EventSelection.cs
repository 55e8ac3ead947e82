using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>Selects the events of a node that belong in the <see cref="EventLog"/>.</summary>
internal static class EventSelection
{
    /// <param name="historyStart">The oldest time that the history keeps.</param>
    /// <param name="startingUntil">The end of the local cluster's start; null if there is no local cluster.</param>
    internal static IEnumerable<TelemetryEvent> Of(
        TelemetryResponse response, DateTimeOffset historyStart, DateTimeOffset? startingUntil) =>
        response.Events.Where(reported => reported switch
        {
            // The events of a membership change say more than those of the members' states.
            RequestEvent or MemberEvent => false,

            // A node that starts reports the members' latest changes, however old they are.
            MembershipChangeEvent => reported.At >= historyStart,

            // Nodes that start in one process keep each other from responding. That is no outage, because the cluster is not ready yet.
            HealthEvent => startingUntil is null || reported.At > startingUntil,
            _ => true,
        });
}
