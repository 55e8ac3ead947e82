using DaprDynamo.Core.Ring;

namespace DaprDynamo.UnitTests.Ring;

/// <summary>Builds rings as a cluster does, by letting members join one at a time.</summary>
internal static class RingBuilder
{
    internal static List<RingMember> Build(PartitionSpace space, int members, int replicas = 3, int zones = 1)
    {
        var ring = new List<RingMember>();
        for (var number = 1; number <= members; number++)
        {
            Join(space, ring, number, replicas, zones);
        }

        return ring;
    }

    internal static void Join(PartitionSpace space, List<RingMember> ring, int number, int replicas = 3, int zones = 1)
    {
        var nodeId = $"node-{number}";
        var zone = $"zone-{number % zones}";
        ring.Add(new RingMember(nodeId, zone, TokenClaim.ChooseTokensForJoin(space, replicas, ring, nodeId, zone)));
    }
}
