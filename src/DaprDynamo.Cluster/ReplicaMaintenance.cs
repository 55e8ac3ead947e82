using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Replication;

namespace DaprDynamo.Cluster;

/// <summary>What keeps the replicas of a key the same without a client's doing: hints, hash trees and exchanges, repairs of the disk, tombstones.</summary>
internal sealed class ReplicaMaintenance
{
    internal ReplicaMaintenance(
        NodeContext node, EpochTracker views, LocalReplica local, ReplicaClient replicas, Confirmations confirmations, RestoredBackupCheck backupCheck, Random random)
    {
        Comparisons = new ExchangeResponder(node, local.Records);
        Tombstones = new TombstoneResponder(node, local);
        Repair = new RecordRepair(node, local.Records, new RegisterRepair(node, local.Registers, replicas), replicas);
        Exchanges = new ExchangeScheduler(node, local, replicas, random);
        Reaper = new TombstoneReaper(node, local, replicas, Tombstones);
        var handoff = new HintedHandoff(node, views, local.Hints, replicas, confirmations);
        var builder = new HashTreeBuilder(node, local.Records);
        Loops =
        [
            backupCheck.Before(handoff.RunAsync), builder.RunAsync, Repair.RunAsync, backupCheck.Before(Exchanges.RunAsync), backupCheck.Before(Reaper.RunAsync),
        ];
    }

    /// <summary>Compares what the node holds with what a peer says it holds.</summary>
    internal ExchangeResponder Comparisons { get; }

    /// <summary>Says for others whether a tombstone may go.</summary>
    internal TombstoneResponder Tombstones { get; }

    /// <summary>Restores records that the disk has damaged.</summary>
    internal RecordRepair Repair { get; }

    /// <summary>Anti-entropy.</summary>
    internal ExchangeScheduler Exchanges { get; }

    /// <summary>Lets this node's tombstones go.</summary>
    internal TombstoneReaper Reaper { get; }

    /// <summary>The work in the background.</summary>
    internal IReadOnlyList<Func<CancellationToken, Task>> Loops { get; }
}
