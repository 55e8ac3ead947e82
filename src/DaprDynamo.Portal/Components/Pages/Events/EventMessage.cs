using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Events;

/// <summary>Formats cluster events as messages for users.</summary>
public static class EventMessage
{
    /// <summary>Returns an event's message; null for events that are not displayed.</summary>
    public static string? Format(ClusterEvent clusterEvent)
    {
        ArgumentNullException.ThrowIfNull(clusterEvent);
        return clusterEvent.Payload switch
        {
            MemberEvent { IsRemoved: true } member => $"{member.NodeId} was removed.",
            MemberEvent { State: MemberState.New } member => $"{member.NodeId} is waiting to join.",
            MemberEvent { State: MemberState.Pending, Phase: ChangePhase.Switched } member =>
                $"{member.NodeId} has copied its partitions and now serves reads.",
            MemberEvent { State: MemberState.Pending } member => $"{member.NodeId} is joining and copying its partitions.",
            MemberEvent { State: MemberState.Leaving, Phase: ChangePhase.Switched } member =>
                $"{member.NodeId} has transferred its partitions.",
            MemberEvent { State: MemberState.Leaving } member => $"{member.NodeId} is leaving; other nodes are copying its partitions.",
            MemberEvent { State: MemberState.Left } member => $"{member.NodeId} has left.",
            MemberEvent { State: MemberState.Ready, Phase: ChangePhase.None } member => $"{member.NodeId} is ready.",
            MemberEvent { State: MemberState.Ready, Phase: ChangePhase.Switched } member =>
                $"{member.NodeId} now serves its new partitions. The nodes that stored them before are deleting their copies.",
            MemberEvent { State: MemberState.Ready } member => $"{member.NodeId} is copying additional partitions for a rebalance.",
            HealthEvent { IsSuspect: true } health => $"{health.NodeId} is unreachable (reported by {clusterEvent.NodeId}).",
            HealthEvent health => $"{health.NodeId} recovered (reported by {clusterEvent.NodeId}).",
            _ => null,
        };
    }
}
