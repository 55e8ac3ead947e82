namespace DaprDynamo.Node.Configuration;

/// <summary>When a node with an empty data directory may create a cluster.</summary>
public enum CreationKind
{
    /// <summary>
    /// If it finds no cluster, even if that is only because its seeds are down. The first node of the seed list waits ten seconds for them.
    /// Without seeds, the node serves even beside an older cluster.
    /// </summary>
    IfNoneFound,

    /// <summary>
    /// If a majority of its seeds, and at least two nodes, report that they have no cluster either. A node without seeds does not wait, and
    /// with Consul, Consul decides.
    /// </summary>
    WithSeedMajority,

    /// <summary>The node only joins an existing cluster.</summary>
    Never,
}
