using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// The effect of losing one zone. It uses the configured zones, because those fail together, whether or not the ring has applied them.
/// A member without a zone may run in any of them, so it counts as lost with each.
/// </summary>
/// <param name="Zone">The zone's name; <see cref="ZonePlans.DefaultZone"/> for all members without a zone.</param>
/// <param name="MemberIds">The members of the ring that are in the zone.</param>
/// <param name="PartitionsAtRisk">The number of partitions that have no majority of their replicas outside the zone.</param>
/// <param name="LeavesMemberMajority">Whether a majority of the members remains, as ring changes and the cluster time require.</param>
public sealed record ZoneExposure(string Zone, ImmutableArray<string> MemberIds, int PartitionsAtRisk, bool LeavesMemberMajority)
{
    /// <summary>Assesses each zone of a placement, in the order of their names.</summary>
    /// <param name="placement">The ring to assess.</param>
    /// <param name="records">The member records from which that ring was computed.</param>
    public static ImmutableArray<ZoneExposure> Of(Placement placement, IEnumerable<MemberRecord> records)
    {
        var zones = ZonePlans.ConfiguredZonesOf(placement.Members, records).ToImmutableSortedDictionary(
            pair => pair.Key, pair => ZonePlans.IsUnset(pair.Value) ? ZonePlans.DefaultZone : pair.Value, StringComparer.Ordinal);
        return
        [
            .. from zone in zones.Values.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
               let survivorIds = zones.Keys.Where(nodeId => zones[nodeId] != zone && !ZonePlans.IsUnset(zones[nodeId])).ToList()
               let rest = MajorityReach.Of(placement, nodeId => survivorIds.Contains(nodeId))
               select new ZoneExposure(
                   zone,
                   [.. zones.Keys.Where(nodeId => zones[nodeId] == zone)],
                   rest.PartitionCount - rest.ReachedPartitionCount,
                   LeavesMemberMajority: survivorIds.Count >= Majority.Of(zones.Count)),
        ];
    }
}
