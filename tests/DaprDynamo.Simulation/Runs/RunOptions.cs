using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>The configuration of one run, generated from its seed by <see cref="RunOptionsGenerator"/>.</summary>
internal sealed record RunOptions
{
    public required long Seed { get; init; }

    /// <summary>The invariant that the run is tuned to test.</summary>
    public RunAim Aim { get; init; }

    /// <summary>The protocols in which the run injects pairs of faults; null for a general run.</summary>
    public PairFocus? Focus { get; init; }

    public required int Nodes { get; init; }

    public required int Partitions { get; init; }

    public required QuorumSettings Quorum { get; init; }

    /// <summary>The options of every node's engine.</summary>
    public required StorageNodeOptions Engine { get; init; }

    public required ClientOptions Clients { get; init; }

    public required NetworkOptions Network { get; init; }

    public required DiskOptions Disks { get; init; }

    public required FaultOptions Faults { get; init; }

    /// <summary>The faults that protocol steps trigger.</summary>
    public StepFaultOptions StepFaults { get; init; } = StepFaultOptions.None;

    /// <summary>The restore of data directories; null for none.</summary>
    public RestoreOptions? Restore { get; init; }

    /// <summary>Each node's seed list if the nodes bootstrap the cluster themselves; null for a preformed cluster.</summary>
    public IReadOnlyList<IDiscovery>? SeedLists { get; init; }

    /// <summary>The release that the member records of a preformed cluster show when the run starts.</summary>
    public Feature InitialFeature { get; init; } = Feature.Release9;

    /// <summary>The ring changes that the simulated operator makes.</summary>
    public RingChangeOptions Changes { get; init; } = RingChangeOptions.None;

    /// <summary>A long network partition during the ring changes; null for none.</summary>
    public LongNetworkPartitionOptions? LongPartition { get; init; }

    /// <summary>How keys are listed during the workload; null for no listings.</summary>
    public ListOptions? Lists { get; init; }

    /// <summary>The options of the clients that watch a key prefix and keep a local copy of it; null if the run has none.</summary>
    public MirrorOptions? Mirrors { get; init; }

    /// <summary>The transactions; null for none.</summary>
    public TransactionOptions? Transactions { get; init; }

    /// <summary>The consistent backups; null for none.</summary>
    public BackupOptions? Backups { get; init; }

    /// <summary>When the run checks that requests succeed.</summary>
    public ProgressOptions Progress { get; init; } = ProgressOptions.None;

    /// <summary>The long pauses in the clients' work; null for none.</summary>
    public QuietPhases? QuietPhases { get; init; }

    /// <summary>The bug that is injected into the nodes.</summary>
    public InjectedBug Bug { get; init; }

    /// <summary>How long a healed cluster may take to converge.</summary>
    internal TimeSpan MaxConvergenceTime { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>
    /// The number of simulator events after which a run fails as endless. The largest observed run, with sixteen nodes, needed half as
    /// many.
    /// </summary>
    internal long MaxEvents { get; init; } = 6_000_000;

    /// <summary>Formats the options for the trace, one group per line.</summary>
    internal IEnumerable<string> Describe() =>
    [
        Focus is null ? $"seed {Seed}, aim {Aim}" : $"seed {Seed}, pairs of faults in {Focus}",
        $"{Nodes} nodes, Q = {Partitions}, N/R/W = {Quorum.Replicas}/{Quorum.ReadQuorum}/{Quorum.WriteQuorum}, "
            + $"{(Engine.SloppyQuorum ? "sloppy" : "strict")}",
        $"{Engine}",
        $"{Clients}",
        $"{Network}",
        $"{Disks}",
        $"{Faults}",
        $"{StepFaults}",
        Restore?.ToString() ?? "no restore",
        $"{Changes}",
        $"{LongPartition?.ToString() ?? "no long network partition"}",
        Lists?.ToString() ?? "no lists",
        Mirrors?.ToString() ?? "no mirrors",
        Transactions?.ToString() ?? "no transactions",
        Backups?.ToString() ?? "no backups",
        $"{Progress}",
        QuietPhases?.ToString() ?? "no quiet phases",
        SeedLists is null ? "preformed cluster" : "the nodes bootstrap the cluster",
        $"initial feature: {InitialFeature}",
        $"injected bug: {Bug}",
    ];
}
