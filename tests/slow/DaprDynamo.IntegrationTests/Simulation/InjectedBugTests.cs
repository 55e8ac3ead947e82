using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Runs;
using Xunit;

namespace DaprDynamo.IntegrationTests.Simulation;

/// <summary>Proves that the checkers work, by injecting bugs that they must detect.</summary>
public class InjectedBugTests(ITestOutputHelper output)
{
    // Where to start the searches that are long from seed 1: at the seed that last revealed the bug, which the test prints. An outdated
    // entry only costs time, because the search continues from it.
    private static readonly Dictionary<InjectedBug, long> FirstSeeds = new()
    {
        [InjectedBug.KeepsItsGenerationWithoutItsDisk] = 5,
        [InjectedBug.RemovesNewerHints] = 257,
        [InjectedBug.HandsHintsToOldOwnersOnly] = 64,
        [InjectedBug.TakesStaleEpochs] = 14,
        [InjectedBug.OverlooksThatItsDiskIsOlder] = 4,
        [InjectedBug.CutsComparisonsShort] = 4,
        [InjectedBug.LeavesWithRecords] = 5,
        [InjectedBug.IgnoresHintsForOthers] = 115,
        [InjectedBug.LosesSomePulledPages] = 7,
        [InjectedBug.RevivesRemovedMembers] = 12,
        [InjectedBug.CopiesFromOneMember] = 10,
        [InjectedBug.ForgetsPromisesOnRestart] = 86,
        [InjectedBug.AcceptsEveryProposal] = 221,
        [InjectedBug.CountsWithoutItsDisk] = 101,
        [InjectedBug.ShowsUndecidedWrites] = 82,
        [InjectedBug.IgnoresUnconditionalDeletes] = 5,
        [InjectedBug.SkipsReadBeforeCondition] = 52,
        [InjectedBug.TrustsMajorityAfterTakeover] = 5,
    };

    public static TheoryData<string> Mistakes { get; } = [.. BugSearch.All.Select(hunt => hunt.Bug.ToString())];

    [Theory]
    [MemberData(nameof(Mistakes))]
    [Trait("Tier", "Release")]
    public void Injected_bug_is_caught_by_its_checker(string mistake) => AssertIsCaught(Enum.Parse<InjectedBug>(mistake));

    [Fact]
    public void Write_that_is_acknowledged_before_its_sync_is_caught() => AssertIsCaught(InjectedBug.AcknowledgesBeforeSync);

    [Fact]
    public void Every_injected_bug_has_a_test() =>
        Assert.Equal(
            Enum.GetValues<InjectedBug>().Where(mistake => mistake != InjectedBug.None),
            BugSearch.All.Select(hunt => hunt.Bug).Order());

    /// <summary>
    /// Searches for a random seed that reveals the injected bug, instead of pinning one, because any change to the engine changes which
    /// seeds do. Each workload is tuned so that one of the first few seeds reveals its bug.
    /// </summary>
    private void AssertIsCaught(InjectedBug bug)
    {
        var hunt = BugSearch.All.Single(hunt => hunt.Bug == bug);
        // With one thread, the search finds the same seed in every run.
        var caught = hunt.FindRevealingSeed(FirstSeeds.GetValueOrDefault(bug, 1), threads: 1);
        Assert.True(caught is not null, $"{bug} went unnoticed for {BugSearch.MaxSeeds} seeds.");

        // The same seed must pass without the bug, or else the violation proves nothing.
        Assert.Empty(hunt.RunWithoutBug(caught.Value.Seed));
        output.WriteLine($"Seed {caught.Value.Seed}: {caught.Value.Violation}");
    }
}
