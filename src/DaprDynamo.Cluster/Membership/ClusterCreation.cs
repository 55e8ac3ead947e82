namespace DaprDynamo.Cluster.Membership;

/// <summary>When a node with an empty store may create a cluster. The values are those of the setting <c>CreateCluster</c>.</summary>
public enum ClusterCreation
{
    IfNoneFound,
    WithSeedMajority,
    Never,
}
