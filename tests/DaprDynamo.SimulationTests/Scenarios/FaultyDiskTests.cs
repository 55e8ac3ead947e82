using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The disk of a key's first replica stalls or returns errors, while its process keeps responding.</summary>
public class FaultyDiskTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(DiskState.Stalled, 3)]
    [InlineData(DiskState.Failing, 3)]
    [InlineData(DiskState.Stalled, 5)]
    [InlineData(DiskState.Failing, 5)]
    public void Coordinator_role_moves_to_another_replica_while_a_disk_is_faulty(DiskState fault, int nodes)
    {
        using var scenario = Scenario.Start(Engine, nodes);
        var faulty = scenario.PreferenceList[0];
        Assert.Equal(faulty.NodeId, Overwrite(scenario, scenario.PreferenceList[1]).Coordinator);

        Inject(faulty, fault);
        scenario.Run(DetectionTime);

        Assert.Contains("The disk is", faulty.Engine!.NotReadyReason, StringComparison.Ordinal);
        foreach (var node in scenario.PreferenceList)
        {
            Assert.Equal(fault, node.Engine!.Admin.GetHealth(faulty.NodeId)!.Disk);
            Assert.Equal(node != faulty, node.Engine.NotReadyReason is null);
            Assert.Equal(OperationStatus.Written, Overwrite(scenario, node).Status);
            var read = scenario.Execute(node, new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true });
            Assert.Equal(OperationStatus.Found, read.Status);
            Assert.Equal(OperationStatus.Written, scenario.Put(node, "unconditional", read.CausalContext).Status);
        }

        Inject(faulty, DiskState.Healthy);
        scenario.Run(DetectionTime);

        Assert.Null(faulty.Engine.NotReadyReason);
        Assert.Equal(faulty.NodeId, Overwrite(scenario, scenario.PreferenceList[1]).Coordinator);
    }

    [Theory]
    [InlineData(DiskState.Stalled)]
    [InlineData(DiskState.Failing)]
    public void First_write_to_hit_a_disk_fault_has_an_unknown_outcome_and_the_next_succeeds(DiskState fault)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var faulty = scenario.PreferenceList[0];
        Inject(faulty, fault);

        var first = scenario.Put(faulty, "first", VersionVector.Empty);
        var second = scenario.Put(faulty, "second", VersionVector.Empty);

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.Unknown), (first.Status, first.Effect));
        Assert.Equal(OperationStatus.Written, second.Status);
        Assert.NotEqual(faulty.NodeId, second.Coordinator);
    }

    [Fact]
    public void Single_node_rejects_writes_immediately_while_its_disk_is_stalled()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.PreferenceList[0];
        scenario.Put(node, "before", VersionVector.Empty);
        node.Disk.IsStalled = true;
        scenario.Run(DetectionTime);

        Assert.Equal(OperationStatus.Overloaded, scenario.Put(node, "after", VersionVector.Empty).Status);
        Assert.Equal(["before"], Scenario.ValuesOf(scenario.Get(node).Versions));
    }

    [Fact]
    public void Slow_disk_that_makes_progress_is_not_reported_as_stalled()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var slow = scenario.PreferenceList[0];
        slow.Disk.ExtraLatency = TimeSpan.FromSeconds(1);

        for (var i = 0; i < 40; i++)
        {
            scenario.Put(scenario.PreferenceList[1], "value", scenario.Get(scenario.PreferenceList[1]).CausalContext);
            scenario.Run(TimeSpan.FromMilliseconds(500));
            Assert.Null(slow.Engine!.NotReadyReason);
        }
    }

    private static void Inject(SimulatedNode node, DiskState fault)
    {
        node.Disk.IsStalled = fault == DiskState.Stalled;
        node.Disk.AreWritesFailing = fault == DiskState.Failing;
    }

    private static OperationResult Overwrite(Scenario scenario, SimulatedNode at) =>
        scenario.Execute(at, WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.None));
}
