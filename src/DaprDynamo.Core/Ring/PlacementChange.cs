using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>A partition and a member that becomes its replica in a ring change. The member must copy the partition's data.</summary>
/// <param name="NodeId">The ID of the new replica.</param>
public readonly record struct ReplicaGain(int Partition, string NodeId);

/// <summary>
/// The difference between two assignments of partitions to members: the partition replicas that members gain and must therefore copy.
/// </summary>
/// <param name="GainedReplicas">The gained replicas, sorted by partition.</param>
public sealed record PlacementChange(ImmutableArray<ReplicaGain> GainedReplicas)
{
    /// <summary>The empty difference, in which no member has to copy any partition.</summary>
    public static PlacementChange None { get; } = new([]);

    /// <summary>The number of partition replicas that the ring change must copy to new owners.</summary>
    public int MovedReplicaCount => GainedReplicas.Length;

    /// <summary>The IDs of the members that acquire at least one replica.</summary>
    public ImmutableSortedSet<string> NewOwners { get; } =
        GainedReplicas.Select(gain => gain.NodeId).ToImmutableSortedSet(StringComparer.Ordinal);

    /// <summary>The partitions that get a new replica, in ascending order.</summary>
    public ImmutableArray<int> PartitionsWithNewReplica { get; } = [.. GainedReplicas.Select(gain => gain.Partition).Distinct()];

    /// <summary>
    /// The partitions that lose a replica without gaining a new one, because fewer than N members remain. The departing replica may hold
    /// writes that the remaining replicas lack, and these partitions have no new owner that would copy them.
    /// </summary>
    public ImmutableArray<int> PartitionsWithFewerReplicas { get; private init; } = [];

    /// <summary>Returns the partitions of which the given member becomes a replica, and whose data it must therefore copy.</summary>
    public ImmutableArray<int> PartitionsGainedBy(string nodeId) =>
        [.. GainedReplicas.Where(gain => gain.NodeId == nodeId).Select(gain => gain.Partition)];

    /// <summary>Computes the difference between two placements of the same partition space.</summary>
    public static PlacementChange Between(Placement before, Placement after) =>
        new(
        [
            .. from partition in Enumerable.Range(0, after.PartitionSpace.Count)
               let owners = before.PreferenceListOf(partition).ReplicaIds
               from nodeId in after.PreferenceListOf(partition).ReplicaIds
               where !owners.Contains(nodeId)
               select new ReplicaGain(partition, nodeId),
        ])
        {
            PartitionsWithFewerReplicas = [.. Enumerable.Range(0, after.PartitionSpace.Count).Where(partition =>
                after.PreferenceListOf(partition).ReplicaIds.Length < before.PreferenceListOf(partition).ReplicaIds.Length)],
        };

    /// <summary>
    /// Returns the minimum number of partition replicas that any plan for a join must copy, which is the new member's fair share.
    /// </summary>
    /// <param name="after">The placement that includes the new member.</param>
    public static double MinMovesForJoin(Placement after) =>
        after.PartitionSpace.Count * (double)Math.Min(after.ReplicationFactor, after.Members.Length) / after.Members.Length;

    /// <summary>
    /// Returns the minimum number of partition replicas that any plan for a leave must copy: all that the leaving member stores, or 0 if
    /// every other member already stores every partition.
    /// </summary>
    /// <param name="before">The placement that includes the leaving member.</param>
    /// <param name="nodeId">The ID of the leaving member.</param>
    public static int MinMovesForLeave(Placement before, string nodeId) =>
        before.Members.Length <= before.ReplicationFactor
            ? 0
            : Enumerable.Range(0, before.PartitionSpace.Count).Count(
                partition => before.PreferenceListOf(partition).ReplicaIds.Contains(nodeId));
}
