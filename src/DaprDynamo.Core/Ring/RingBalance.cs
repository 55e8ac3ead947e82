namespace DaprDynamo.Core.Ring;

/// <summary>
/// The imbalance of a ring, as the ratio of the busiest member's load to the mean load. The ratio is 1 for a perfectly balanced ring.
/// </summary>
/// <param name="PrimariesMaxToMean">The ratio when load is the number of partitions for which a member is the primary (first
/// replica).</param>
/// <param name="ReplicasMaxToMean">The ratio when load is the number of partitions that a member stores.</param>
public sealed record RingBalance(double PrimariesMaxToMean, double ReplicasMaxToMean)
{
    internal static RingBalance Of(Placement placement)
    {
        if (placement.Members.IsEmpty)
        {
            return new(1, 1);
        }

        var primaries = placement.Members.ToDictionary(member => member.NodeId, _ => 0, StringComparer.Ordinal);
        var replicas = new Dictionary<string, int>(primaries, StringComparer.Ordinal);
        for (var partition = 0; partition < placement.PartitionSpace.Count; partition++)
        {
            var list = placement.PreferenceListOf(partition).ReplicaIds;
            primaries[list[0]]++;
            foreach (var nodeId in list)
            {
                replicas[nodeId]++;
            }
        }

        return new(primaries.Values.Max() / primaries.Values.Average(), replicas.Values.Max() / replicas.Values.Average());
    }
}
