using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Tests transactions on nodes that are short of memory, tasks, disk space or time.</summary>
public sealed class TransactionLimitTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000 };

    [Fact]
    public void Blocked_readers_of_a_large_value_leave_their_memory_to_the_transaction()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { OperationMemorySizeBytes = 12 << 20 } }, nodes: 3);
        var proposer = scenario.AnyNode();
        var keys = ManyKeys.Of(100).Where(key => scenario.ReplicasOf(key)[0] == proposer).Take(2).ToList();
        var write = new Transaction([.. keys.Select(key => Put(key, new string('x', 1_000_000)))]);
        scenario.Transact(proposer, write);
        var statuses = new HashSet<OperationStatus>();
        for (var i = 0; i < 6; i++)
        {
            _ = scenario.Invoke(proposer, node => Task.FromResult(ReadForeverAsync(node)));
        }

        Assert.Equal(OperationStatus.Written, scenario.Transact(proposer, write).Outcome.Status);
        Assert.Equal([OperationStatus.Found], statuses);

        async Task ReadForeverAsync(SimulatedNode node)
        {
            while (true)
            {
                var read = new ReadKey(keys[0], Quorum: null) { IsLinearizable = true };
                var result = await node.Engine!.Keys.ExecuteAsync(read, Deadline.After(ClientTimeout, node.Clock!), CancellationToken.None);
                statuses.Add(result.Status);
            }
        }
    }

    [Fact]
    public void Atomic_read_of_many_small_values_reserves_memory_for_its_response()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = ManyKeys.Of(300);
        scenario.Transact([.. keys.Select(key => Put(key, new string('x', 1_000)))]);
        using var lease = new MemoryBudget(8 << 20, 128 * 1024, scenario.AnyNode().Clock!).CreateLease();
        var read = new Transaction([.. keys.Select(Get)]) { MaxReadSizeBytes = 4 << 20 };

        var result = scenario.Invoke(
            scenario.AnyNode(), node => node.Engine!.Keys.TransactAsync(read, lease, Deadline.After(ClientTimeout, node.Clock!)));

        Assert.InRange(result.Records.Values.Sum(record => record.ValuesSizeBytes), 300_000, lease.SizeBytes);
    }

    [Fact]
    public void Transaction_may_have_more_keys_than_a_node_has_tasks()
    {
        using var scenario = Scenario.Start(Engine with { MaxBackgroundTasks = 4 }, nodes: 3);

        Assert.Equal(OperationStatus.Written, scenario.Transact([.. ManyKeys.Of(50).Select(key => Put(key, "1"))]).Outcome.Status);
    }

    [Fact]
    public void Blocked_keys_at_the_limit_of_busy_keys_do_not_keep_out_the_anchor()
    {
        using var scenario = Scenario.Start(Engine with { MaxBackgroundTasks = 4, ProposerDriverCount = 1 }, nodes: 3);
        var proposer = scenario.AnyNode();
        var keys = ManyKeys.Of(100).Where(key => scenario.ReplicasOf(key)[0] == proposer).Take(5).ToList();
        var (anchor, locked) = (keys[0], keys[1..]);
        var attemptId = scenario.Begin(anchor);
        locked.ForEach(key => scenario.Lock(key, "abandoned", anchor, attemptId));

        var results = scenario.ExecuteAll(
            locked.Select(key => (proposer, (KeyOperation)WriteKey.Linearizable(key, null, "1"u8.ToArray(), Condition.None))));

        Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
    }

    [Fact]
    public void Full_replica_that_missed_a_commit_does_not_take_turns_with_the_other_survivor()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = ManyKeys.Of(100).Where(key => scenario.ReplicasOf(key).SequenceEqual(scenario.PreferenceList)).Take(2).ToList();
        var (proposer, full) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var unblock = scenario.Cluster.Network.Conditions.Block((_, to, request) => to == full.NodeId && request.IsCommit());
        scenario.Transact(proposer, new([.. keys.Select(key => Put(key, "1"))]));
        scenario.Run(TimeSpan.FromMilliseconds(300));
        proposer.Crash();
        (full.Disk.IsFull, full.Disk.HasReserve) = (true, true);
        unblock();
        scenario.Run(TimeSpan.FromSeconds(15));

        Assert.True(scenario.IsAnyLocked(keys));
        Assert.Equal(0, scenario.CountRegisterChanges(() => scenario.Run(TimeSpan.FromSeconds(10))));
    }

    [Fact]
    public void Recovery_leaves_the_keys_of_a_slow_transaction_alone()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { ConcurrentBatchOperations = 4 } }, nodes: 3);
        var keys = ManyKeys.Of(100);
        var proposals = new HashSet<(Key, ProposalId)>();
        scenario.Cluster.Network.OnRequestSending += (_, _, request) =>
            proposals.UnionWith(request.Unbundle().OfType<AcceptRequest>().Select(accept => (accept.Key, accept.Proposal.Id)));
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Disk.ExtraLatency = TimeSpan.FromMilliseconds(60);
        }

        var result = scenario.Invoke(scenario.AnyNode(), node => node.Engine!.Keys.TransactAsync(
            new([.. keys.Select(key => Put(key, "1"))]), response: null, Deadline.After(TimeSpan.FromMinutes(1), node.Clock!)));

        Assert.Equal((OperationStatus.Written, keys.Count), (result.Outcome.Status, proposals.Count));
    }

    [Fact]
    public void Recovery_leaves_a_transaction_alone_while_one_of_its_keys_is_slow()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(3);
        var (olderAnchor, slowKey) = (Scenario.SomeKey, keys[2]);
        var olderId = scenario.Begin(olderAnchor);
        scenario.Lock(slowKey, "older", olderAnchor, olderId);
        var attemptIds = RecordAttemptIds(scenario);

        var running =
            scenario.Invoke(scenario.AnyNode(), node => Task.FromResult(TransactAsync(node, new([.. keys.Select(key => Put(key, "1"))]))));
        for (var i = 0; i < 4; i++)
        {
            scenario.Run(OpenAttempts.MaxSilence / 2);
            scenario.Step(new RenewAttempt(olderAnchor, olderId));
        }

        scenario.Step(new Resolve(slowKey, olderId, IntentId: 0, IsCommitted: false));
        scenario.RunUntil(() => running.IsCompleted, "the transaction ends");

        Assert.Single(attemptIds, id => id != olderId);
        Assert.Equal(["1", "1", "1"], scenario.ReadAll(keys));
    }

    [Fact]
    public void Renewal_that_fails_over_does_not_abort_the_attempt()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { ConcurrentBatchOperations = 1 } }, nodes: 3);
        var keys = scenario.SpreadKeys(3);
        var replicas = scenario.ReplicasOf(keys[0]);
        scenario.Cluster.Network.Conditions.Block(
            (_, to, request) => to == replicas[0].NodeId && request is CoordinateOperation { Operation: RenewAttempt });
        var attemptIds = RecordAttemptIds(scenario);

        var result = scenario.Transact(replicas[1], new([.. keys.Select(key => Put(key, "1"))]));

        Assert.Equal((OperationStatus.Written, 1), (result.Outcome.Status, attemptIds.Count));
    }

    [Fact]
    public void Transaction_that_waits_for_the_response_memory_of_its_blocked_readers_succeeds()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var at = scenario.AnyNode();
        var keys = scenario.SpreadKeys(3);
        var large = new string('x', 1_000_000);
        scenario.Transact(Put(keys[0], "small"), Put(keys[1], large), Put(keys[2], large));
        scenario.Run(TimeSpan.FromSeconds(1));
        var budget = scenario.Invoke(at, node => Task.FromResult(new MemoryBudget(8 << 20, 128 << 10, node.Clock!)));
        for (var i = 0; i < 20; i++)
        {
            _ = scenario.Invoke(at, node => Task.FromResult(ReadRepeatedlyAsync(node)));
        }

        scenario.Run(TimeSpan.FromMilliseconds(200));
        using var response = budget.CreateLease();
        var transaction = new Transaction([Put(keys[0], "1"), Put(keys[1], "1"), Delete(keys[2])]) { MaxReadSizeBytes = 4 << 20 };

        var result =
            scenario.Invoke(at, node => node.Engine!.Keys.TransactAsync(transaction, response, Deadline.After(ClientTimeout, node.Clock!)));

        Assert.Equal(OperationStatus.Written, result.Outcome.Status);

        async Task ReadRepeatedlyAsync(SimulatedNode node)
        {
            var read = new ReadKey(keys[1], Quorum: null) { IsLinearizable = true };
            while (true)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), node.Clock!);
                using var lease = budget.CreateLease();
                await node.Engine!.Keys.ExecuteAsync(read, lease, Deadline.After(ClientTimeout, node.Clock!), default);
            }
        }
    }

    [Fact]
    public void Many_transactions_of_a_dead_coordinator_do_not_block_a_key_one_after_another()
    {
        using var scenario = Scenario.Start(Engine);
        var victim = scenario.PreferenceList[^1];
        var anchors = ManyKeys.Of(200).Where(key => scenario.ReplicasOf(key)[0] != victim).Take(60).ToList();
        foreach (var anchor in anchors)
        {
            var transaction = new Transaction([Put(anchor, "1"), Put(Scenario.SomeKey, "1")]);
            _ = scenario.Invoke(victim, node =>
                Task.FromResult(node.Engine!.Keys.TransactAsync(transaction, null, Deadline.After(TimeSpan.FromMinutes(1), node.Clock!))));
        }

        scenario.Run(TimeSpan.FromMilliseconds(60));
        victim.Crash();

        Assert.Equal(OperationStatus.Written, scenario.Transact(Put(anchors[^1], "2"), Put(Scenario.SomeKey, "2")).Outcome.Status);
    }

    [Fact]
    public void Retry_is_answered_on_full_disks()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var write = new Transaction([.. scenario.SpreadKeys(2).Select(key => Put(key, "1"))]) { IdempotencyIdentity = new(7, 1) };
        scenario.Transact(scenario.AnyNode(), write);
        scenario.Run(TimeSpan.FromSeconds(1));
        foreach (var node in scenario.Cluster.Nodes)
        {
            (node.Disk.IsFull, node.Disk.HasReserve) = (true, true);
            scenario.Put(node, "reveals the full disk", VersionVector.Empty);
        }

        scenario.Run(TimeSpan.FromSeconds(3));

        Assert.Equal(OperationStatus.Written, scenario.Transact(scenario.AnyNode(), write).Outcome.Status);
    }

    [Fact]
    public void Default_write_quorum_above_a_majority_is_required()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3, quorum: new QuorumSettings(3, 1, 3));
        scenario.Cluster.Nodes[^1].Crash();
        scenario.Run(TimeSpan.FromSeconds(3));

        var outcome = scenario.Transact([.. scenario.SpreadKeys(2).Select(key => Put(key, "1"))]).Outcome;

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.Unknown), (outcome.Status, outcome.Effect));
    }

    /// <summary>Returns a set that receives the ID of each attempt that proposes an intent or a decision.</summary>
    private static HashSet<ulong> RecordAttemptIds(Scenario scenario)
    {
        var attemptIds = new HashSet<ulong>();
        scenario.Cluster.Network.OnRequestSending += (_, _, request) => attemptIds.UnionWith(
            request.Unbundle().OfType<AcceptRequest>().Select(accept => accept.Proposal.Role?.AttemptId).OfType<ulong>());
        return attemptIds;
    }
}
