using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests linearizable operations after queue eviction, missed deletes, replica crashes and register corruption.</summary>
public class ProposerFaultTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly Key TheKey = Scenario.SomeKey;

    [Fact]
    public void Slow_rival_cannot_prepare_with_promises_that_both_omit_a_committed_write()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var a = scenario.PreferenceList[0];
        var b = scenario.PreferenceList[1];
        var c = scenario.PreferenceList[2];
        var network = scenario.Cluster.Network;
        WriteLinearizable(scenario, a, TheKey, "first", Condition.None);
        scenario.Run(TimeSpan.FromSeconds(1));
        var rival = new Ballot(RegisterAt(a, TheKey)!.PromisedBallot.Number + 1, ProposerId: 1);
        Assert.True(SendPrepare(scenario, b, rival) is AcceptorResponse { IsGranted: true });

        // Nodes a and c accept the second write, but a and b commit it. Its receipt is therefore in neither b's promise nor c's store.
        Action? reconnect = null;
        network.OnRequestSending = (_, _, request) => reconnect ??= request.IsCommit()
            ? network.Conditions.Cut(new HashSet<string> { a.NodeId }, new HashSet<string> { c.NodeId })
            : null;
        Assert.Equal(OperationStatus.Written, WriteLinearizable(scenario, a, TheKey, "second", Condition.None).Status);
        reconnect!();
        Assert.NotNull(RegisterAt(c, TheKey)!.Accepted);

        // The third write replaces the second in node c's register.
        Assert.Equal(OperationStatus.Written, WriteLinearizable(scenario, a, TheKey, "third", Condition.None).Status);
        scenario.Run(TimeSpan.FromSeconds(1));

        Assert.True(SendPrepare(scenario, c, rival) is AcceptorResponse { IsGranted: false });
    }

    [Fact]
    public void Proposer_does_not_reuse_the_dot_of_an_abandoned_proposal_after_cache_eviction()
    {
        using var scenario = Scenario.Start(Engine.RememberingIdleKeys(4), nodes: 3);
        var a = scenario.PreferenceList[0];
        var b = scenario.PreferenceList[1];
        var c = scenario.PreferenceList[2];
        var network = scenario.Cluster.Network;
        var first = WriteLinearizable(scenario, a, TheKey, "first", Condition.NoValue);
        scenario.Run(TimeSpan.FromSeconds(1));

        // Fill the disks of nodes a and b, so that only node c accepts the next write. Then disconnect c.
        a.Disk.IsFull = b.Disk.IsFull = true;
        Assert.Equal(OperationStatus.QuorumNotReached, WriteLinearizable(scenario, a, TheKey, "abandoned", IfMatch(first)).Status);
        network.Conditions.Isolate(new HashSet<string> { c.NodeId });
        a.Disk.IsFull = b.Disk.IsFull = false;
        scenario.Run(TimeSpan.FromSeconds(5));
        KeysWithFirstReplica(scenario, a).Take(30).ToList().ForEach(key => ReadLinearizable(scenario, a, key));

        // Isolate node a when it sends its accept requests, so that only node a accepts the next write. Nodes b and c then complete the
        // earlier write ("abandoned"), and their commit reconnects node a before its own write times out.
        network.OnRequestSending = (from, _, request) =>
        {
            if (from == a.NodeId && request is AcceptRequest)
            {
                network.Conditions.Isolate(new HashSet<string> { a.NodeId });
            }
            else if (request.IsCommit())
            {
                network.Conditions.Isolate(null);
                network.OnRequestSending = null;
            }
        };
        var result = WriteLinearizable(scenario, a, TheKey, "mine", IfMatch(first));
        scenario.Run(TimeSpan.FromSeconds(20));

        Assert.Equal(["abandoned"], ReadLinearizable(scenario, b, TheKey));
        Assert.NotEqual(OperationStatus.Written, result.Status);
    }

    [Fact]
    public void Writes_get_unique_dots_across_reserved_blocks_of_counters()
    {
        var capacity = Engine.Capacity with { ActorEpochsPerBlock = 3, MinSpareActorEpochs = 1 };
        using var scenario = Scenario.Start(Engine with { Capacity = capacity }, nodes: 3);

        var results = Enumerable.Range(0, 10)
            .Select(i => WriteLinearizable(scenario, scenario.PreferenceList[0], TheKey, $"{i}", Condition.None)).ToList();

        Assert.Equal(10, results.Select(result => result.Versions.Siblings.Single().Dot).Distinct().Count());
        Assert.Single(results[^1].CausalContext.Ranges);
    }

    [Fact]
    public void If_match_fails_after_an_unconditional_delete_that_the_proposer_missed()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var first = WriteLinearizable(scenario, leader, TheKey, "first", Condition.NoValue);
        scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { leader.NodeId });
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(other, first.CausalContext).Status);
        scenario.Cluster.Network.Conditions.Isolate(null);

        Assert.Equal(OperationStatus.ConditionFailed, WriteLinearizable(scenario, leader, TheKey, "back", IfMatch(first)).Status);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Paxos_recovery_does_not_apply_a_failed_If_Match_write_to_a_deleted_key(int replicas)
    {
        var majority = (replicas / 2) + 1;
        using var scenario = Scenario.Start(Engine, nodes: replicas, quorum: new QuorumSettings(replicas, majority, majority));
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[^1];
        var network = scenario.Cluster.Network;
        var first = WriteLinearizable(scenario, leader, TheKey, "first", Condition.NoValue);
        var minority = scenario.PreferenceList.Take(majority - 1).Select(static node => node.NodeId).ToHashSet();
        network.Conditions.Isolate(minority);
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(other, first.CausalContext).Status);

        Assert.Equal(OperationStatus.QuorumNotReached, WriteLinearizable(scenario, leader, TheKey, "back", IfMatch(first)).Status);

        // Crash the replica that executed the delete, and so would have rejected the conditional write. Paxos recovery then cannot prove
        // that a majority rejected that write, but must still not bring the deleted key back.
        other.Crash();
        network.Conditions.Isolate(null);
        scenario.Run(TimeSpan.FromSeconds(20));
        Assert.Empty(ReadLinearizable(scenario, leader, TheKey));
    }

    [Fact]
    public void Strong_read_needs_only_a_majority_even_if_the_write_quorum_is_all_replicas()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3, quorum: new QuorumSettings(3, 1, 3));
        var other = scenario.PreferenceList[1];
        WriteLinearizable(scenario, other, TheKey, "first", Condition.NoValue);
        scenario.PreferenceList[0].Crash();
        scenario.Run(TimeSpan.FromSeconds(3));

        Assert.Equal(["first"], ReadLinearizable(scenario, other, TheKey));
        Assert.Equal(
            OperationStatus.Written, scenario.Execute(other, WriteKey.Linearizable(TheKey, 2, "2"u8.ToArray(), Condition.None)).Status);
        Assert.Equal(OperationStatus.QuorumNotReached, WriteLinearizable(scenario, other, TheKey, "3", Condition.None).Status);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Key_becomes_available_again_after_most_replicas_have_corrupt_Paxos_state(int corrupt)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var first = WriteLinearizable(scenario, leader, TheKey, "kept", Condition.None);
        scenario.Run(TimeSpan.FromSeconds(1));
        scenario.PreferenceList.TakeLast(corrupt).ToList().ForEach(node => Put(node, TheKey, StoredRegister.Corrupt));
        scenario.Execute(leader, new ReadKey(TheKey, null) { IsLinearizable = true });

        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(OperationStatus.Written, WriteLinearizable(scenario, leader, TheKey, "next", IfMatch(first)).Status);
    }

    [Fact]
    public void Resetting_corrupt_Paxos_state_does_not_revive_a_superseded_proposal()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        WriteLinearizable(scenario, leader, TheKey, "kept", Condition.None);
        scenario.Run(TimeSpan.FromSeconds(1));
        var stale = RegisterAt(scenario.PreferenceList[2], TheKey)!;
        var superseded = ProposalOf(stale.PromisedBallot, "superseded") with { Id = new(stale.PromisedBallot, Step: 1_000) };
        Put(scenario.PreferenceList[2], TheKey, stale with { Accepted = superseded });
        scenario.PreferenceList.Take(2).ToList().ForEach(node => Put(node, TheKey, StoredRegister.Corrupt));

        // Two of the three replicas now have corrupt Paxos state. Fill the second replica's disk, so that it cannot repair its state until
        // the first replica has done so. The second repair then runs when only a minority is still corrupt.
        scenario.PreferenceList[1].Disk.IsFull = true;
        scenario.Execute(leader, new ReadKey(TheKey, null) { IsLinearizable = true });
        scenario.Run(TimeSpan.FromSeconds(3));
        scenario.PreferenceList[1].Disk.IsFull = false;
        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(["kept"], ReadLinearizable(scenario, leader, TheKey));
    }

    [Fact]
    public void Slow_lookup_of_receipts_does_not_hold_up_the_other_requests_of_a_bundle()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var acceptor = scenario.PreferenceList[0];
        var ballot = new Ballot(1, ProposerId: 1);
        var other = new PrepareRequest(Key.FromText("other key"), ballot) { Ring = scenario.Cluster.View.RingStep };
        var slow = other with { Key = TheKey, RequestIds = [1] };
        acceptor.Disk.ReceiptGate = new TaskCompletionSource().Task;

        var response = scenario.Send(acceptor, new RequestBundle([slow, other]));

        Assert.True(ResponseBundle.Split(response, 2) is [null, AcceptorResponse { IsGranted: true }]);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Two_thousand_interrupted_writes_are_recovered_within_ten_seconds()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var keys = KeysWithFirstReplica(scenario, leader).Take(2_000).ToList();

        // Slow the proposer's network, so that all proposals are sent before the first one is chosen.
        scenario.Cluster.Network.Conditions.AddLatency(leader.NodeId, TimeSpan.FromMilliseconds(100));
        scenario.Cluster.Network.OnRequestSending = (from, _, request) =>
        {
            if (from == leader.NodeId && request.IsCommit())
            {
                scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { leader.NodeId });
            }
        };
        var startedAt = scenario.Now;
        scenario.ExecuteAll(keys.Select(key => (leader, (KeyOperation)WriteKey.Linearizable(key, null, "1"u8.ToArray(), Condition.None))));

        scenario.RunUntil(() => keys.TrueForAll(key => RegisterAt(other, key)?.Accepted is null), "all proposals are recovered");

        Assert.InRange((scenario.Now - startedAt).TotalSeconds, 0, 10);
        Assert.InRange(keys.Count(key => RegisterAt(other, key)?.LastCommittedProposalId.Step > 0), 1_000, 2_000);
    }

    private static IEnumerable<Key> KeysWithFirstReplica(Scenario scenario, SimulatedNode node) => Enumerable.Range(0, int.MaxValue)
        .Select(i => Key.FromText($"key {i}"))
        .Where(key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds[0] == node.NodeId);
}
