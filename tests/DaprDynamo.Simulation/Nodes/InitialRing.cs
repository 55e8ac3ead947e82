using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>
/// Builds the member records of a cluster that already exists when the simulation starts, as if its members had joined one by one.
/// </summary>
internal static class InitialRing
{
    /// <summary>Assigns tokens to each member, and returns the records.</summary>
    /// <param name="settings">The cluster-wide settings.</param>
    /// <param name="members">The members' unique IDs, addresses and zones.</param>
    internal static IReadOnlyList<MemberRecord> Of(ClusterSettings settings, IEnumerable<(string NodeId, Uri Address, string Zone)> members)
    {
        var ring = new List<RingMember>();
        var records = new List<MemberRecord>();
        foreach (var (nodeId, address, zone) in members.OrderBy(member => member.NodeId, StringComparer.Ordinal))
        {
            var tokens = TokenClaim.ChooseTokensForJoin(settings.Space, settings.Quorum.Replicas, ring, nodeId, zone);
            ring.Add(new RingMember(nodeId, zone, tokens));
            records.Add(new MemberRecord(nodeId, address, zone, MemberState.Ready, Incarnation: 1, Version: 1, tokens)
            {
                NewestSupportedFeature = Feature.Release6,
            });
        }

        return records;
    }
}
