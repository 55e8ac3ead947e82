using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Admin;

/// <summary>Words a view's <see cref="ZoneExposure"/> and <see cref="PendingZones"/> for the admin API, the tool and the portal.</summary>
internal static class ZonesReport
{
    /// <returns>Null if the view has no ring.</returns>
    internal static ZonesResponse? Of(ClusterView view, RunningNode running)
    {
        var zones = view.ZoneExposures;
        if (zones.Count == 0)
        {
            return null;
        }

        // A planned ring may have a node that is no member yet, and that the failure detector still suspects from before it left.
        var suspectIds = view.ReadPlacement.Members.Select(member => member.NodeId)
            .Where(nodeId => running.Membership.Current.MemberIds.Contains(nodeId) && running.Node.Admin.IsSuspect(nodeId))
            .ToList();
        return new()
        {
            SurvivesZoneLoss = suspectIds.Count == 0 && zones.All(zone => zone.PartitionsAtRisk == 0),
            Zones = [.. zones.Select(zone => new ZoneResponse(zone.Zone, zone.MemberIds, zone.PartitionsAtRisk))],
            Summary = Summarize(zones, view.Settings.Space.Count, suspectIds),
            Warning = DescribeMismatch(view, running) ?? DescribeLargeZone(zones),
        };
    }

    /// <summary>Says which zones are not as the operator intends, and what to do.</summary>
    /// <returns>Null if all members are in their configured zones, or none has a zone.</returns>
    internal static string? DescribeMismatch(ClusterView view, RunningNode running)
    {
        var pending = view.PendingZones;
        var state = $"Dynamo:Zone is not in effect on {string.Join(", ", pending.MovingIds)}.";
        var remedy = $"Set Dynamo:Zone on {string.Join(", ", pending.UnzonedIds)}, and then run 'daprdynamo rebalance'.";
        return pending switch
        {
            { CanBeApplied: true } => $"{state} Run 'daprdynamo rebalance' to apply the zones.",
            { MovingIds.IsEmpty: false } => $"{state} Zones are applied only if every member has one. {remedy}",
            { UnzonedIds.IsEmpty: false } when view.ZoneExposures.Count > 1 && !running.HasSimulatedZones =>
                $"The ring treats the members without a zone as a zone of their own, wherever they run. {remedy}",
            _ => null,
        };
    }

    /// <returns>Null if a majority of the members survives each zone, or if the summary already reports a worse loss.</returns>
    private static string? DescribeLargeZone(IReadOnlyList<ZoneExposure> zones) =>
        zones.All(zone => zone.PartitionsAtRisk == 0) && zones.FirstOrDefault(zone => !zone.LeavesMemberMajority) is { } large
            ? $"Without {large.Zone}, no majority of the members remains: no node could join or leave, and a node that restarts would "
                + "reject requests for values that have a TTL. Add nodes to the other zones."
            : null;

    private static string Summarize(IReadOnlyList<ZoneExposure> zones, int partitionCount, List<string> suspectIds)
    {
        if (zones.Count == 1)
        {
            return "All members are in one zone, so the cluster does not survive the loss of a zone.";
        }

        var condition = suspectIds.Count == 0 ? "" : $" if all members respond. Not responding: {string.Join(", ", suspectIds)}";
        var risks = zones.Where(zone => zone.PartitionsAtRisk > 0)
            .Select(zone => string.Create(CultureInfo.InvariantCulture, $"{zone.PartitionsAtRisk} without {zone.Zone}"))
            .ToList();
        var note = zones.Any(zone => ZonePlans.IsUnset(zone.Zone)) ? " Members without a zone count as lost with each zone." : "";
        return risks.Count == 0
            ? $"The cluster survives the loss of any one zone{condition}."
            : string.Create(
                CultureInfo.InvariantCulture,
                $"The cluster does not survive the loss of every zone. "
                + $"Of {partitionCount} partitions, these have no majority: {string.Join(", ", risks)}.{note}");
    }
}
