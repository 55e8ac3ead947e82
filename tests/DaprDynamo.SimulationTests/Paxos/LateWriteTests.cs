using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>The limits <see cref="KeyOperation.NotAfterMs"/> and <see cref="KeyOperation.MaxBlockedMs"/>.</summary>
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

        Assert.Equal((OperationStatus.TooLate, OperationEffect.None), (result.Status, result.Effect));
        Assert.Equal(["old", "old"], scenario.ReadAll(keys[..2]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Delete_or_renewal_that_waits_for_a_lock_beyond_its_limit_has_no_effect(bool isDelete)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        Key[] keys = [.. ManyKeys.Of(2)];
        var router = scenario.ReplicasOf(keys[0])[1];
        var nowMs = router.Engine!.ClusterTimeMs!.Value;
        var write = WriteKey.Linearizable(keys[0], quorum: null, "1"u8.ToArray(), Condition.None) with { ExpiresAtMs = nowMs + 600_000 };
        var before = scenario.Execute(router, write).Versions.Siblings.Single();
        scenario.Lock(keys[0], "never", keys[1], scenario.Begin(keys[1]));
        KeyOperation late = isDelete
            ? WriteKey.Delete(keys[0], quorum: null, seen: null)
            : new ReadKey(keys[0], Quorum: null) { ExtendExpiryToMs = nowMs + 900_000 };

        var result = scenario.Execute(router, late with { NotAfterMs = router.Engine.ClusterTimeMs!.Value + 100 });

        Assert.Equal((OperationStatus.TooLate, OperationEffect.None), (result.Status, result.Effect));
        Assert.Equal(before.ExpiresAtMs, scenario.Execute(router, new ReadKey(keys[0], Quorum: 3)).Versions.Siblings.Single().ExpiresAtMs);
    }

    [Fact]
    public void Coordinator_of_a_forwarded_quorum_write_enforces_its_limit()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 4);
        var router = scenario.PreferenceList[^1];
        var create = WriteKey.Create(Scenario.SomeKey, quorum: null, "1"u8.ToArray());
        var forwardCount = 0;
        scenario.Cluster.Network.OnRequestSending += (_, _, request) => forwardCount += request is CoordinateOperation ? 1 : 0;

        // The limit passes on the way.
        var result = scenario.Execute(router, create with { NotAfterMs = router.Engine!.ClusterTimeMs!.Value + 1 });

        Assert.Equal((OperationStatus.TooLate, 1), (result.Status, forwardCount));
        Assert.Equal(OperationStatus.NotFound, scenario.Get(router, quorum: 3).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Delete_or_renewal_of_a_key_without_a_register_has_no_effect_after_its_limit(bool isDelete)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var (key, proposer) = (Scenario.SomeKey, scenario.NodeOf(scenario.Cluster.View.ProposerOrderOf(Scenario.SomeKey)[0]));
        var expiresAtMs = proposer.Engine!.ClusterTimeMs!.Value + 600_000;
        scenario.Execute(proposer, WriteKey.Create(key, quorum: 3, "1"u8.ToArray()) with { ExpiresAtMs = expiresAtMs });
        KeyOperation late = isDelete
            ? WriteKey.Delete(key, quorum: null, seen: null)
            : new ReadKey(key, Quorum: null) { ExtendExpiryToMs = expiresAtMs + 300_000 };

        // The limit passes while the proposer reads.
        var result = scenario.Execute(proposer, late with { NotAfterMs = proposer.Engine.ClusterTimeMs!.Value + 1 });

        Assert.Equal((OperationStatus.TooLate, OperationEffect.None), (result.Status, result.Effect));
        Assert.Equal(expiresAtMs, scenario.Get(proposer, quorum: 3).Versions.Siblings.Single().ExpiresAtMs);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Operation_that_may_not_wait_for_a_lock_is_not_started(int routerIndex)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        Key[] keys = [.. ManyKeys.Of(2)];
        scenario.Transact(Put(keys[0], "old"));
        scenario.Lock(keys[0], "never", keys[1], scenario.Begin(keys[1]));
        var delete = WriteKey.Delete(keys[0], quorum: null, seen: null) with { MaxBlockedMs = 50 };

        var result = scenario.Execute(scenario.ReplicasOf(keys[0])[routerIndex], delete);

        Assert.Equal((OperationStatus.StillQueued, OperationEffect.None), (result.Status, result.Effect));
        Assert.Equal(["old"], scenario.ReadAll(keys[..1]));
    }

    [Fact]
    public void Transaction_that_arrives_after_its_limit_locks_no_key()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var acceptCount = 0;
        scenario.Cluster.Network.OnRequestSending += (_, _, request) => acceptCount += request.Unbundle().OfType<AcceptRequest>().Count();
        var transaction = new Transaction([.. ManyKeys.Of(20).Select(key => Put(key, "late"))]) { NotAfterMs = 1 };

        var result = scenario.Transact(scenario.Cluster.Nodes[0], transaction).Outcome;

        Assert.Equal((OperationStatus.TooLate, 0), (result.Status, acceptCount));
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
