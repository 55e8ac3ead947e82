using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The copies of the partitions that cannot be relied on, according to a <see cref="ClusterAssessment"/>.</summary>
public sealed class ReplicaAvailability(HashSet<string> unavailableIds, HashSet<(string NodeId, int Partition)> incompleteCopies)
{
    /// <summary>The number of unavailable nodes and incomplete copies.</summary>
    public int FaultCount => unavailableIds.Count + incompleteCopies.Count;

    /// <summary>Returns how many copies a partition with some replicas needs for a read quorum, a write quorum and a majority.</summary>
    public static int CountNeededCopies(RingResponse ring, int replicaCount) =>
        Math.Max(Majority.Of(replicaCount), Math.Min(replicaCount, Math.Max(ring.ReadQuorum, ring.WriteQuorum)));

    /// <summary>Returns the availability after one more node has failed.</summary>
    public ReplicaAvailability Without(string nodeId) => new([.. unavailableIds, nodeId], incompleteCopies);

    /// <summary>Returns whether all copies of a node are unavailable.</summary>
    public bool IsUnavailable(string nodeId) => unavailableIds.Contains(nodeId);

    public bool IsIncomplete(string nodeId, int partition) => incompleteCopies.Contains((nodeId, partition));

    public bool IsAvailable(string nodeId, int partition) => !IsUnavailable(nodeId) && !IsIncomplete(nodeId, partition);

    /// <summary>Returns the number of available copies of each partition.</summary>
    public IReadOnlyList<int> CountCopies(IReadOnlyList<IReadOnlyList<string>> preferenceLists) =>
        [.. preferenceLists.Select((replicas, partition) => replicas.Count(nodeId => IsAvailable(nodeId, partition)))];

    /// <summary>Returns the number of available copies of each partition that has too few for a quorum or a majority.</summary>
    public IReadOnlyList<int> CountCopiesBelowQuorum(RingResponse ring) =>
    [
        .. CountCopies(ring.PreferenceLists)
            .Where((copies, partition) => copies < CountNeededCopies(ring, ring.PreferenceLists[partition].Count)),
    ];

    public bool HasSameContentAs(ReplicaAvailability other) => other.Has(unavailableIds, incompleteCopies);

    private bool Has(HashSet<string> nodeIds, HashSet<(string, int)> copies) =>
        unavailableIds.SetEquals(nodeIds) && incompleteCopies.SetEquals(copies);
}
