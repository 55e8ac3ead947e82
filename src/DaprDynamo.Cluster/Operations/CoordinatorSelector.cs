using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Operations;

/// <summary>Ranks a key's replicas as coordinators, by their reachability and by the health and speed of their disks.</summary>
internal sealed class CoordinatorSelector(
    NodeContext node, ReplicaClient replicas, FailureDetector detector, PeerStatusTable statuses, BrokenLinkDetector links)
{
    private readonly FullDiskTracker _fullDisks = new(node.Time);

    private enum ReplicaCondition
    {
        Good,
        Slow,
        BrokenLink,
        Full,
        Faulty,
    }

    internal void OnStoreFull(string nodeId) => _fullDisks.Add(nodeId);

    internal bool IsReachable(string nodeId) => !detector.IsSuspect(nodeId);

    internal bool IsResponsive(RunningOperation operation, string nodeId) => IsReachable(nodeId) && !operation.SilentIds.Contains(nodeId);

    /// <summary>
    /// Returns the key's reachable replicas in the order in which they are asked to act as Paxos proposer: by the condition of their disks
    /// and links, and then in <see cref="ClusterView.ProposerOrderOf"/>. A failover could not replace this, because only the proposer that
    /// has begun a transaction can decide it. Each replica's own report counts, rather than this node's measurements, so that all nodes
    /// choose the same proposer. Only a read, which competes for no ballot, asks a replica last that this node takes for frozen.
    /// </summary>
    internal ImmutableArray<string> RankProposers(RunningOperation operation)
    {
        var replicaIds = operation.View.ProposerOrderOf(operation.Key);
        if (operation.Operation is { IsRead: true } && replicaIds is [var firstId, ..] && replicas.IsAvoidedByReads(firstId))
        {
            return [.. ResponsiveOf(operation, replicaIds).OrderBy(replicas.IsAvoidedByReads).ThenBy(ConditionOf)];
        }

        foreach (var nodeId in replicaIds)
        {
            if (!IsResponsive(operation, nodeId) || ConditionOf(nodeId) != ReplicaCondition.Good)
            {
                return [.. ResponsiveOf(operation, replicaIds).OrderBy(ConditionOf)];
            }
        }

        return replicaIds;
    }

    private IEnumerable<string> ResponsiveOf(RunningOperation operation, ImmutableArray<string> nodeIds) =>
        nodeIds.Except(operation.SilentIds).Where(IsReachable);

    /// <summary>Returns whether a majority of the key's replicas is reachable, and can store a proposal.</summary>
    internal bool HasHealthyMajority(RunningOperation operation) => Majority.IsReachedBy(
        operation.View.WriteGroupsOf(operation.Key),
        (Selector: this, Operation: operation),
        static (state, nodeId) => state.Selector.IsResponsive(state.Operation, nodeId) && state.Selector.HasHealthyDisk(nodeId),
        quorumSize: 1);

    /// <summary>Returns whether a replica is expected to respond to a proposer. One with a full disk still reads, and aborts.</summary>
    internal bool IsWorking(string nodeId) => IsReachable(nodeId) && ConditionOf(nodeId) != ReplicaCondition.Faulty;

    /// <summary>Only a replica's own report counts, because one that has rejected a large value can still store a small patch.</summary>
    private bool HasHealthyDisk(string nodeId) =>
        (nodeId == node.SelfId ? node.Disk.State : statuses.HealthOf(nodeId)?.Disk)
            is not (DiskState.Full or DiskState.Stalled or DiskState.Failing);

    private ReplicaCondition ConditionOf(string nodeId)
    {
        var (state, isSlow, hasBrokenLink) = nodeId == node.SelfId
            ? (node.Disk.State, node.Disk.IsSlow, links.HasBrokenLink)
            : ReportOf(statuses.HealthOf(nodeId));
        return state switch
        {
            DiskState.Stalled or DiskState.Failing => ReplicaCondition.Faulty,
            _ when state == DiskState.Full || _fullDisks.Contains(nodeId) => ReplicaCondition.Full,
            _ when hasBrokenLink => ReplicaCondition.BrokenLink,
            _ => isSlow ? ReplicaCondition.Slow : ReplicaCondition.Good,
        };

        static (DiskState, bool, bool) ReportOf(NodeHealth? health) =>
            health is null ? (DiskState.Healthy, false, false) : (health.Disk, health.IsDiskSlow, health.HasBrokenLink);
    }

    internal bool ShouldCoordinateWrite(RunningOperation operation) => NeedsProposersNode(operation)
        ? RankProposers(operation).FirstOrDefault() == node.SelfId
        : operation.PreferenceList.ReplicaIds.Contains(node.SelfId) && !node.Disk.IsFaulty && !HasSlowLocalDisk(operation);

    /// <summary>
    /// Whether a quorum put inherits an expiry, which a renewal may be extending. Only on the same node is one of them sure to notice the
    /// other; see <see cref="OrderedWriteCoordinator"/>.
    /// </summary>
    private bool NeedsProposersNode(RunningOperation operation) =>
        operation.Operation is WriteKey { KeepsExpiry: true } && HasHealthyMajority(operation);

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
    /// Returns the key's other replicas in the order in which they are asked to coordinate a write: healthy ones first, then those with
    /// a broken link, then suspected ones, then those with a full or faulty disk. With sloppy quorums, suspected replicas are left out.
    /// </summary>
    internal IEnumerable<string> RankCoordinators(RunningOperation operation)
    {
        if (NeedsProposersNode(operation))
        {
            return RankProposers(operation).Remove(node.SelfId);
        }

        var otherIds = operation.PreferenceList.ReplicaIds.Where(nodeId => nodeId != node.SelfId);
        return ReplicaOrder.MoveSlowToEnd([.. otherIds.Select(WithWriteLatency)])
            .Where(nodeId => !node.Options.SloppyQuorum || !detector.IsSuspect(nodeId))
            .OrderBy(RankOf);
    }

    private int RankOf(string nodeId) => ConditionOf(nodeId) switch
    {
        >= ReplicaCondition.Full => 3,
        _ when detector.IsSuspect(nodeId) => 2,
        ReplicaCondition.BrokenLink => 1,
        _ => 0,
    };
}
