using DaprDynamo.Cluster.Gossip;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// An external registry, such as Consul, that selects the bootstrap node: the one node that creates the cluster. If an
/// <see cref="IDiscovery"/> does not implement this interface, the nodes run a <see cref="BootstrapElection"/>. Implementations throw only
/// on cancellation.
/// </summary>
public interface IBootstrapRegistry
{
    /// <summary>
    /// Tries to register this node as the bootstrap node, after no existing cluster was found. While the registered node's cluster may
    /// still exist, the registry accepts no other node.
    /// </summary>
    /// <param name="hasUnresponsiveSeeds">Whether some seeds did not respond. They may belong to an existing cluster.</param>
    /// <returns>Whether this node may create the cluster.</returns>
    Task<Approval> RegisterAsync(bool hasUnresponsiveSeeds, CancellationToken cancellationToken);
}
