using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Paxos;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Tests transactions whose coordinator or proposers fail. A test that sends single steps plays a coordinator.</summary>
public sealed class TransactionRecoveryTests
{
    private static readonly StorageNodeOptions Engine = new() { ExchangeIntervalMs = 3_600_000 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public void Node_that_fails_at_any_message_blocks_nobody_beyond_the_timeout(bool isFrozen)
    {
        var outcomes = new HashSet<string>();
        for (var failAt = 1; failAt <= 14; failAt++)
        {
            using var scenario = Scenario.Start(Engine, nodes: 3);
            var keys = scenario.SpreadKeys(3);
            var (survivor, victim) = (scenario.ReplicasOf(keys[1])[0], scenario.ReplicasOf(keys[0])[0]);
            var (sent, limit) = (0, failAt);
            var heal = scenario.Cluster.Network.Conditions.Block((from, _, _) => from == victim.NodeId && sent >= limit);
            scenario.Cluster.Network.OnRequestSending += (from, _, request) => sent += from == victim.NodeId && request is not Ping ? 1 : 0;
            var running =
                scenario.Invoke(victim, node => Task.FromResult(TransactAsync(node, new([.. keys.Select(key => Put(key, "1"))]))));
            scenario.RunUntil(() => sent >= limit || running.IsCompleted, "the coordinator reaches the message");
            (isFrozen ? (Action)victim.Process!.Pause : victim.Crash)();

            var read = scenario.Transact(survivor, new([.. keys.Select(Get)]));

            Assert.Equal(OperationStatus.Found, read.Outcome.Status);
            outcomes.Add(Assert.Single(keys.Select(key => string.Concat(Scenario.ValuesOf(read.Records[key]))).Distinct()));
            heal();
            (isFrozen ? (Action)victim.Process!.Resume : victim.Start)();
            scenario.Run(TimeSpan.FromSeconds(10));
            Assert.False(scenario.IsAnyLocked(keys));
            Assert.Single(scenario.ReadAll(keys).Distinct());
        }

        Assert.Equal(["", "1"], outcomes.Order());
    }

    [Fact]
    public void Abandoned_attempts_that_lock_each_others_anchors_are_aborted()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var attemptIds = keys.Select(key => scenario.Begin(key)).ToList();
        scenario.Lock(keys[1], "1", anchor: keys[0], attemptIds[0]);
        scenario.Lock(keys[0], "2", anchor: keys[1], attemptIds[1]);
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Crash();
            node.Start();
        }

        scenario.RunUntil(() => scenario.Cluster.AllUp && !scenario.IsAnyLocked(keys), "recovery removes the intents");

        Assert.Equal(["", ""], scenario.ReadAll(keys));
    }

    [Fact]
    public void Attempt_cannot_be_decided_after_another_proposer_has_ended_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var (first, second) = (scenario.ReplicasOf(keys[0])[0], scenario.ReplicasOf(keys[0])[1]);
        var attemptId = scenario.Begin(keys[0]);
        var intentId = scenario.Lock(keys[1], "1", keys[0], attemptId);
        var heal = scenario.Cluster.Network.Conditions.Block((_, to, _) => to == first.NodeId, isUnreachable: true);
        var ended = new AttemptReport(AttemptOutcome.Ended);
        Assert.Equal(ended, scenario.Step(new AskOutcome(keys[0], attemptId, intentId, Challenger.Recovery), second));
        heal();

        var decided = scenario.Step(new Decide(keys[0], attemptId, 1, [Put(keys[0], "1")]) { Intents = [new(keys[1], intentId)] }, first);

        Assert.Equal(ended, decided);
        Assert.Equal(["", ""], scenario.ReadAll(keys));
    }

    [Fact]
    public void Delayed_duplicate_of_an_intent_is_not_applied()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var (attemptId, intentId) = DecideWithoutCommit(scenario, keys);
        scenario.Step(new Resolve(keys[1], attemptId, intentId, IsCommitted: true));
        scenario.Transact(Put(keys[1], "later"));

        scenario.Lock(keys[1], "1", keys[0], attemptId);

        Assert.Equal(["later"], StoredRegisters.ReadLinearizable(scenario, scenario.AnyNode(), keys[1]));
        Assert.Equal(["1", "later"], scenario.ReadAll(keys));
    }

    [Fact]
    public void Aborted_intent_does_not_erase_a_write_that_only_a_minority_has_committed()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var replicas = scenario.ReplicasOf(keys[1]);
        var heal = scenario.Cluster.Network.Conditions.Block((_, _, request) => request.IsCommit());
        Assert.True(StoredRegisters.WriteLinearizable(scenario, replicas[0], keys[1], "acknowledged", Condition.None).HasWritten);
        scenario.RunUntil(() => StoredPages.RecordOf(replicas[0].Disk.DurableStore, keys[1]) is not null, "the proposer commits");
        heal();

        // No proposer may recover the write in the meantime, because that would store it on a majority.
        heal = scenario.Cluster.Network.Conditions.Block((_, _, request) =>
            request.Unbundle().Any(part => part is AcceptRequest { Proposal.Role: null }));
        var attemptId = scenario.Begin(keys[0]);
        scenario.Lock(keys[1], "aborted", keys[0], attemptId);
        scenario.Step(new Resolve(keys[1], attemptId, IntentId: 0, IsCommitted: false));
        replicas[0].Crash();
        heal();

        Assert.Equal(["", "acknowledged"], scenario.ReadAll(keys));
    }

    [Fact]
    public void Quorum_read_returns_the_committed_value_of_a_locked_key_without_the_anchor()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        scenario.Transact(Put(keys[1], "old"));
        scenario.Lock(keys[1], "new", keys[0], scenario.Begin(keys[0]));
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is CoordinateOperation);
        scenario.Run(TimeSpan.FromMilliseconds(50));

        var reads = scenario.Cluster.Nodes.Select(node => scenario.Execute(node, new ReadKey(keys[1], Quorum: null)));

        Assert.All(reads, read => Assert.Equal(["old"], Scenario.ValuesOf(read.Versions)));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(17, false)]
    public void Quorum_reads_find_a_transaction_whose_coordinator_died_after_responding(int keyCount, bool respondsEarly)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = ManyKeys.Of(keyCount).ToList();
        var coordinator = scenario.ReplicasOf(keys[0])[0];
        scenario.Run(TimeSpan.FromSeconds(2));
        scenario.Cluster.Nodes.ToList().ForEach(node => node.Disk.ExtraLatency = TimeSpan.FromMilliseconds(20));

        Assert.True(scenario.Transact(coordinator, new([.. keys.Select(key => Put(key, "1"))])).IsSuccess);
        var isUncommitted = scenario.Cluster.Nodes.All(node => StoredPages.RecordOf(node.Disk.DurableStore, keys[0]) is null);
        coordinator.Crash();

        Assert.Equal(respondsEarly, isUncommitted);
        var reads = scenario.Invoke(scenario.AnyNode(), node => node.Engine!.Keys.ExecuteAllAsync(
            [.. keys.Select(key => new ReadKey(key, Quorum: null))], long.MaxValue, Deadline.After(ClientTimeout, node.Clock!), default));
        Assert.All(reads, read => Assert.Equal(["1"], Scenario.ValuesOf(read.Versions)));
    }

    [Theory]
    [InlineData(true, true, 3)]
    [InlineData(true, true, 100_000)]
    [InlineData(true, false, 3)]
    [InlineData(false, true, 3)]
    public void Quorum_read_learns_the_outcome_of_a_small_transaction_without_any_proposer(bool isDecided, bool writesAnchor, int size)
    {
        var anchorValue = new string('a', size);
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        scenario.Transact(Put(keys[0], "old"), Put(keys[1], "old"));
        scenario.Run(TimeSpan.FromSeconds(2));
        var attemptId = scenario.Begin(keys[0]);
        var intentId = scenario.Lock(new(keys[1], attemptId, 1, [Put(keys[1], "new")], keys[0]) { MayRespondEarly = true });
        if (isDecided)
        {
            var onAnchor = writesAnchor ? Put(keys[0], anchorValue) : Check(keys[0], Condition.AnyValue);
            scenario.Step(new Decide(keys[0], attemptId, 1, [onAnchor]) { Intents = [new(keys[1], intentId)], MayRespondEarly = true });
        }

        scenario.Run(TimeSpan.FromMilliseconds(50));
        var forwarded = new List<CoordinateOperation>();
        scenario.Cluster.Network.Conditions.Block((_, _, request) =>
        {
            var operations = request.Unbundle().OfType<CoordinateOperation>().ToList();
            forwarded.AddRange(operations);
            return operations.Count > 0;
        });

        foreach (var node in scenario.Cluster.Nodes)
        {
            var values = keys.SelectMany(key => Scenario.ValuesOf(scenario.Execute(node, new ReadKey(key, null)).Versions));
            Assert.Equal([isDecided && writesAnchor ? anchorValue : "old", isDecided ? "new" : "old"], values);
        }

        Assert.DoesNotContain(forwarded, request => request.Operation is ReadKey);
    }

    [Fact]
    public void Read_that_could_not_resolve_a_write_does_not_report_a_majority_of_replicas()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var key = scenario.SpreadKeys(1)[0];
        var replicas = scenario.ReplicasOf(key);
        var reader = scenario.Cluster.Nodes.Except(replicas).First();
        scenario.Run(TimeSpan.FromSeconds(2));
        var conditions = scenario.Cluster.Network.Conditions;
        conditions.Block((_, _, request) => request.IsCommit());
        Assert.True(scenario.Transact(replicas[0], new([Put(key, "acknowledged")])).IsSuccess);
        var hasAskedForVotes = false;
        conditions.Block(IsUnanswered);

        var read = scenario.Execute(reader, new ReadKey(key, Quorum: null));

        Assert.True(hasAskedForVotes);
        Assert.True(read.Versions.IsLive || read.Responders.Except(replicas.Select(node => node.NodeId)).Any());

        // The first read needs a fallback, and no votes arrive. A second read would reach both of the proposer's peers.
        bool IsUnanswered(string from, string to, PeerRequest request)
        {
            hasAskedForVotes |= from == reader.NodeId && request is PrepareRequest;
            var isSilent = to == replicas[0].NodeId || (to == replicas[1].NodeId && !hasAskedForVotes);
            return from == reader.NodeId && (request is PrepareRequest || (request is ReadReplica && isSilent));
        }
    }

    [Fact]
    public void Proposer_that_was_frozen_does_not_resurrect_a_reaped_transaction()
    {
        var engine = new StorageNodeOptions { TombstoneGraceMs = 0, MessageLifetimeMs = 2_000, ExchangeIntervalMs = 1_000 };
        using var scenario = Scenario.Start(engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var stale = scenario.ReplicasOf(keys[1])[0];
        var (attemptId, intentId) = DecideWithoutCommit(scenario, keys);

        // The others resolve and delete the key without the first proposer, which still holds the intent in memory afterwards.
        var heal = scenario.Cluster.Network.Conditions.Block(
            (_, to, request) => to == stale.NodeId && request.Unbundle().Any(part => part is CoordinateOperation), isUnreachable: true);
        var other = scenario.ReplicasOf(keys[1])[1];
        scenario.Step(new Resolve(keys[1], attemptId, intentId, IsCommitted: true), other);
        Assert.Equal(OperationStatus.Written, scenario.Transact(other, new([Delete(keys[1])])).Outcome.Status);
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => StoredPages.RecordOf(node.Disk.DurableStore, keys[1]) is null), "reaping");
        scenario.Run(TimeSpan.FromSeconds(10));
        heal();

        scenario.Step(new Resolve(keys[1], attemptId, intentId, IsCommitted: true), stale);

        Assert.Equal(["1", ""], scenario.ReadAll(keys));
    }

    [Fact]
    public void Decided_transaction_survives_the_replacement_of_all_of_its_replicas()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = scenario.SpreadKeys(2);
        var founders = scenario.Cluster.Nodes.ToList();
        DecideWithoutCommit(scenario, keys);
        var heal = scenario.Cluster.Network.Conditions.Block((_, _, request) => request.Unbundle().Any(part => part is IAcceptorRequest));

        foreach (var founder in founders)
        {
            var joiner = scenario.Join();
            scenario.RunUntil(() => joiner.IsUp && scenario.Cluster.IsRingStable, "a node joins");
            scenario.Leave(founder);
            scenario.RunUntil(() => founder.Engine?.NotServingReason is not null, "a founder leaves");
            scenario.Destroy(founder);
        }

        Assert.True(scenario.IsAnyLocked(keys));
        heal();

        Assert.Equal(["1", "1"], scenario.ReadAll(keys));
    }

    [Fact]
    public void Last_intact_register_preserves_the_decision_of_an_anchor_that_is_only_checked()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.ExpectError("corrupt on most");
        var keys = scenario.SpreadKeys(2);
        var replicas = scenario.ReplicasOf(keys[0]);
        scenario.Transact(Put(keys[0], "lock"));
        DecideWithoutCommit(scenario, keys, Check(keys[0], Condition.AnyValue));
        scenario.Run(TimeSpan.FromMilliseconds(50));

        replicas[0].Disk.CorruptRegister(keys[0]);
        replicas[1].Disk.CorruptRegister(keys[0]);
        replicas[0].Crash();
        replicas[0].Start();
        scenario.Run(TimeSpan.FromSeconds(60));

        Assert.Equal(["lock", "1"], scenario.ReadAll(keys));
    }

    /// <summary>Gets a transaction that puts "1" to an anchor and another key past its commit point.</summary>
    private static (ulong AttemptId, ulong IntentId) DecideWithoutCommit(
        Scenario scenario, Key[] keys, TransactionOperation? onAnchor = null)
    {
        var attemptId = scenario.Begin(keys[0]);
        var intentId = scenario.Lock(keys[1], "1", keys[0], attemptId);
        var decide = new Decide(keys[0], attemptId, 1, [onAnchor ?? Put(keys[0], "1")]) { Intents = [new(keys[1], intentId)] };
        Assert.IsType<Decided>(scenario.Step(decide));
        return (attemptId, intentId);
    }
}
