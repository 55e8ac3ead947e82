using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests that the background recovery of proposals does not preempt a healthy proposer.</summary>
public sealed class ProposalRecoveryTests : IDisposable
{
    private static readonly StorageNodeOptions LittleMemory =
        new() { Capacity = new() { MaxSmallRecordSizeBytes = 4, OperationMemorySizeBytes = 100 } };

    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);

    private SimulatedNode First => _scenario.PreferenceList[0];

    private SimulatedNode Second => _scenario.PreferenceList[1];

    public void Dispose() => _scenario.Dispose();

    [Fact]
    [Trait("Tier", "CI")]
    public void Proposer_of_a_busy_key_keeps_its_ballot()
    {
        _scenario.Cluster.Network.Conditions.AddLatency(First.NodeId, TimeSpan.FromMilliseconds(10));
        WriteLinearizable(_scenario, First, Scenario.SomeKey, "first", Condition.NoValue);
        var ballot = RegisterAt(First, Scenario.SomeKey)!.PromisedBallot;
        var endsAt = _scenario.Now + TimeSpan.FromMinutes(2);

        while (_scenario.Now < endsAt)
        {
            Assert.Equal(OperationStatus.Written, WriteLinearizable(_scenario, First, Scenario.SomeKey, "next", Condition.AnyValue).Status);
        }

        Assert.Equal(ballot, RegisterAt(First, Scenario.SomeKey)!.PromisedBallot);
    }

    [Fact]
    public void Later_replicas_whose_recovery_failed_leave_the_first_one_undisturbed()
    {
        var ballot = new Ballot(1, 1);
        _scenario.Cluster.Network.Conditions.Block((_, _, request) => request is AcceptRequest);
        foreach (var node in _scenario.Cluster.Nodes)
        {
            Put(node, Scenario.SomeKey, new Register { Accepted = ProposalOf(ballot, "value") });
            SendPrepare(_scenario, node, ballot);
        }

        _scenario.Run(TimeSpan.FromSeconds(8));
        var proposerIds = new HashSet<string>();
        _scenario.Cluster.Network.OnRequestSending = (from, _, request) => proposerIds.UnionWith(request is PrepareRequest ? [from] : []);

        _scenario.Run(TimeSpan.FromSeconds(8));

        Assert.Equal([First.NodeId], proposerIds);
    }

    [Fact]
    public void Later_replica_that_alone_holds_a_proposal_retries_its_recovery_soon()
    {
        var ballot = new Ballot(1, 1);
        var last = _scenario.PreferenceList[2];
        var hasBegun = false;
        var unblock = _scenario.Cluster.Network.Conditions.Block((from, _, request) =>
        {
            hasBegun |= from == last.NodeId && request is PrepareRequest;
            return request is PrepareRequest;
        });
        Put(last, Scenario.SomeKey, new Register { Accepted = ProposalOf(ballot, "value") });
        SendPrepare(_scenario, last, ballot);
        _scenario.RunUntil(() => hasBegun, "the recovery begins");
        _scenario.Run(TimeSpan.FromSeconds(1));
        Assert.NotNull(RegisterAt(last, Scenario.SomeKey)!.Accepted);

        unblock();
        _scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Null(RegisterAt(last, Scenario.SomeKey)!.Accepted);
    }

    [Fact]
    public void Recovery_that_timed_out_pauses_before_its_next_attempt()
    {
        var ballot = new Ballot(1, 1);
        Put(First, Scenario.SomeKey, new Register { Accepted = ProposalOf(ballot, "value") });
        SendPrepare(_scenario, First, ballot);
        var preparedAt = new List<TimeSpan>();
        _scenario.Cluster.Network.OnRequestSending = (_, to, request) =>
            preparedAt.AddRange(to == Second.NodeId && request is PrepareRequest ? [_scenario.Now] : []);
        Second.Disk.IsStalled = _scenario.PreferenceList[2].Disk.IsStalled = true;

        _scenario.Run(TimeSpan.FromSeconds(15));

        Assert.Contains(preparedAt.Zip(preparedAt.Skip(1)), static pair => pair.Second - pair.First >= TimeSpan.FromSeconds(4));
        Second.Disk.IsStalled = _scenario.PreferenceList[2].Disk.IsStalled = false;
        _scenario.RunUntil(() => RegisterAt(First, Scenario.SomeKey)!.Accepted is null, "the proposal is recovered");
    }

    [Fact]
    public void Inquiry_that_timed_out_pauses_before_its_next_attempt()
    {
        var anchor = Enumerable.Range(0, 1000).Select(static number => Key.FromText($"anchor {number}"))
            .First(key => _scenario.Cluster.View.ProposerOrderOf(key)[0] == Second.NodeId);
        _scenario.Lock(Scenario.SomeKey, "value", anchor, attemptId: 1);
        var askedAt = new List<TimeSpan>();
        _scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
            askedAt.AddRange(from == First.NodeId && request.Unbundle().Any(IsInquiry) ? [_scenario.Now] : []);
        Second.Disk.IsStalled = _scenario.PreferenceList[2].Disk.IsStalled = true;

        _scenario.Run(TimeSpan.FromSeconds(15));

        Assert.Contains(askedAt.Zip(askedAt.Skip(1)), static pair => pair.Second - pair.First >= TimeSpan.FromSeconds(5));
        Second.Disk.IsStalled = _scenario.PreferenceList[2].Disk.IsStalled = false;
        _scenario.RunUntil(() => RegisterAt(First, Scenario.SomeKey)?.Accepted is null, "the key is unlocked");

        static bool IsInquiry(PeerRequest request) => request is CoordinateOperation { Operation: AskOutcome };
    }

    [Fact]
    public void Key_whose_replicas_hang_does_not_delay_the_recovery_of_another()
    {
        // Up to one poll until a proposal is seen, and the first replica's delay of a second.
        var timeToRecover = TimeSpan.FromSeconds(1.75);
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var (ballot, nodes) = (new Ballot(1, 1), scenario.PreferenceList);
        var other = Enumerable.Range(0, 1000).Select(static number => Key.FromText($"other {number}")).First(key =>
            scenario.Cluster.View.ProposerOrderOf(key) is var ids && ids[0] == nodes[0].NodeId && !ids.Contains(nodes[1].NodeId));
        nodes[1].Disk.IsStalled = nodes[2].Disk.IsStalled = true;

        foreach (var key in new[] { Scenario.SomeKey, other })
        {
            Put(nodes[0], key, new Register { Accepted = ProposalOf(ballot, "value") });
            scenario.Send(nodes[0], new PrepareRequest(key, ballot));
            scenario.Run(timeToRecover);
        }

        Assert.NotNull(RegisterAt(nodes[0], Scenario.SomeKey)!.Accepted);
        Assert.Null(RegisterAt(nodes[0], other)!.Accepted);
    }

    [Fact]
    public void Queued_recovery_leaves_a_key_to_a_proposer_that_has_prepared_since()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { Paxos = new() { MaxConcurrentRecoveries = 1 } }, nodes: 3);
        var (ballot, last) = (new Ballot(1, 1), scenario.PreferenceList[2]);
        var keys = Enumerable.Range(0, 1000).Select(static number => Key.FromText($"key {number}"))
            .Where(key => scenario.Cluster.View.ProposerOrderOf(key)[2] == last.NodeId).Take(2).ToList();
        var prepared = new HashSet<Key>();
        scenario.Cluster.Network.Conditions.Block((from, _, request) =>
        {
            prepared.UnionWith(from == last.NodeId && request is PrepareRequest prepare ? [prepare.Key] : []);
            return request is PrepareRequest;
        });
        foreach (var key in keys)
        {
            Put(last, key, new Register { Accepted = ProposalOf(ballot, "value") });
            scenario.Send(last, new PrepareRequest(key, ballot));
        }

        scenario.RunUntil(() => prepared.Count == 1, "the first recovery begins");
        var queued = keys.Except(prepared).Single();
        scenario.Send(last, new PrepareRequest(queued, new Ballot(2, 1)));
        scenario.Run(TimeSpan.FromSeconds(5));

        Assert.DoesNotContain(queued, prepared);
        scenario.RunUntil(() => prepared.Contains(queued), "the other proposer has been silent for long enough");
    }

    [Fact]
    public void Large_proposals_are_recovered_one_after_another_if_memory_is_short()
    {
        using var scenario = Scenario.Start(LittleMemory, nodes: 3);
        var (ballot, first) = (new Ballot(1, 1), scenario.PreferenceList[0]);
        var keys = Enumerable.Range(0, 1000).Select(static number => Key.FromText($"key {number}"))
            .Where(key => scenario.Cluster.View.ProposerOrderOf(key)[0] == first.NodeId).Take(20).ToList();
        var prepared = new HashSet<Key>();
        scenario.PreferenceList[1].Disk.IsStalled = scenario.PreferenceList[2].Disk.IsStalled = true;
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
            prepared.UnionWith(from == first.NodeId && request is PrepareRequest prepare ? [prepare.Key] : []);
        foreach (var key in keys)
        {
            Put(first, key, new Register { Accepted = ProposalOf(ballot, "a large value") });
            scenario.Send(first, new PrepareRequest(key, ballot));
        }

        scenario.RunUntil(() => prepared.Count > 0, "the first recovery begins");
        scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Single(prepared);

        scenario.PreferenceList[1].Disk.IsStalled = scenario.PreferenceList[2].Disk.IsStalled = false;
        scenario.RunUntil(() => keys.TrueForAll(key => RegisterAt(first, key)!.Accepted is null), "all proposals are recovered");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Locked_large_keys_without_a_majority_leave_the_memory_to_other_keys()
    {
        using var scenario = Scenario.Start(LittleMemory);
        var (ballot, nodes, view) = (new Ballot(1, 1), scenario.PreferenceList, scenario.Cluster.View);
        var keys = Enumerable.Range(0, 5000).Select(static number => Key.FromText($"key {number}")).ToList();
        var stuck = keys
            .Where(key => view.ProposerOrderOf(key).All(view.ProposerOrderOf(Scenario.SomeKey).Contains)).Take(40).ToList();
        var healthy = keys.FindAll(key =>
            view.ProposerOrderOf(key) is var ids && ids[0] == nodes[0].NodeId && !ids.Contains(nodes[1].NodeId));
        var attemptId = scenario.Begin(healthy[0]);
        foreach (var key in stuck)
        {
            scenario.Lock(key, "a large value", anchor: healthy[0], attemptId);
        }

        nodes[1].Crash();
        nodes[2].Process!.Pause();
        scenario.Run(TimeSpan.FromSeconds(20));
        var attempted = new HashSet<Key>();
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
            attempted.UnionWith(request.Unbundle().OfType<IAcceptorRequest>().Select(static each => each.Key));

        foreach (var key in healthy.Skip(1).Take(5))
        {
            Put(nodes[0], key, new Register { Accepted = ProposalOf(ballot, "a large value") });
            scenario.Send(nodes[0], new PrepareRequest(key, ballot));
            scenario.Run(TimeSpan.FromSeconds(1.75));
            Assert.Null(RegisterAt(nodes[0], key)!.Accepted);
        }

        Assert.Equal(healthy.Skip(1).Take(5).ToHashSet(), attempted);
        nodes[2].Process!.Resume();
        scenario.RunUntil(() => stuck.TrueForAll(key => RegisterAt(nodes[0], key)?.Accepted is null), "the keys are unlocked");
    }

    [Fact]
    public void Recovery_on_a_full_disk_makes_the_other_replicas_promise_only_once()
    {
        var ballot = new Ballot(1, 1);
        var first = _scenario.PreferenceList[0];
        Put(first, Scenario.SomeKey, new Register { Accepted = ProposalOf(ballot, "value") });
        SendPrepare(_scenario, first, ballot);
        first.Disk.IsFull = true;
        _scenario.RunUntil(() => RegisterAt(Second, Scenario.SomeKey)?.PromisedBallot > ballot, "the recovery begins");
        var promised = RegisterAt(Second, Scenario.SomeKey)!.PromisedBallot;

        _scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(promised, RegisterAt(Second, Scenario.SomeKey)!.PromisedBallot);
    }

    [Fact]
    public void Recovery_without_a_majority_promises_nothing_even_if_its_state_is_evicted()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions().RememberingIdleKeys(0), nodes: 3);
        var ballot = new Ballot(1, 1);
        var survivor = scenario.PreferenceList[0];
        Put(survivor, Scenario.SomeKey, new Register { Accepted = ProposalOf(ballot, "value") });
        SendPrepare(scenario, survivor, ballot);
        scenario.PreferenceList[1].Crash();
        scenario.PreferenceList[2].Crash();

        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(ballot, RegisterAt(survivor, Scenario.SomeKey)!.PromisedBallot);
    }

    [Fact]
    public void Committed_proposal_that_is_still_tracked_is_not_recovered()
    {
        var ballot = new Ballot(1, 1);
        var proposal = ProposalOf(ballot, "value");
        SendPrepare(_scenario, Second, ballot);
        var clock = Assert.IsType<Pong>(_scenario.Send(Second, Ping.Instance)).Clock;
        var accepted = _scenario.Send(Second, new AcceptRequest(Scenario.SomeKey, proposal, Basis: null, ReceiverClockReading: clock));
        Assert.True(Assert.IsType<AcceptorResponse>(accepted).IsGranted);

        // Commit directly on the disk. The node is then in the same state as after an accept that completes later than its commit.
        Put(Second, Scenario.SomeKey, RegisterAt(Second, Scenario.SomeKey)!.Commit(proposal.Id, []));
        _scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(ballot, RegisterAt(Second, Scenario.SomeKey)!.PromisedBallot);
    }
}
