using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A loop that handles the store's errors itself must still count them, or its failure would never be listed.</summary>
public class FailingLoopTests
{
    [Theory]
    [InlineData("tombstone-reaping")]
    [InlineData("scrub")]
    public void Loop_counts_its_failed_scans(string name)
    {
        using var scenario = Scenario.Start(
            new() { TombstoneGraceMs = 1_000, MessageLifetimeMs = 2_000, ScrubIntervalMs = 1_000 }, nodes: 3);
        var node = scenario.PreferenceList[0];
        var written = scenario.Execute(node, WriteKey.Put(Scenario.SomeKey, quorum: null, new byte[1], VersionVector.Empty));
        scenario.Execute(node, WriteKey.Delete(Scenario.SomeKey, quorum: null, written.Versions.Context));
        Assert.Equal(0, CountFailures());

        node.Disk.AreScansFailing = true;

        scenario.RunUntil(() => CountFailures() > 0, "the loop has counted a failure");

        long CountFailures() => node.Engine!.Loops.Read().Single(loop => loop.Name == name).FailureCount;
    }
}
