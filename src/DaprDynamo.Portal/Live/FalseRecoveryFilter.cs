using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Hides the recovery reports about former members. Nodes stop suspecting a dead member once it has been removed, and report that like a
/// recovery, although the member has not responded again.
/// </summary>
internal static class FalseRecoveryFilter
{
    /// <summary>Returns the events without those reports. The events must be ordered oldest first.</summary>
    internal static IEnumerable<ClusterEvent> WithoutFalseRecoveries(this IEnumerable<ClusterEvent> events)
    {
        var states = new Dictionary<string, MemberState>(StringComparer.Ordinal);
        foreach (var clusterEvent in events)
        {
            if (clusterEvent.Payload is MemberEvent member)
            {
                states[member.NodeId] = member.State;
            }

            var isFalseRecovery = clusterEvent.Payload is HealthEvent { IsSuspect: false } recovery
                && states.TryGetValue(recovery.NodeId, out var state) && state == MemberState.Left;
            if (!isFalseRecovery)
            {
                yield return clusterEvent;
            }
        }
    }
}
