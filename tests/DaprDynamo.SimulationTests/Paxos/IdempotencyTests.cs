using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Within the idempotency window, a retry gets the original outcome, whatever has happened to the key and its replicas.</summary>
public class IdempotencyTests
{
    private static readonly StorageNodeOptions Engine = new() { DownAfterMs = 2_000, Paxos = new() { ReceiptsPerPage = 3 } };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Retry_gets_its_original_outcome_from_a_replica_that_missed_the_first_attempt(int missedBy)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var lagging = scenario.PreferenceList[missedBy];
        scenario.ExecuteAll(Enumerable.Range(1, 1_000).Select(id => (leader, (KeyOperation)Write(id, Condition.None))));
        var swap = Write(5_000, IfMatch(scenario.Get(leader)));
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { lagging.NodeId });
        var first = scenario.Execute(leader, swap);
        scenario.Cluster.Network.Conditions.Isolate(null);
        scenario.Execute(leader, Write(5_001, Condition.None));
        leader.Crash();
        scenario.Run(TimeSpan.FromSeconds(3));

        // Send an unrelated write, so that the new proposer runs Paxos phase 1 now. The retried write below then skips phase 1, and must
        // still find the receipt of its first attempt.
        scenario.Execute(lagging, Write(5_002, Condition.None));
        var retry = scenario.Execute(lagging, swap);
        var retriedOverwrite = scenario.Execute(lagging, Write(1, Condition.None));

        Assert.Equal((OperationStatus.Written, RecordTag.Of(first.Versions)), (retry.Status, RecordTag.Of(retry.Versions)));
        Assert.Equal(RetryKind.Replay, retriedOverwrite.RetryKind);
        Assert.Equal(["5002"], ReadLinearizable(scenario, lagging, Scenario.SomeKey));
    }

    [Fact]
    public void Retried_create_returns_its_original_success_after_many_rejected_creates()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        scenario.Execute(leader, Write(1, Condition.NoValue));
        scenario.ExecuteAll(Enumerable.Range(2, 1_100).Select(id => (leader, (KeyOperation)Write(id, Condition.NoValue))));

        Assert.Equal(OperationStatus.Created, scenario.Execute(leader, Write(1, Condition.NoValue)).Status);
    }

    [Fact]
    public void Stored_outcomes_outlive_a_reaped_key_and_expire_after_the_idempotency_window()
    {
        using var scenario =
            Scenario.Start(Engine with { TombstoneGraceMs = 1_000, Paxos = new() { ReceiptRetentionMs = 60_000 } }, nodes: 3);
        var leader = scenario.PreferenceList[0];
        scenario.Run(TimeSpan.FromSeconds(40));
        scenario.Execute(leader, Write(1, Condition.NoValue));
        scenario.Execute(leader, WriteKey.Linearizable(Scenario.SomeKey, null, value: null, Condition.AnyValue));
        scenario.Run(TimeSpan.FromSeconds(55));
        Assert.All(scenario.PreferenceList, node => Assert.Null(RegisterAt(node, Scenario.SomeKey)));

        Assert.Equal(OperationStatus.Created, scenario.Execute(leader, Write(1, Condition.NoValue)).Status);

        Assert.Empty(ReadLinearizable(scenario, leader, Scenario.SomeKey));
        scenario.Run(TimeSpan.FromSeconds(40));
        Assert.All(scenario.PreferenceList, node => Assert.Empty(StoredPages.ReceiptsOf(node.Disk.DurableStore)));
    }

    [Fact]
    public void Stored_request_outcomes_move_with_their_partition()
    {
        using var scenario = Scenario.Start(Engine, nodes: 6);
        List<SimulatedNode> owners = [.. scenario.PreferenceList.Take(3)];
        Enumerable.Range(1, 10).ToList().ForEach(id => scenario.Execute(owners[0], Write(id, Condition.None)));
        foreach (var owner in owners)
        {
            scenario.Leave(owner);
            scenario.RunUntil(() => owner.Engine is null or { Admin.HasLeftCluster: true }, "the node has left");
            scenario.Destroy(owner);
        }

        var retries = Enumerable.Range(1, 9).Select(id => scenario.Execute(scenario.PreferenceList[0], Write(id, Condition.None))).ToList();

        Assert.All(retries, retry => Assert.Equal(RetryKind.Replay, retry.RetryKind));
        Assert.Equal(["10"], ReadLinearizable(scenario, scenario.PreferenceList[0], Scenario.SomeKey));
    }

    [Fact]
    public void Key_with_request_outcomes_of_release_0_2_0_can_be_written_and_retried()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        scenario.Execute(leader, Write(1, Condition.None) with { IdempotencyIdentity = default });
        scenario.Run(TimeSpan.FromSeconds(1));
        foreach (var node in scenario.PreferenceList)
        {
            Receipt legacy = new(RequestId: 77, Scenario.StoredAt(node).Siblings[0].Dot);
            Put(node, Scenario.SomeKey, RegisterAt(node, Scenario.SomeKey)! with { Receipts = [legacy] });
        }

        scenario.Execute(leader, Write(2, Condition.None));
        scenario.Execute(leader, Write(3, Condition.None));
        var retry = scenario.Execute(leader, Write(2, Condition.None));

        Assert.Equal((OperationStatus.Written, RetryKind.Replay), (retry.Status, retry.RetryKind));
        Assert.Equal([3UL], RegisterAt(leader, Scenario.SomeKey)!.Receipts.Select(receipt => receipt.RequestId));
    }

    [Fact]
    public void Paxos_register_stays_small_after_many_writes_and_after_a_rejected_write()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var sizes = new List<int>();
        other.Disk.RegisterChanged += (_, _, after) => sizes.Add(after.Register!.Bytes.Length);
        Enumerable.Range(1, 100).ToList().ForEach(id => scenario.Execute(leader, Write(id, Condition.None)));
        Assert.InRange(sizes.Max(), 1, 2 * sizes.Take(20).Max());
        scenario.Execute(leader, Write(200, Condition.None) with { Value = new byte[500_000] });
        scenario.Run(TimeSpan.FromSeconds(1));
        sizes.Clear();

        Assert.Equal(OperationStatus.ConditionFailed, scenario.Execute(leader, Write(201, Condition.NoValue)).Status);

        scenario.Run(TimeSpan.FromSeconds(1));
        Assert.InRange(sizes.Max(), 1, 1_000);
    }

    [Fact]
    public void Retry_is_deduplicated_when_the_only_remaining_replica_missed_the_first_attempt()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var first = scenario.PreferenceList[0];
        var second = scenario.PreferenceList[1];
        var last = scenario.PreferenceList[2];
        last.Crash();
        Assert.All(Enumerable.Range(1, 7), id => Assert.True(scenario.Execute(first, Write(id, Condition.None)).HasWritten));
        last.Start();
        scenario.Run(TimeSpan.FromSeconds(10));

        foreach (var leaver in (SimulatedNode[])[first, second])
        {
            scenario.Leave(leaver);
            scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the node has left");
        }

        Assert.All(
            Enumerable.Range(1, 6), id => Assert.Equal(RetryKind.Replay, scenario.Execute(last, Write(id, Condition.None)).RetryKind));
        Assert.Equal(["7"], ReadLinearizable(scenario, last, Scenario.SomeKey));
    }

    [Fact]
    public void Retried_write_returns_the_expiry_of_its_first_attempt()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var first = scenario.Execute(leader, Acquire(1));
        scenario.Run(TimeSpan.FromSeconds(4));
        Assert.Equal(OperationStatus.Created, scenario.Execute(leader, Acquire(2)).Status);

        var retry = scenario.Execute(leader, Acquire(1));

        Assert.Equal((OperationStatus.Created, first.Versions.ExpiresAtMs), (retry.Status, retry.Versions.ExpiresAtMs));

        WriteKey Acquire(int id) =>
            Write(id, Condition.NoValue) with
            {
                ExpiresAtMs = scenario.Invoke(
                leader, node => Task.FromResult(node.Engine!.ClusterTimeMs!.Value)) + 3_000
            };
    }

    private static WriteKey Write(int id, Condition expected) =>
        WriteKey.Linearizable(Scenario.SomeKey, null, Encoding.UTF8.GetBytes($"{id}"), expected) with
        {
            IdempotencyIdentity = new((ulong)id, 1),
        };
}
