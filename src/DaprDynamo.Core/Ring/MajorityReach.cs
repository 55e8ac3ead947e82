namespace DaprDynamo.Core.Ring;

/// <summary>
/// The number of partitions for which a node reaches a majority of the replicas. It shows on which side of a network partition the node is.
/// A count of members would not, because zones of different sizes hold the same number of replicas.
/// </summary>
/// <param name="ReachedPartitionCount">The partitions with a reachable majority.</param>
/// <param name="PartitionCount">All partitions.</param>
public readonly record struct MajorityReach(int ReachedPartitionCount, int PartitionCount)
{
    /// <summary>
    /// Whether most partitions are reached, which holds on one side at most. Requiring all of them would take every node out of service as
    /// soon as two replicas of one partition are down.
    /// </summary>
    public bool IsMajoritySide => ReachedPartitionCount >= Majority.Of(PartitionCount);

    /// <summary>Counts the partitions of a placement whose replicas are mostly reachable.</summary>
    public static MajorityReach Of(Placement placement, Func<string, bool> isReachable)
    {
        var reachable = placement.Members.Select(member => member.NodeId).Where(isReachable).ToHashSet(StringComparer.Ordinal);
        var reached = Enumerable.Range(0, placement.PartitionSpace.Count)
            .Select(partition => placement.PreferenceListOf(partition).ReplicaIds)
            .Count(replicaIds => replicaIds.Count(reachable.Contains) >= Majority.Of(replicaIds.Length));
        return new(reached, placement.PartitionSpace.Count);
    }
}
