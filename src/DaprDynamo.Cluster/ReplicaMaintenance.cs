using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transfers;

namespace DaprDynamo.Cluster;

/// <summary>
/// Creates the background components that make replicas converge and keep them intact: hinted handoff, anti-entropy, repair of corrupt
/// records, and tombstone reaping.
/// </summary>
internal sealed class ReplicaMaintenance
{
    internal ReplicaMaintenance(
        NodeContext node, RingEpochTracker epochs, LocalState local, PeerServices peers, RingChangeBarrier barrier,
        KeyStateTransfer transfer, ReapingGate reapingGate, Random random)
    {
        ExchangeResponder = new ExchangeResponder(node, local.Records.Index);
        TombstoneResponder = new TombstoneResponder(node, local.Records, local.Registers, local.Hints, reapingGate);
        var merger = new KeyStateMerger(node, local.Registers, peers.Client);
        var registerRepair = new RegisterRepair(node, local.Registers, merger, peers.Client, peers.Detector);
        CorruptRecordRepair = new RecordRepair(node, local.Records, local.Losses, registerRepair, peers.Client, peers.Detector);
        var pages = new PageRepair(node, local.Records.Index, transfer);
        ExchangeScheduler = new ExchangeScheduler(node, local.Records.Index, pages, peers.Client, peers.Detector, peers.Statuses, random);
        Reaper = new TombstoneReaper(
            node, local.Records, local.Registers, peers.Client, peers.Detector, peers.Statuses, peers.Reports, TombstoneResponder);
        var handoff = new HintedHandoff(node, epochs, local.Hints, peers.Client, peers.Detector, barrier);
        Scrubber = new Scrubber(node, local.Store, local.Records, local.Registers);
        var dropper = new ExpiredValueDropper(node, local.Records, local.Hints, TombstoneResponder);
        var droppedBallots = new DroppedBallotFollower(node, local.Registers, peers.Statuses);
        Loops =
        [
            new("hinted-handoff", handoff.RunAsync),
            new("scrub", Scrubber.RunAsync),
            new("corrupt-record-repair", CorruptRecordRepair.RunAsync),
            new("anti-entropy", ExchangeScheduler.RunAsync),
            new("tombstone-reaping", Reaper.RunAsync),
            new("expired-value-cleanup", dropper.RunRecordLoopAsync),
            new("expired-hint-cleanup", dropper.RunHintLoopAsync),
            new("dropped-ballot-sync", droppedBallots.RunAsync),
        ];
    }

    /// <summary>Responds to the anti-entropy requests of peers.</summary>
    internal ExchangeResponder ExchangeResponder { get; }

    /// <summary>Responds to the requests of peers that reap tombstones.</summary>
    internal TombstoneResponder TombstoneResponder { get; }

    /// <summary>Restores corrupt local records from the other replicas.</summary>
    internal RecordRepair CorruptRecordRepair { get; }

    /// <summary>Checks the stored data for corruption.</summary>
    internal Scrubber Scrubber { get; }

    /// <summary>Starts this node's anti-entropy exchanges.</summary>
    internal ExchangeScheduler ExchangeScheduler { get; }

    /// <summary>Reaps the tombstones of the keys for which this node is the first replica.</summary>
    internal TombstoneReaper Reaper { get; }

    /// <summary>The background loops, which run until the node stops.</summary>
    internal IReadOnlyList<NamedLoop> Loops { get; }
}
