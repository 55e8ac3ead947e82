using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Recovery;

namespace DaprDynamo.Cluster;

/// <summary>Creates the components that detect and handle a rollback of the node's data directory.</summary>
internal sealed class NodeRecovery
{
    internal NodeRecovery(NodeContext node, LocalState local, PeerServices peers, ReapingGate reapingGate, Random random)
    {
        Generations = new StorageGenerations(node, local.Records, random);
        var purger = new RestoredDataPurger(node, local.Records, local.Registers, local.Hints, peers.Client, peers.Detector);
        Rollbacks = new RollbackHandler(node, Generations, new RollbackProbe(node, peers.Client), purger);
        Watermarks = new DiskWatermarkUpdater(node, local.Records, local.Hints, peers.Statuses, peers.Detector, reapingGate);
    }

    internal StorageGenerations Generations { get; }

    internal RollbackHandler Rollbacks { get; }

    internal DiskWatermarkUpdater Watermarks { get; }
}
