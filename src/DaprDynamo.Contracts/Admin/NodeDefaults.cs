namespace DaprDynamo.Contracts.Admin;

/// <summary>The default values of a node's settings, for programs that start nodes.</summary>
public static class NodeDefaults
{
    /// <summary>The cluster's name.</summary>
    public const string ClusterName = "daprdynamo";

    /// <summary>The node's failure domain.</summary>
    public const string Zone = "default";

    /// <summary>Q: the number of partitions.</summary>
    public const int Partitions = 256;

    /// <summary>N: the number of nodes that store each key.</summary>
    public const int Replicas = 3;

    /// <summary>R: the number of replicas that must respond to a read.</summary>
    public const int ReadQuorum = 2;

    /// <summary>W: the number of replicas that must have a write on disk before it is acknowledged.</summary>
    public const int WriteQuorum = 2;

    /// <summary>The port of the first node in the run files and in the manual. The next nodes use the next ports.</summary>
    internal const int FirstPort = 5081;

    /// <summary>
    /// The offset of a node's peer port. By default, the peer port is this number plus the port of the first URL at which the node serves
    /// clients. Other nodes, or the node's Dapr sidecar, connect to the peer port.
    /// </summary>
    public const int PeerPortDistance = 1000;
}
