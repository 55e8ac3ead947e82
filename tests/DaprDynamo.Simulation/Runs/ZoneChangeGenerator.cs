using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Faults;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Gives the machines zones in some of the runs with ring changes, and has the operator apply them between the others.</summary>
internal static class ZoneChangeGenerator
{
    private const double RunShare = 0.35;

    internal static RunOptions AddTo(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("zones");
        if (run.Changes.Kinds.Count == 0 || !random.Chance(RunShare))
        {
            return run;
        }

        var changes = run.Changes with
        {
            Kinds = [.. run.Changes.Kinds, .. Enumerable.Repeat(OperatorAction.ChangeZones, (run.Changes.Kinds.Count + 1) / 2)],
            MaxCount = run.Changes.MaxCount + 1,
            ZoneCount = random.Pick([2, 3, 3, 4]),
        };
        return run with { Changes = changes };
    }

    /// <summary>Picks a machine's setting. A few machines of a run with zones have none.</summary>
    internal static string PickZone(RingChangeOptions changes, Random random) =>
        changes.ZoneCount == 0 || random.Chance(0.02) ? ZonePlans.DefaultZone : $"zone-{random.Next(changes.ZoneCount)}";
}
