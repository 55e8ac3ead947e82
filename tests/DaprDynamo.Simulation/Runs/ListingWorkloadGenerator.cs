using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Adds key listings, half of them filtered, to some runs, and to a larger share of the runs with ring changes.</summary>
internal static class ListingWorkloadGenerator
{
    private const double ListingRunShare = 0.1;
    private const double ListingRunShareWithRingChanges = 0.4;

    internal static RunOptions Of(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("lists");
        return random.Chance(run.Changes.Kinds.Count > 0 ? ListingRunShareWithRingChanges : ListingRunShare)
            ? run with { Lists = NextOptions(random) }
            : run;
    }

    private static ListOptions NextOptions(Random random) =>
        new(random.BetweenMs(20, 500), random.Pick([1, 3, 100])) { FilterShare = 0.5, UsesIndex = random.Chance(0.7) };
}
