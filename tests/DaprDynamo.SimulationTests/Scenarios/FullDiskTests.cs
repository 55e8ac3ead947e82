using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests how nodes handle writes and restarts while their disks are full.</summary>
public class FullDiskTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300 };

    [Fact]
    public void Node_with_a_full_disk_forwards_a_write_to_another_replica()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var full = scenario.PreferenceList[0];
        var outsider = scenario.PreferenceList[4];
        full.Disk.IsFull = true;

        foreach (var (asked, value) in new[] { (full, "at the full one"), (outsider, "passed on") })
        {
            var written = scenario.Put(asked, value, scenario.Get(asked).CausalContext);
            Assert.Equal(OperationStatus.Written, written.Status);
            Assert.DoesNotContain(full.NodeId, written.Responders);
        }

        full.Disk.IsFull = false;
        Assert.Equal(["passed on"], Scenario.ValuesOf(scenario.Get(full).Versions));
    }

    [Fact]
    public void Rejected_overwrite_asks_for_no_promise_that_would_use_the_reserve()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var node = scenario.PreferenceList[0];
        scenario.Put(node, "before", VersionVector.Empty);
        scenario.Cluster.Nodes.ToList().ForEach(each => each.Disk.IsFull = true);
        Assert.Equal(OperationStatus.StoreFull, scenario.Put(node, "rejected", VersionVector.Empty).Status);
        var prepareCount = 0;
        scenario.Cluster.Network.OnRequestSending = (_, _, request) => prepareCount += request is PrepareRequest ? 1 : 0;

        var result = scenario.Transact(TransactionScenario.Put(Scenario.SomeKey, "after"));

        Assert.Equal((OperationStatus.StoreFull, 0), (result.Outcome.Status, prepareCount));
    }

    [Fact]
    public void Node_started_on_a_full_disk_serves_reads_and_accepts_writes_once_space_is_free()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var node = scenario.PreferenceList[0];
        Assert.Equal(OperationStatus.Written, scenario.Put(node, "before", VersionVector.Empty).Status);

        node.Disk.IsFull = true;
        node.Crash();
        node.Start();
        scenario.RunUntil(() => node.IsUp && node.Engine!.NotServingReason is null, "the node serves");

        var read = scenario.Get(node);
        Assert.Equal(["before"], Scenario.ValuesOf(read.Versions));
        foreach (var each in scenario.PreferenceList)
        {
            each.Disk.IsFull = true;
        }

        Assert.Equal(OperationStatus.StoreFull, scenario.Put(node, "after", read.CausalContext).Status);

        foreach (var each in scenario.PreferenceList)
        {
            each.Disk.IsFull = false;
        }

        Assert.Equal(OperationStatus.Written, scenario.Put(node, "after", read.CausalContext).Status);
        Assert.Equal(["after"], Scenario.ValuesOf(scenario.Get(node).Versions));
    }
}
