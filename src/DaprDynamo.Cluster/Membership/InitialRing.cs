using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Builds <see cref="MembershipOptions.InitialMembers"/>: the records that the members would have if they had joined one by one.
/// </summary>
public static class InitialRing
{
    /// <summary>Assigns tokens to each member, and returns the records.</summary>
    /// <param name="settings">The cluster-wide settings.</param>
    /// <param name="members">The members' unique IDs, addresses and zones.</param>
    public static IReadOnlyList<MemberRecord> Of(ClusterSettings settings, IEnumerable<(string NodeId, Uri Address, string Zone)> members)
    {
        var ring = new List<RingMember>();
        var records = new List<MemberRecord>();
        foreach (var (nodeId, address, zone) in members.OrderBy(member => member.NodeId, StringComparer.Ordinal))
        {
            var tokens = TokenClaim.ChooseTokensForJoin(settings.Space, settings.Quorum.Replicas, ring, nodeId, zone);
            ring.Add(new RingMember(nodeId, zone, tokens));
            records.Add(new MemberRecord(nodeId, address, zone, MemberState.Ready, Incarnation: 1, Version: 1, tokens)
            {
                NewestSupportedFeature = Feature.Release9,
            });
        }

        return records;
    }
}
