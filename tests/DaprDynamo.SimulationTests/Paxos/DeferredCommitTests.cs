using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Paxos;

public sealed class DeferredCommitTests
{
    private static readonly Key SomeKey = Key.FromText("some key");

    [Fact]
    public void Accept_stores_the_acknowledged_write_whose_commit_was_lost()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var replicas = scenario.ReplicasOf(SomeKey);
        WriteLinearizable(scenario, replicas[0], SomeKey, "1", Condition.None);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { replicas[0].NodeId });
        scenario.Run(AcceptorLane.MaxDelay * 4);
        scenario.Cluster.Network.Conditions.Heal();
        Assert.Null(StoredPages.RecordOf(replicas[1].Disk.DurableStore, SomeKey));
        List<string> stored = [];
        replicas[1].Disk.RecordStored += (_, record) => stored.AddRange(Scenario.ValuesOf(record));
        var startedAt = scenario.Now;

        var second = WriteLinearizable(scenario, replicas[0], SomeKey, "2", Condition.None);

        Assert.Equal(OperationStatus.Written, second.Status);
        Assert.Equal("1", stored[0]);
        Assert.InRange(scenario.Now - startedAt, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
    }
}
