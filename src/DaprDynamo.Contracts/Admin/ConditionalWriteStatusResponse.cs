namespace DaprDynamo.Contracts.Admin;

/// <summary>
/// What keeps a node from serving conditional writes, overwrites and strong reads, apart from unreachable members and faulty disks.
/// </summary>
public sealed record ConditionalWriteStatusResponse
{
    /// <summary>Whether the node knows the cluster time. If not, it cannot coordinate requests that involve a TTL.</summary>
    public required bool IsClusterTimeKnown { get; init; }

    /// <summary>
    /// The partitions of which the node is a replica but lacks data, in ascending order. The node does not count towards their majority.
    /// </summary>
    public required IReadOnlyList<int> IncompletePartitions { get; init; }
}
