using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Recovery;

namespace DaprDynamo.Cluster;

/// <summary>The parts of a node that decide whether it can be relied on: readiness, the disk monitor and the ok-to-stop check.</summary>
internal sealed class HealthMonitoring
{
    internal HealthMonitoring(
        NodeContext node, LocalState local, PeerServices peers, MemberGossip gossip, RingMaintenance ring, ReplicaMaintenance maintenance)
    {
        var catchUp = new CatchUpTracker(node, peers.Statuses, maintenance.ExchangeScheduler);
        Readiness = new ReadinessMonitor(
            node, gossip, local.Hints, peers.Detector, peers.Statuses, peers.Links, ring.OwnershipTransfer, ring.Coordinator, ring.Leave,
            catchUp);
        StopCheck = new StopCheck(node, gossip, ring.Coordinator, local.Hints, local.Losses, peers.Client, maintenance.ExchangeScheduler);
        DiskMonitor = new DiskMonitor(node, local.Store, peers.Statuses);
    }

    internal ReadinessMonitor Readiness { get; }

    internal StopCheck StopCheck { get; }

    internal DiskMonitor DiskMonitor { get; }
}
