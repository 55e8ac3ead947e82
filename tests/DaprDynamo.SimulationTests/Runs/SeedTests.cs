using System.Collections.Concurrent;
using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Runs;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>
/// Runs complete simulations for a few seeds. To run many more, use <c>dotnet run -c Release --project tests/DaprDynamo.Simulation --
/// nightly</c>.
/// </summary>
[Collection(ManySeedsCollection.Name)]
[Trait("Tier", "CI")]
public class SeedTests
{
    private const int Seeds = 60;

    [Fact]
    public void Simulation_violates_no_invariant_for_a_fixed_range_of_seeds()
    {
        var failures = new ConcurrentBag<string>();
        SeedThreads.ForEach(1, Seeds, Environment.ProcessorCount, seed =>
        {
            var result = SimulationRun.Execute(seed);
            if (!result.Passed)
            {
                failures.Add(
                    $"Seed {seed}: {result.Violations[0]} Replay it: "
                        + $"dotnet run -c Release --project tests/DaprDynamo.Simulation -- --seed {seed} --trace");
            }

            return true;
        });

        Assert.Empty(failures);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(14)]
    [InlineData(42)]
    public void Same_seed_replays_the_same_history(long seed)
    {
        var first = SimulationRun.Execute(seed);
        var trace = new StringWriter();
        var second = SimulationRun.Execute(seed, new RunTrace(trace));

        Assert.Equal(first.Digest, second.Digest);
        Assert.Equal(first.Events, second.Events);
        Assert.NotEmpty(trace.ToString());
    }

    [Fact]
    public void Different_seeds_have_different_histories() =>
        Assert.Equal(3, Enumerable.Range(1, 3).Select(seed => SimulationRun.Execute(seed).Digest).Distinct().Count());
}
