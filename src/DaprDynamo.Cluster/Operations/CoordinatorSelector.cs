using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Quorum;

namespace DaprDynamo.Cluster.Operations;

/// <summary>Ranks a key's replicas as coordinators, by their reachability and by the health and speed of their disks.</summary>
internal sealed class CoordinatorSelector(NodeContext node, FailureDetector detector, PeerStatusTable statuses)
{
    private readonly FullDiskTracker _fullDisks = new(node.Time);

    internal void OnStoreFull(string nodeId) => _fullDisks.Add(nodeId);

    internal bool IsReachable(string nodeId) => !detector.IsSuspect(nodeId);

    private bool HasFaultyDisk(string nodeId) => nodeId == node.SelfId
        ? node.Disk.IsFaulty
        : statuses.HealthOf(nodeId) is { IsDiskFaulty: true };

    private bool HasFullDisk(string nodeId) => nodeId == node.SelfId
        ? node.Disk.State == DiskState.Full
        : _fullDisks.Contains(nodeId) || statuses.HealthOf(nodeId) is { Disk: DiskState.Full };

    /// <summary>
    /// Returns the key's reachable replicas in the order in which they are asked to act as Paxos proposer: in ring order, but those with a
    /// full disk later, and those with a faulty one last. A failover could not replace this order, because only the proposer that has
    /// begun a transaction can decide it.
    /// </summary>
    internal IEnumerable<string> RankProposers(RunningOperation operation)
    {
        var replicaIds = operation.PreferenceList.ReplicaIds;
        var reachable = replicaIds.Where(IsReachable);
        return replicaIds.Any(IsUnwritable) ? reachable.OrderBy(HasFaultyDisk).ThenBy(HasFullDisk) : reachable;
    }

    private bool IsUnwritable(string nodeId) => HasFaultyDisk(nodeId) || HasFullDisk(nodeId);

    internal bool ShouldCoordinateWrite(RunningOperation operation) =>
        operation.PreferenceList.ReplicaIds.Contains(node.SelfId) && !node.Disk.IsFaulty && !HasSlowLocalDisk(operation);

    /// <summary>Whether this node's disk is so much slower than another replica's that the write should be forwarded.</summary>
    private bool HasSlowLocalDisk(RunningOperation operation)
    {
        var ownMs = node.ClientLatency.AverageWriteMs;
        return ownMs > ReplicaOrder.LatencyToleranceMs
            && ReplicaOrder.MoveSlowToEnd([
                new(node.SelfId, ownMs),
                .. operation.PreferenceList.ReplicaIds
                    .Where(nodeId => nodeId != node.SelfId && IsReachable(nodeId))
                    .Select(WithWriteLatency),
            ])[0] != node.SelfId;
    }

    private ReplicaLatency WithWriteLatency(string nodeId) => new(nodeId, detector.GetWriteLatencyMs(nodeId));

    /// <summary>
    /// Returns the key's other replicas in the order in which they are asked to coordinate a write: healthy ones first, then suspected
    /// ones, then those with a full or faulty disk. With sloppy quorums, suspected replicas are left out.
    /// </summary>
    internal IEnumerable<string> RankCoordinators(RunningOperation operation) =>
        ReplicaOrder.MoveSlowToEnd([.. operation.PreferenceList.ReplicaIds.Where(nodeId => nodeId != node.SelfId).Select(WithWriteLatency)])
            .Where(nodeId => !node.Options.SloppyQuorum || !detector.IsSuspect(nodeId))
            .OrderBy(RankOf);

    private int RankOf(string nodeId)
    {
        if (IsUnwritable(nodeId))
        {
            return 2;
        }

        return detector.IsSuspect(nodeId) ? 1 : 0;
    }
}
