using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The background check for corrupt data, on a store that is too large to be checked at one start.</summary>
public class ScrubTests
{
    private static readonly StorageNodeOptions Engine = new() { Capacity = new() { StartupScrubSizeBytes = 2_000 } };

    [Fact]
    public void Node_that_restarts_often_completes_a_pass_and_repairs_every_record()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = ManyKeys.Of(100);
        ManyKeys.WriteAll(scenario, keys, quorum: 3);
        var node = scenario.Cluster.Nodes[0];
        var corrupt = keys.Where(static (_, index) => index % 10 == 0).ToList();
        corrupt.ForEach(key => node.Disk.Corrupt(null, key));
        var firstPassEndedAt = node.Engine!.Admin.ScrubProgress.LastPassEndedAt;
        List<double> fractions = [];

        while (node.Engine!.Admin.ScrubProgress.LastPassEndedAt == firstPassEndedAt && fractions.Count < 20)
        {
            fractions.Add(node.Engine.Admin.ScrubProgress.Fraction);
            node.Crash();
            node.Start();
            scenario.Run(TimeSpan.FromSeconds(10));
        }

        Assert.InRange(fractions.Count, 4, 7);
        Assert.Equal(fractions.Distinct().Order(), fractions);
        Assert.DoesNotContain(corrupt, key => node.Disk.IsCorrupt(null, key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Pass_with_a_failed_step_is_not_reported_as_complete(bool isRestarted)
    {
        using var scenario = Scenario.Start(
            new StorageNodeOptions { ScrubIntervalMs = 330_000, Capacity = new() { StartupScrubSizeBytes = 0 } }, nodes: 1);
        var node = scenario.Cluster.Nodes[0];
        scenario.Run(TimeSpan.FromSeconds(400));
        var firstPassEndedAt = node.Engine!.Admin.ScrubProgress.LastPassEndedAt;
        Assert.NotNull(firstPassEndedAt);

        node.Disk.AreScansFailing = true;
        scenario.Run(TimeSpan.FromSeconds(30));
        node.Disk.AreScansFailing = false;
        if (isRestarted)
        {
            node.Crash();
            node.Start();
        }

        scenario.Run(TimeSpan.FromSeconds(330));
        Assert.Equal(firstPassEndedAt, node.Engine!.Admin.ScrubProgress.LastPassEndedAt);

        scenario.Run(TimeSpan.FromSeconds(330));
        Assert.True(node.Engine.Admin.ScrubProgress.LastPassEndedAt > firstPassEndedAt);
    }

    [Fact]
    public void Step_that_finds_the_store_busy_is_repeated()
    {
        using var scenario = Scenario.Start(
            new StorageNodeOptions { ScrubIntervalMs = 330_000, Capacity = new() { StartupScrubSizeBytes = 0 } }, nodes: 1);
        var node = scenario.Cluster.Nodes[0];

        node.Disk.IsScrubBusy = true;
        scenario.Run(TimeSpan.FromSeconds(100));
        Assert.InRange(node.Engine!.Admin.ScrubProgress.Fraction, 0, 0.1);

        node.Disk.IsScrubBusy = false;
        scenario.Run(TimeSpan.FromSeconds(350));
        Assert.NotNull(node.Engine.Admin.ScrubProgress.LastPassEndedAt);
    }

    [Fact]
    public void Pass_takes_one_scrub_interval()
    {
        using var scenario = Scenario.Start(Engine with { ScrubIntervalMs = 330_000 }, nodes: 1);

        scenario.Run(TimeSpan.FromSeconds(165));

        Assert.InRange(scenario.Cluster.Nodes[0].Engine!.Admin.ScrubProgress.Fraction, 0.45, 0.55);
    }
}
