using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// The input of <see cref="ClusterRules"/>: one node's view of the cluster. Only that node can set the optional properties.
/// </summary>
/// <param name="NodeId">The node whose view this is.</param>
public record ClusterFacts(string NodeId, MembersResponse Members, RingResponse Ring)
{
    /// <summary>The partitions of which the node is a replica, but lacks data.</summary>
    public IReadOnlyList<int> IncompletePartitions { get; init; } = [];

    public bool IsClusterTimeKnown { get; init; } = true;

    /// <summary>Whether all nodes run in one process, so that no number of nodes or zones could protect them from a failure.</summary>
    public bool IsLocalCluster { get; init; }

    /// <summary>Whether deleted keys skip their grace period while a disk is nearly full.</summary>
    public bool ReapsEarlyForSpace { get; init; }

    /// <summary>The error of the node's own disk; null if there is none, or it is unknown.</summary>
    public string? DiskFault { get; init; }
}
