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

    [Fact]
    public void Pass_takes_one_scrub_interval()
    {
        using var scenario = Scenario.Start(Engine with { ScrubIntervalMs = 330_000 }, nodes: 1);

        scenario.Run(TimeSpan.FromSeconds(165));

        Assert.InRange(scenario.Cluster.Nodes[0].Engine!.Admin.ScrubProgress.Fraction, 0.45, 0.55);
    }
}
