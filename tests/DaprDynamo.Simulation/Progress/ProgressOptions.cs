using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Progress;

/// <summary>Selects the parts of the <see cref="ProgressCheck"/> that a run includes.</summary>
/// <param name="AfterFaults">Whether the fault phase ends with only a majority healed.</param>
/// <param name="AfterReaping">Whether the run ends with operations on keys that have just been reaped.</param>
internal sealed record ProgressOptions(bool AfterFaults, bool AfterReaping)
{
    internal static readonly ProgressOptions None = new(AfterFaults: false, AfterReaping: false);

    /// <summary>Whether the run ends with transactions on many keys that expire one after another.</summary>
    public bool OnExpiringKeys { get; init; }

    internal static RunOptions AddTo(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("progress options");

        // The stricter guarantees of mirrors hold only under the faults that their runs select.
        var mayAddFaults = run.Mirrors is null or { Guarantee: MirrorGuarantee.Convergence };
        var mayExpire = !run.Faults.Kinds.Contains(FaultKind.ClockJump);
        var progress = new ProgressOptions(AfterFaults: random.Chance(0.5) && mayAddFaults, AfterReaping: random.Chance(0.3));
        return run with
        {
            Disks = run.Disks with { HasReserve = random.Chance(0.5) },
            Progress = progress with { OnExpiringKeys = random.Chance(0.25) && mayExpire && AllowsLargeTransactions(run) },
        };
    }

    /// <summary>
    /// With a shorter message lifetime, the replicas reject a transaction's commits as too old, and every locked key must be prepared
    /// again. The product's lifetime is two minutes. The limit is empirical: investigate a failure above it instead of raising it.
    /// </summary>
    internal static bool MessagesOutliveAnAttempt(RunOptions run) => run.Engine.MessageLifetimeMs >= 2_000;

    /// <summary>A node that handles only a few keys at a time rejects hundreds of them, or exceeds the timeout.</summary>
    private static bool AllowsLargeTransactions(RunOptions run) => MessagesOutliveAnAttempt(run) && run is
    {
        Engine.Capacity: { ConcurrentBatchOperations: >= 100, MaxSmallRecordSizeBytes: >= 100, MaxBundleResponseSizeBytes: >= 100 },
        Engine.Capacity.MaxForwardedResultsSizeBytes: >= 100_000,
        Engine.MaxBackgroundTasks: >= 1_000,
        Disks.MaxChanges: >= 100,
    };
}
