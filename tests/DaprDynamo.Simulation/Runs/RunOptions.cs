using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Network;

namespace DaprDynamo.Simulation.Runs;

/// <summary>What one seed's run is like. Everything here is drawn from the seed: see <see cref="RunOptionsDraw"/>.</summary>
internal sealed record RunOptions
{
    public required long Seed { get; init; }

    /// <summary>Which invariant the run was made to put to the test.</summary>
    public RunAim Aim { get; init; }

    public required int Nodes { get; init; }

    public required int Partitions { get; init; }

    public required QuorumSettings Quorum { get; init; }

    /// <summary>How the engines work.</summary>
    public required StorageNodeOptions Engine { get; init; }

    public required ClientOptions Clients { get; init; }

    public required NetworkOptions Network { get; init; }

    public required DiskOptions Disks { get; init; }

    public required FaultOptions Faults { get; init; }

    /// <summary>What each of the nodes was told of the others, when they are to form the cluster by themselves; null when it is there as the run begins.</summary>
    public IReadOnlyList<IDiscovery>? SeedLists { get; init; }

    /// <summary>Who comes and goes.</summary>
    public ChangeOptions Changes { get; init; } = ChangeOptions.None;

    /// <summary>Who is cut off while the ring changes; null for nobody.</summary>
    public LongCutOptions? LongCut { get; init; }

    /// <summary>How keys are listed meanwhile; null for not at all.</summary>
    public ListOptions? Lists { get; init; }

    /// <summary>The clients that mirror a prefix; null for none.</summary>
    public MirrorOptions? Mirrors { get; init; }

    /// <summary>The long pauses in the clients' work; null for none.</summary>
    public QuietPhases? QuietPhases { get; init; }

    /// <summary>What is wrong with the nodes on purpose.</summary>
    public PlantedMistake Mistake { get; init; }

    /// <summary>How long a healed cluster may take to converge.</summary>
    internal TimeSpan MaxConvergenceTime { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>A run that has not ended by then never will: sixteen nodes with quick heartbeats on a slow network have needed half as many.</summary>
    internal long MaxEvents { get; init; } = 6_000_000;

    /// <summary>Who needs the copies to outlive a disk: at least two of every acknowledged write.</summary>
    internal int MinWriteCopies => Clients.MinWriteQuorum;

    /// <summary>A copy of the options as the trace shows them, one a line.</summary>
    internal IEnumerable<string> Describe() =>
    [
        $"seed {Seed}, made for {Aim}",
        $"{Nodes} nodes, Q = {Partitions}, N/R/W = {Quorum.Replicas}/{Quorum.ReadQuorum}/{Quorum.WriteQuorum}, {(Engine.SloppyQuorum ? "sloppy" : "strict")}",
        $"{Engine}",
        $"{Clients}",
        $"{Network}",
        $"{Disks}",
        $"{Faults}",
        $"{Changes}",
        $"{LongCut?.ToString() ?? "no long cut"}",
        Lists?.ToString() ?? "no lists",
        Mirrors?.ToString() ?? "no mirrors",
        QuietPhases?.ToString() ?? "no quiet phases",
        SeedLists is null ? "the cluster is there" : "the nodes form the cluster",
        $"planted mistake: {Mistake}",
    ];
}
