namespace DaprDynamo.Node.Configuration;

/// <summary>When a node with an empty data directory may create a cluster.</summary>
public enum CreationKind
{
    /// <summary>
    /// If it finds no cluster. The first node of the seed list waits only ten seconds for seeds that do not respond, and a node without
    /// seeds does not wait.
    /// </summary>
    IfNoneFound,

    /// <summary>Only if a majority of its seeds, and at least two nodes, report that they have no cluster either.</summary>
    WithSeedMajority,

    /// <summary>The node only joins an existing cluster.</summary>
    Never,
}
