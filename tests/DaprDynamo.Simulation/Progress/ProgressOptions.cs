using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Progress;

/// <summary>Selects the parts of the <see cref="ProgressCheck"/> that a run includes.</summary>
/// <param name="AfterFaults">Whether the fault phase ends with only a majority healed.</param>
/// <param name="AfterReaping">Whether the run ends with operations on keys that have just been reaped.</param>
internal sealed record ProgressOptions(bool AfterFaults, bool AfterReaping)
{
    internal static readonly ProgressOptions None = new(AfterFaults: false, AfterReaping: false);

    internal static RunOptions AddTo(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("progress options");

        // The stricter guarantees of mirrors hold only under the faults that their runs select.
        var mayAddFaults = run.Mirrors is null or { Guarantee: MirrorGuarantee.Convergence };
        return run with
        {
            Progress = new(AfterFaults: random.Chance(0.5) && mayAddFaults, AfterReaping: random.Chance(0.3)),
            Disks = run.Disks with { HasReserve = random.Chance(0.5) },
        };
    }
}
