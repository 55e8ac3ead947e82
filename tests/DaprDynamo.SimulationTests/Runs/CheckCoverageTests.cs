using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Runs;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>A check that judges no run passes silently, so the summary must show how many runs each has judged.</summary>
public class CheckCoverageTests
{
    [Fact]
    public void At_least_a_third_of_the_seeds_have_transactions() =>
        Assert.InRange(Enumerable.Range(1, 1_500).Count(seed => RunOptionsGenerator.Of(seed).Transactions is not null), 500, 1_500);

    [Fact]
    public void Summary_counts_the_judged_runs_and_each_excuse()
    {
        string?[] excuses = [null, "no TTLs", "wrong clocks", "no TTLs"];

        var coverage = excuses.Select(excuse => CheckCoverage.None.With([new("A", excuse), new("B", Excuse: null)]))
            .Aggregate((all, run) => all.Plus(run));

        Assert.Equal(["A: 1 of 4 judged; excused: 2 (no TTLs), 1 (wrong clocks)", "B: 4 of 4 judged"], coverage.DescribeVerdicts());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Run_has_a_verdict_of_every_checker_and_monitor()
    {
        var checks = typeof(IChecker).Assembly.GetTypes()
            .Where(type => type.IsClass && (type.IsAssignableTo(typeof(IChecker)) || type.IsAssignableTo(typeof(IMonitor))));

        var verdicts = SimulationRun.Execute(WorkloadBuilder.Baseline(seed: 1) with { Nodes = 3 }).Coverage.Verdicts.Keys;

        Assert.Empty(checks.Select(type => type.Name).Except(verdicts.Select(verdict => verdict.Check)));
        Assert.Contains(new(nameof(NoAcknowledgedWriteIsLost), Excuse: null), verdicts);
        Assert.Contains(new(nameof(ValuesExpireOnTime), Excuses.NoExpiry), verdicts);
    }
}
