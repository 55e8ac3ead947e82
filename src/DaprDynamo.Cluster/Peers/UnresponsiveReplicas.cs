using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Names the replicas that are down or silent at the moment of a failure. The failed operation's own calls cannot do that: they skip the
/// replicas that are known to be down, and those of a forwarded operation or a transaction go to a healthy coordinator.
/// </summary>
internal sealed class UnresponsiveReplicas(
    NodeContext node, ReplicaClient replicas, FailureDetector detector, PeerStatusTable statuses, IReplicaTransport transport)
{
    /// <summary>Returns the unresponsive replicas of partitions, including the new owners in a ring change, in ordinal order.</summary>
    internal ImmutableArray<string> Of(ClusterView view, IEnumerable<int> partitions)
    {
        // Without its own sidecar, this node knows nothing about its peers.
        if (transport.OutageReason is not null)
        {
            return [];
        }

        var replicaIds = partitions.SelectMany(partition => view.WriteGroupsOf(partition)).SelectMany(static group => group);
        return [.. replicaIds.Distinct(StringComparer.Ordinal).Where(IsUnresponsive).Order(StringComparer.Ordinal)];
    }

    /// <summary>Adds this node's observations to those of the failed operation's coordinator.</summary>
    /// <param name="failure">A result that <see cref="OperationResult.MayBeDueToReplicas"/>.</param>
    /// <param name="view">The ring that the operation used.</param>
    /// <param name="partitions">The partitions of the operation's keys.</param>
    internal OperationResult AddTo(OperationResult failure, ClusterView view, IEnumerable<int> partitions)
    {
        var observed = Of(view, partitions).Except(failure.Responders, StringComparer.Ordinal);
        ImmutableArray<string> all = [.. failure.UnresponsiveIds.Union(observed, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return all.IsEmpty ? failure : failure with { UnresponsiveIds = all };
    }

    // A replica with a stalled or failing disk responds to heartbeats, but not to reads and writes.
    private bool IsUnresponsive(string nodeId) => nodeId == node.SelfId
        ? node.Disk.IsFaulty
        : detector.HasUnansweredRequest(nodeId) || replicas.IsOverdue(nodeId) || statuses.HealthOf(nodeId) is { IsDiskFaulty: true };
}
