using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transfers;

namespace DaprDynamo.Cluster;

/// <summary>
/// Creates the components that take part in ring changes. They lead and approve changes, copy the partitions that the node gains, and
/// delete those that it loses. <see cref="RingChangeCoordinator"/> describes the protocol.
/// </summary>
internal sealed class RingMaintenance
{
    private readonly NodeContext _node;
    private readonly RegisterStore _registers;
    private readonly RingEpochTracker _ringEpochTracker;

    internal RingMaintenance(
        NodeContext node, RingEpochTracker epochs, LocalState local, PeerServices peers, RingChangeBarrier barrier, MemberGossip gossip,
        Random random)
    {
        _node = node;
        _registers = local.Registers;
        _ringEpochTracker = epochs;
        var handoff = new RecordHandoff(node, local.Records, peers.Client);
        TransferSource = new TransferSource(node, epochs, local.Records, local.Registers);
        Merger = new KeyStateMerger(node, local.Registers, peers.Client);
        Transfer = new KeyStateTransfer(node, peers.Client, TransferSource, Merger, handoff, local.Records.Index);
        var leaveHandoff = new LeaveHandoff(node, local.Records, local.Losses, barrier, Transfer);
        var copy = new PartitionCopier(node, peers.Statuses, Transfer, barrier);
        var copyRepair = new IncompleteCopyRepair(node, peers.Detector, Transfer);
        OwnershipTransfer = new OwnershipTransfer(node, local.Hints, barrier, copy, copyRepair, leaveHandoff);
        Leases = new RingChangeLeases(node.Members, peers.Detector, peers.Statuses, node.Time);
        var proposals = new RingChangeProposer(node, peers.Client, peers.Statuses, barrier, Leases);
        var leader = new RingChangeLeader(
            node, peers.Client, peers.Detector, peers.Statuses, barrier, OwnershipTransfer, leaveHandoff, local.Hints);
        Leave = new LeaveRequest(node, peers.Reports, proposals, leaveHandoff, gossip);
        Coordinator = new RingChangeCoordinator(node, peers.Client, peers.Detector, Leases, proposals, leader, Leave, gossip, random);
        var registerCleaner = new OrphanedRegisterCleaner(node, local.Records, local.Registers, peers.Detector, peers.Statuses);
        var orphans = new OrphanedRecordCleaner(node, local.Records, peers.Detector, barrier, handoff, registerCleaner);
        Loops =
        [
            new("ring-changes", Coordinator.RunAsync),
            new("partition-transfer", OwnershipTransfer.RunAsync),
            new("orphaned-record-cleanup", orphans.RunAsync),
        ];
    }

    /// <summary>Drives joins, leaves, removals and rebalancing.</summary>
    internal RingChangeCoordinator Coordinator { get; }

    /// <summary>An operator's request that this node leave.</summary>
    internal LeaveRequest Leave { get; }

    /// <summary>Copies the partitions that the node gains, or must restore after losing its disk.</summary>
    internal OwnershipTransfer OwnershipTransfer { get; }

    /// <summary>Approves or rejects the ring changes that members propose.</summary>
    internal RingChangeLeases Leases { get; }

    /// <summary>Serves pages of this node's partitions to the members that copy them.</summary>
    internal TransferSource TransferSource { get; }

    /// <summary>Copies pages of partitions between this node and a peer.</summary>
    internal KeyStateTransfer Transfer { get; }

    /// <summary>Stores the state of keys that other members hand over.</summary>
    internal KeyStateMerger Merger { get; }

    /// <summary>The background loops, which run until the node stops.</summary>
    internal IReadOnlyList<NamedLoop> Loops { get; }

    /// <summary>
    /// This node's response to a heartbeat. The caller adds the health report and the counters that detect a restored backup (disk
    /// watermarks).
    /// </summary>
    internal Pong HeartbeatResponse => new(_node.Clock.Now, Status)
    {
        WallClockUnixMs = _node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        StartOrderTimeMs = _node.StartOrders.ReportedMs,
        ReleaseNumber = Pong.CurrentReleaseNumber,
        HoldsUpgrade = _node.Members.Options.HoldsUpgrade,
        HighestDroppedBallotNumber = _registers.HighestDroppedBallotNumber,
    };

    /// <summary>The node's progress in ring changes, which it reports in every heartbeat response.</summary>
    internal MemberStatus Status => StatusIn(_node.Members.Current);

    private MemberStatus StatusIn(ClusterView view) => new(
        view.MembershipDigest, _ringEpochTracker.OldestActiveEpoch, OwnershipTransfer.LastTransferredRingEpoch,
        _node.Members.PersistedEpoch, OwnershipTransfer.Progress)
    {
        RingDigest = view.RingDigest,
        IncompletePartitionCount = _node.Recovery.GetIncompleteCopies(view).Count,
        PreviousOwnersToCopyFrom = _node.Recovery.GetOwnersStillToCopyFrom(view),
    };
}
