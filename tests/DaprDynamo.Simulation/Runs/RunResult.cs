using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Backups;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>The result of one run.</summary>
internal sealed record RunResult(RunOptions Options)
{
    /// <summary>The invariant violations, with the most fundamental first; empty if the run passed.</summary>
    internal required IReadOnlyList<string> Violations { get; init; }

    /// <summary>A hash of the run's events, which is the same on every run of the seed.</summary>
    internal required ulong Digest { get; init; }

    internal required TimeSpan SimulatedTime { get; init; }

    internal required long Events { get; init; }

    /// <summary>The number of client operations by status. A null status counts those without a response.</summary>
    internal required IReadOnlyList<(OperationStatus? Status, int Count)> Operations { get; init; }

    internal IReadOnlyList<TransactionEntry> Transactions { get; init; } = [];

    /// <summary>The requests on the <see cref="Ledger"/> keys.</summary>
    internal IReadOnlyList<TransactionEntry> Patches { get; init; } = [];

    internal IReadOnlyList<TakenBackup> Backups { get; init; } = [];

    /// <summary>The requests of the progress check, and how many further attempts they needed.</summary>
    internal (int Count, int Retries) Probes { get; init; }

    internal required FaultCounts Faults { get; init; }

    internal required NetworkCounts Network { get; init; }

    internal required DiskCounts Disks { get; init; }

    /// <summary>The engines' statistics, by name.</summary>
    internal required IReadOnlyDictionary<string, long> EngineStatistics { get; init; }

    /// <summary>The number of ring changes by kind.</summary>
    internal IReadOnlyDictionary<string, long> RingChangeCounts { get; init; } = new Dictionary<string, long>();

    /// <summary>The distinct pairs of faults that protocol steps triggered.</summary>
    internal IReadOnlyCollection<FaultPair> FaultPairs { get; init; } = [];

    /// <summary>
    /// Counts how many reads, writes and listings were really checked. Some invariants apply only to some runs, so their checks could
    /// otherwise pass vacuously.
    /// </summary>
    internal CheckCoverage Coverage { get; init; } = CheckCoverage.None;

    internal bool Passed => Violations.Count == 0;
}
