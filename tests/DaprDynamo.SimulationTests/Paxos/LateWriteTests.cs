using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>A write is never proposed after its <see cref="KeyOperation.NotAfterMs"/>.</summary>
public sealed class LateWriteTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Write_that_waits_for_a_lock_beyond_its_limit_has_no_effect(int keyCount)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        Key[] keys = [.. ManyKeys.Of(3)];
        var coordinator = scenario.ReplicasOf(keys[0])[1];
        scenario.Transact(Put(keys[0], "old"), Put(keys[1], "old"));
        scenario.Lock(keys[keyCount - 1], "never", keys[2], scenario.Begin(keys[2]));
        var transaction = new Transaction([.. keys[..keyCount].Select(key => Put(key, "late"))])
        {
            NotAfterMs = coordinator.Engine!.ClusterTimeMs!.Value + 100,
        };

        var result = scenario.Transact(coordinator, transaction).Outcome;

        Assert.Equal((OperationStatus.NotServing, true, OperationEffect.None), (result.Status, result.IsTooLate, result.Effect));
        Assert.Equal(["old", "old"], scenario.ReadAll(keys[..2]));
    }

    [Fact]
    public void Transaction_that_arrives_after_its_limit_locks_no_key()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var acceptCount = 0;
        scenario.Cluster.Network.OnRequestSending += (_, _, request) => acceptCount += request.Unbundle().OfType<AcceptRequest>().Count();
        var transaction = new Transaction([.. ManyKeys.Of(20).Select(key => Put(key, "late"))]) { NotAfterMs = 1 };

        var result = scenario.Transact(scenario.Cluster.Nodes[0], transaction).Outcome;

        Assert.Equal((true, 0), (result.IsTooLate, acceptCount));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Write_within_its_limit_succeeds(int keyCount)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var coordinator = scenario.Cluster.Nodes[0];
        var transaction = new Transaction([.. ManyKeys.Of(keyCount).Select(key => Put(key, "1"))])
        {
            NotAfterMs = coordinator.Engine!.ClusterTimeMs!.Value + 1_000,
        };

        Assert.True(scenario.Transact(coordinator, transaction).IsSuccess);
    }
}
