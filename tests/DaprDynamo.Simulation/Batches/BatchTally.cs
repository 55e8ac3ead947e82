using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Batches;

/// <summary>A seed whose run failed, with the first invariant violation and the total number of violations.</summary>
internal sealed record FailedSeed(long Seed, string Violation, int Violations);

/// <summary>Aggregates the results of a batch of runs. Several threads may add results concurrently.</summary>
internal sealed class BatchTally
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, long> _operations = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _faultsByName = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _engineCounts = new(StringComparer.Ordinal);
    private readonly FaultCounts _faults = new();
    private volatile ImmutableList<FailedSeed> _failures = [];

    internal int SeedCount { get; private set; }

    internal int RepeatedSeedCount { get; private set; }

    internal TimeSpan SimulatedTime { get; private set; }

    internal long Events { get; private set; }

    /// <summary>
    /// The XOR of the event hashes (digests) of all runs, so that it does not depend on the order in which the runs finish.
    /// </summary>
    internal ulong Digest { get; private set; }

    internal IReadOnlyDictionary<string, long> Operations => _operations;

    internal IReadOnlyDictionary<string, long> Faults => _faultsByName;

    internal IReadOnlyDictionary<string, long> EngineStatistics => _engineCounts;

    /// <summary>
    /// Counts how many reads, writes and listings were really checked. Some invariants apply only to some runs, so their checks could
    /// otherwise pass vacuously.
    /// </summary>
    internal CheckCoverage Coverage { get; private set; } = CheckCoverage.None;

    internal IReadOnlyList<FailedSeed> Failures => [.. _failures.OrderBy(failure => failure.Seed)];

    internal PairCoverage Pairs { get; } = new();

    internal int FailureCount => _failures.Count;

    internal void Add(RunResult result, RunResult? repeated)
    {
        lock (_lock)
        {
            SeedCount++;
            SimulatedTime += result.SimulatedTime;
            Events += result.Events;
            Digest ^= result.Digest;
            Coverage = Coverage.Plus(result.Coverage);
            _faults.Add(result.Faults);
            AddFaults(result);
            Pairs.Add(result.FaultPairs);
            foreach (var (name, count) in result.EngineStatistics)
            {
                Add(_engineCounts, name, count);
            }

            foreach (var (name, count) in result.RingChangeCounts)
            {
                Add(_faultsByName, $"ring: {name}", count);
            }

            foreach (var (status, count) in result.Operations)
            {
                Add(_operations, NameOf(status), count);
            }

            Add(_operations, "progress probes", result.Probes.Count);
            Add(_operations, "retries of probes", result.Probes.Retries);
            foreach (var entry in result.Transactions)
            {
                Add(_operations, $"transaction {NameOf((entry.Result ?? entry.Responses.LastOrDefault())?.Outcome.Status)}", 1);
            }

            foreach (var entry in result.Patches.Where(static entry => entry.HasWrites))
            {
                Add(_operations, $"patch {NameOf((entry.Result ?? entry.Responses.LastOrDefault())?.Outcome.Status)}", 1);
            }

            foreach (var backup in result.Backups)
            {
                Add(_operations, backup.NotConsistentReason is null ? "consistent backup" : "other backup", 1);
            }

            if (repeated is not null)
            {
                RepeatedSeedCount++;
                if (repeated.Digest != result.Digest)
                {
                    _failures = _failures.Add(
                        new(
                            result.Options.Seed,
                            $"The run is not deterministic. Its digests were {result.Digest:x16} and {repeated.Digest:x16}.",
                            1));
                }
            }

            if (!result.Passed)
            {
                _failures = _failures.Add(new(result.Options.Seed, result.Violations[0], result.Violations.Count));
            }
        }
    }

    private static string NameOf(OperationStatus? status) => status?.ToString() ?? "NoResponse";

    private static void Add(SortedDictionary<string, long> counts, string name, long count) =>
        counts[name] = counts.GetValueOrDefault(name) + count;

    private void AddFaults(RunResult result)
    {
        foreach (var kind in Enum.GetValues<FaultKind>())
        {
            Add(_faultsByName, kind.ToString(), result.Faults[kind]);
        }

        Add(_faultsByName, "message dropped by a partition", result.Network.Cut);
        Add(_faultsByName, "message lost", result.Network.Lost);
        Add(_faultsByName, "message duplicated", result.Network.Duplicated);
        Add(_faultsByName, "message duplicated late", result.Network.LateDuplicates);
        Add(_faultsByName, "message rejected by a full queue", result.Network.Overloads);
        Add(_faultsByName, "message delayed", result.Network.Stragglers);
        Add(_faultsByName, "change lost in a crash", result.Disks.ChangesLostInCrashes);
        Add(_faultsByName, "change stored but unacknowledged", result.Disks.ChangesKeptUnacknowledged);
        Add(_faultsByName, "change rejected by a full disk", result.Disks.RejectedFull);
        Add(_faultsByName, "change rejected by a busy store", result.Disks.RejectedBusy);
        Add(_faultsByName, "corruption found", result.Disks.CorruptionsFound);
        Add(_faultsByName, "corruption repaired", result.Disks.CorruptionsRepaired);
    }
}
