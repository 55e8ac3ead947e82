using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>Supplies what a node's host reports to its peers. Implementations must be thread-safe.</summary>
public interface INodeReporter
{
    /// <summary>Called for every heartbeat response, so it must not wait.</summary>
    NodeBulletin ReadBulletin();

    /// <summary>Returns the node's list of problems, in a format that only the hosts know.</summary>
    Task<ReadOnlyMemory<byte>> EncodeProblemsAsync();
}
