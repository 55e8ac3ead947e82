using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Transactions succeed while a majority is healthy, and cost next to nothing while they wait for one.</summary>
public sealed class TransactionProgressTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Transaction_succeeds_on_an_anchor_that_was_just_reaped(bool hasProposerRestarted)
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 2_000 }, nodes: 3);
        var keys = KeysOf(2);
        scenario.Transact(Put(keys[0], "1"), Put(keys[1], "1"));
        scenario.Transact(Delete(keys[0]), Put(keys[1], "2"));
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(node => RegisterAt(node, keys[0]) is null), "the tombstone is reaped");
        if (hasProposerRestarted)
        {
            scenario.ReplicasOf(keys[0])[0].Crash();
            scenario.ReplicasOf(keys[0])[0].Start();
            scenario.Run(TimeSpan.FromSeconds(5));
        }

        var result = scenario.Transact(Put(keys[0], "3"), Put(keys[1], "3"));

        Assert.Equal(OperationStatus.Written, result.Outcome.Status);
    }

    [Fact]
    public void One_disk_that_is_down_to_its_reserve_fails_no_transaction()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var full = scenario.Cluster.Nodes[0];
        (full.Disk.IsFull, full.Disk.HasReserve) = (true, true);
        scenario.Run(TimeSpan.FromSeconds(2));

        var results = KeysOf(30).Chunk(2).Zip(Enumerable.Repeat(scenario.Cluster.Nodes, 5).SelectMany(nodes => nodes))
            .Select(pair => scenario.Transact(pair.Second, new([.. pair.First.Select(key => Put(key, "1"))])).Outcome.Status).ToList();

        Assert.Equal(Enumerable.Repeat(OperationStatus.Written, 15), results);
    }

    [Fact]
    public void One_slow_disk_delays_no_transaction()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = KeysOf(30);
        scenario.Cluster.Nodes[0].Disk.ExtraLatency = TimeSpan.FromSeconds(1);
        scenario.Run(TimeSpan.FromSeconds(15));
        var startedAt = scenario.Now;

        var result = scenario.Transact(scenario.Cluster.Nodes[1], new([.. keys.Select(key => Put(key, "1"))]));

        Assert.True(result.IsSuccess);
        Assert.InRange(scenario.Now - startedAt, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Transaction_that_waits_for_a_lost_majority_leaves_the_disks_idle()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var keys = KeysOf(100);
        var anchorReplicas = scenario.ReplicasOf(keys[0]);
        var victims = keys.Select(key => scenario.ReplicasOf(key).Except(anchorReplicas[..2]).Take(2).ToList())
            .First(pair => pair.Count == 2);
        RunUntilProposed<Decision>(scenario, anchorReplicas[0], keys);
        victims.ForEach(node => node.Crash());
        scenario.Run(TimeSpan.FromSeconds(15));

        Assert.Equal(0, scenario.CountRegisterChanges(() => scenario.Run(TimeSpan.FromSeconds(10))));

        victims.ForEach(node => node.Start());
        scenario.RunUntil(() => !scenario.IsAnyLocked(keys), "the transaction has finished");
        Assert.Equal(["new"], scenario.ReadAll(keys).Distinct());
    }

    [Fact]
    public void Intents_that_wait_for_a_lost_majority_leave_the_disks_idle_despite_evictions()
    {
        using var scenario = Scenario.Start(Engine.RememberingIdleKeys(1), nodes: 5);
        var victims = scenario.ReplicasOf(Scenario.SomeKey)[..2];
        var hasMajority = KeysOf(100).ToLookup(key => !victims.All(scenario.ReplicasOf(key).Contains));
        var pairs = hasMajority[true].Zip(hasMajority[false]).Take(12);
        foreach (var (anchor, locked) in pairs.Select((pair, index) => index % 2 == 0 ? pair : (pair.Second, pair.First)))
        {
            scenario.Lock(locked, "new", anchor, attemptId: locked.RingPosition);
        }

        Array.ForEach(victims, node => node.Crash());
        scenario.Run(TimeSpan.FromSeconds(15));

        Assert.Equal(0, scenario.CountRegisterChanges(() => scenario.Run(TimeSpan.FromSeconds(10))));
    }

    [Fact]
    public void Quorum_read_of_a_locked_key_works_while_the_anchor_has_no_majority()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var all = KeysOf(100);
        var (anchor, other) = all.SelectMany(one => all.Select(two => (one, two)))
            .First(pair => scenario.ReplicasOf(pair.one).Except(scenario.ReplicasOf(pair.two)).Count() == 2);
        scenario.Transact(Put(anchor, "old"), Put(other, "old"));
        scenario.Run(TimeSpan.FromSeconds(2));
        var victims = scenario.ReplicasOf(anchor).Except(scenario.ReplicasOf(other)).ToList();
        RunUntilProposed<Intent>(scenario, victims[0], [anchor, other]);
        victims.ForEach(node => node.Crash());
        scenario.Run(TimeSpan.FromSeconds(30));

        var reads = scenario.ReplicasOf(other).SelectMany(node => Enumerable.Repeat(node, 5))
            .Select(node => scenario.Execute(node, new ReadKey(other, Quorum: null))).ToList();

        Assert.All(reads, read => Assert.Equal((OperationStatus.Found, "old"), (read.Status, Scenario.ValuesOf(read.Versions).Single())));
    }

    [Fact]
    public void Abandoned_intents_cost_their_anchor_one_proposal()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = KeysOf(101);
        var attemptId = scenario.Begin(keys[0]);
        Array.ForEach(keys[1..], key => scenario.Lock(key, "1", keys[0], attemptId));
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Crash();
            node.Start();
        }

        var changes = scenario.CountRegisterChanges(
            () => scenario.RunUntil(() => scenario.Cluster.AllUp && !scenario.IsAnyLocked(keys), "the keys are free"), keys[0]);

        // Each of three replicas promises, accepts and commits. While the nodes start, each may act as the proposer.
        Assert.InRange(changes, 1, 3 * 3 * 3);
    }

    [Fact]
    public void Replica_whose_failing_disk_keeps_an_intent_leaves_the_other_disks_idle()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = KeysOf(2);
        var failing = scenario.NodeOf(scenario.Cluster.View.ProposerOrderOf(keys[1])[0]);
        scenario.Lock(keys[1], "1", keys[0], scenario.Begin(keys[0]));
        failing.Disk.AreWritesFailing = true;
        scenario.Run(TimeSpan.FromSeconds(30));

        var changes = scenario.CountRegisterChanges(() => scenario.Run(TimeSpan.FromSeconds(10)), keys[1]);
        failing.Disk.AreWritesFailing = false;

        Assert.Equal(0, changes);
        scenario.RunUntil(() => !scenario.IsAnyLocked(keys), "the keys are free");
    }

    /// <summary>Each question to an anchor takes that key over, and so proposes the other attempt's intent again.</summary>
    [Fact]
    public void Abandoned_intents_on_each_others_anchors_end_despite_a_rival_proposer()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var view = scenario.Cluster.View;
        var proposerIds = view.ProposerOrderOf(Scenario.SomeKey);
        var pairs = KeysOf(300).Where(key => view.ProposerOrderOf(key).SequenceEqual(proposerIds)).Chunk(2).Take(10);
        var first = scenario.NodeOf(proposerIds[0]);
        scenario.Cluster.Network.Conditions.Block((from, to, _) => to == first.NodeId || from == proposerIds[2], isUnreachable: true);
        scenario.Run(TimeSpan.FromSeconds(10));

        // The result depends on which proposer polls first, so vary that.
        foreach (var (trial, keys) in pairs.Index())
        {
            scenario.Run(TimeSpan.FromMilliseconds(50 * trial));
            scenario.Step(new WriteIntent(keys[0], AttemptId: 1, StartOrder: 1, [Put(keys[0], "1")], Anchor: keys[1]), first);
            scenario.Step(new WriteIntent(keys[1], AttemptId: 2, StartOrder: 2, [Put(keys[1], "1")], Anchor: keys[0]), first);

            scenario.Run(TimeSpan.FromSeconds(15));

            Assert.False(scenario.IsAnyLocked(keys));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Conditions_of_a_transaction_hold_at_one_moment(bool isAbsentKeyTheAnchor)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var statuses = new List<OperationStatus>();
        foreach (var (trial, keys) in KeysOf(120).Chunk(3).Index())
        {
            // Both keys are created together and expire together, so one never exists without the other.
            var expiresAtMs = SimulatedClock.UnixMsAt(scenario.Now) + 500;
            scenario.Transact([.. keys[..2].Select(key => Put(key, "1") with { ExpiresAtMs = expiresAtMs })]);
            scenario.Run(TimeSpan.FromMilliseconds(expiresAtMs - SimulatedClock.UnixMsAt(scenario.Now) - trial));
            var (absent, present) = (Check(keys[0], Condition.NoValue), Check(keys[1], Condition.AnyValue));
            var result = isAbsentKeyTheAnchor
                ? scenario.Transact(absent, present, Put(keys[2], "1"))
                : scenario.Transact(Put(keys[2], "1", Condition.NoValue), absent, present);
            statuses.Add(result.Outcome.Status);
        }

        Assert.Equal([OperationStatus.ConditionFailed], statuses.Distinct());
    }

    [Fact]
    public void Transaction_succeeds_although_it_overflows_the_table_of_forwarded_results()
    {
        using var scenario = Scenario.Start(Engine with { Capacity = new() { MaxForwardedResultsSizeBytes = 1_000 } }, nodes: 3);

        var statuses = KeysOf(90).Chunk(30).Select(keys => scenario.Transact([.. keys.Select(key => Put(key, "1"))]).Outcome.Status);

        Assert.Equal([OperationStatus.Written], statuses.Distinct());
    }

    [Fact]
    public void Second_request_for_an_intent_finds_the_first_and_leaves_the_attempt_running()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var keys = KeysOf(2);
        var attemptId = scenario.Begin(keys[0]);
        var intent = new WriteIntent(keys[1], attemptId, StartOrder: 1, [Put(keys[1], "1")], keys[0]);

        var (first, second) = (scenario.Lock(intent), scenario.Lock(intent));

        Assert.Equal(first, second);
        Assert.Equal(new AttemptReport(AttemptOutcome.Running), scenario.Step(new RenewAttempt(keys[0], attemptId)));
    }

    private static Key[] KeysOf(int count) => [.. ManyKeys.Of(count)];

    /// <summary>Starts a transaction that puts "new" into the keys, and returns when it sends its first proposal of a kind.</summary>
    private static void RunUntilProposed<TRole>(Scenario scenario, SimulatedNode coordinator, Key[] keys)
        where TRole : TransactionRole
    {
        var proposed = new TaskCompletionSource();
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
        {
            if (request.Unbundle().Any(part => part is AcceptRequest { Proposal.Role: TRole }))
            {
                proposed.TrySetResult();
            }
        };
        var transaction = new Transaction([.. keys.Select(key => Put(key, "new"))]);
        _ = scenario.Invoke(coordinator, node => Task.WhenAny(TransactAsync(node, transaction), proposed.Task));
    }
}
