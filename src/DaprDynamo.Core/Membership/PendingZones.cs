using System.Collections.Immutable;

namespace DaprDynamo.Core.Membership;

/// <summary>The difference between the zones that the members are configured with and the zones that the ring uses.</summary>
/// <param name="MovingIds">The members whose configured zone is not in effect.</param>
/// <param name="UnzonedIds">The members that have no zone, neither in their settings nor in the ring.</param>
public sealed record PendingZones(ImmutableArray<string> MovingIds, ImmutableArray<string> UnzonedIds)
{
    /// <summary>Whether a rebalance changes zones. Members without a zone prevent that, because they would form one of their own.</summary>
    public bool CanBeApplied => !MovingIds.IsEmpty && UnzonedIds.IsEmpty;

    /// <summary>Compares the configured zones with the ring as it will be after all ring changes in progress.</summary>
    public static PendingZones Of(IReadOnlyCollection<MemberRecord> records)
    {
        var ring = RingPlans.RingMembersAfterAllChanges(records);
        var configured = ZonePlans.ConfiguredZonesOf(ring, records);
        return new(
            [.. ring.Where(member => configured[member.NodeId] != member.Zone).Select(member => member.NodeId)],
            [.. configured.Keys.Where(nodeId => ZonePlans.IsUnset(configured[nodeId]))]);
    }
}
