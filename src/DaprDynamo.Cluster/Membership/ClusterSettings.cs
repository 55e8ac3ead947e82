using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The settings that all members of a cluster share. They are fixed when the cluster is created.</summary>
/// <param name="Name">The cluster's name, which separates clusters on the same network.</param>
/// <param name="Space">The hash space and its number of partitions, Q.</param>
/// <param name="Quorum">The replication factor N, and the default read and write quorums R and W.</param>
public sealed record ClusterSettings(string Name, PartitionSpace Space, QuorumSettings Quorum)
{
    /// <summary>The name, Q and N as one string. Nodes compare it in their handshake, and reject a peer whose identity differs.</summary>
    public string HandshakeIdentity =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Name}/Q{Space.Count}/N{Quorum.Replicas}");
}
