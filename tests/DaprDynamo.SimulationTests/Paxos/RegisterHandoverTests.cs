using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Tests ring partitions that move to new owners in the middle of a Paxos round. A new owner must learn what the former owners promised and
/// accepted.
/// </summary>
public class RegisterHandoverTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        ExchangeIntervalMs = 5_000,
        Capacity = new() { MaxRecordsPerPage = 4 },
    };

    private static readonly Proposal Accepted = ProposalOf(new Ballot(3, 1), "decided");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Write_accepted_by_a_majority_survives_a_move_of_its_partition(bool isCorrupt)
    {
        using var scenario = Scenario.Start(Engine);
        var leaver = scenario.PreferenceList[0];
        var acceptor = scenario.PreferenceList[1];
        var other = scenario.PreferenceList[2];
        Accept(leaver);
        Accept(acceptor);
        if (isCorrupt)
        {
            Put(leaver, Scenario.SomeKey, StoredRegister.Corrupt);
        }

        Leave(scenario, leaver);
        var newOwner = scenario.PreferenceList.Take(3).Except([acceptor, other]).Single();
        acceptor.Crash();

        Assert.Equal(["decided"], ReadLinearizable(scenario, newOwner, Scenario.SomeKey));
    }

    [Fact]
    public void Repaired_register_comes_with_the_write_that_it_marks_as_committed()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = int.MaxValue }, nodes: 3);
        var (proposer, corrupt, key) = (scenario.PreferenceList[0], scenario.PreferenceList[2], Scenario.SomeKey);
        scenario.Cluster.Network.Conditions.Block((_, to, request) => to == corrupt.NodeId && request.IsCommit());
        WriteLinearizable(scenario, proposer, key, "decided", Condition.None);
        scenario.Run(TimeSpan.FromMilliseconds(100));
        Put(corrupt, key, StoredRegister.Corrupt);

        SendPrepare(scenario, corrupt, Ballot.None);
        scenario.RunUntil(() => RegisterStore.TryDecode(StoredAt(corrupt, key)!) is not null, "the register is repaired");

        Assert.Equal(["decided"], Scenario.ValuesOf(Scenario.StoredAt(corrupt)));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void Repaired_record_contains_the_write_that_only_its_own_node_has_committed(int nodes, bool isProposedAgain)
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = int.MaxValue }, nodes);
        var (corrupt, acceptor, key) = (scenario.PreferenceList[0], scenario.PreferenceList[1], Scenario.SomeKey);
        var held = isProposedAgain ? Accepted with { Id = new(new Ballot(Accepted.Id.Ballot.Number + 1, 1), Step: 1) } : Accepted;
        Put(acceptor, key, Register.Empty.Promise(held.Id.Ballot)!.Accept(held)!);
        Put(corrupt, key, Register.Empty.Promise(Accepted.Id.Ballot)!.Commit(Accepted.Id, []));
        StoredPages.ResultOf(corrupt.Disk.DurableStore.ChangeAsync(key, _ => new(Accepted.NewRecord, 0, 0), CancellationToken.None));
        corrupt.Disk.Corrupt(null, key);

        SendPrepare(scenario, corrupt, Ballot.None);
        scenario.Run(TimeSpan.FromSeconds(5));

        // The acceptor discovers the planted proposal only when it starts.
        acceptor.Crash();
        acceptor.Start();
        scenario.RunUntil(() => !corrupt.Disk.IsCorrupt(null, key), "the record is repaired");

        Assert.Equal(["decided"], Scenario.ValuesOf(Scenario.StoredAt(corrupt)));
    }

    [Fact]
    public void Joining_node_receives_its_Paxos_state_and_the_former_owners_delete_theirs()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var keys = ManyKeys.Of(300);
        foreach (var key in keys)
        {
            foreach (var nodeId in scenario.Cluster.View.PreferenceListOf(key).ReplicaIds)
            {
                Put(scenario.NodeOf(nodeId), key, Register.Empty.Promise(new Ballot(3, 1))!);
            }
        }

        // Give some keys a stored value too, so that the pages of the partition transfer mix them with keys that have only a Paxos
        // register.
        ManyKeys.WriteAll(scenario, [.. keys.Where((_, i) => i % 50 == 0)]);
        var newcomer = scenario.Join();
        scenario.RunUntil(
            () => scenario.Cluster.IsRingStable && scenario.Cluster.View.Members[newcomer.NodeId].State == MemberState.Ready,
            "the node has joined");

        Assert.All(
            keys.Where(key => scenario.Cluster.View.IsReplica(newcomer.NodeId, key)),
            key => Assert.Equal(new Ballot(3, 1), RegisterAt(newcomer, key)!.PromisedBallot));
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(node => keys.All(
                key => RegisterAt(node, key) is not null == scenario.Cluster.View.IsReplica(node.NodeId, key))),
            "only a key's replicas store its register");
    }

    [Fact]
    public void Joining_node_rejects_old_ballots_even_after_their_Paxos_state_was_deleted()
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 2_000 }, nodes: 3);
        foreach (var node in scenario.PreferenceList)
        {
            Put(node, Scenario.SomeKey, Register.Empty.Promise(new Ballot(9, 1))!);
        }

        scenario.RunUntil(
            () => scenario.PreferenceList.All(node => RegisterAt(node, Scenario.SomeKey) is null), "the registers are dropped");
        var leaver = scenario.PreferenceList[0];
        var newcomer = scenario.Join();
        scenario.RunUntil(
            () => scenario.Cluster.IsRingStable && scenario.Cluster.View.Members[newcomer.NodeId].State == MemberState.Ready,
            "the node has joined");
        Leave(scenario, leaver);

        var response = Assert.IsType<AcceptorResponse>(SendPrepare(scenario, newcomer, new Ballot(9, 1)));
        Assert.Equal((false, Ballot.HighestWithNumber(9)), (response.IsGranted, response.Promised));
    }

    [Fact]
    public void Leaving_member_hands_over_an_accepted_write_that_only_it_still_holds()
    {
        using var scenario = Scenario.Start(Engine with { ExchangeIntervalMs = 3_600_000 });
        var survivor = scenario.PreferenceList[0];
        var offline = scenario.PreferenceList[1];
        var dead = scenario.PreferenceList[2];
        Accept(offline);
        Accept(dead);
        offline.Crash();
        scenario.Destroy(dead);
        scenario.Run(TimeSpan.FromSeconds(5));
        Assert.IsType<RingChangeStarted>(scenario.Remove(survivor, dead.NodeId));
        scenario.RunUntil(
            () => scenario.Cluster.View is { Ring.IsChanging: false } view && view.Members[dead.NodeId].State == MemberState.Left,
            "the removal is done");

        offline.Start();
        scenario.RunUntil(() => offline.Engine is not null, "the node has started");
        Leave(scenario, offline);

        Assert.Equal(["decided"], ReadLinearizable(scenario, survivor, Scenario.SomeKey));
    }

    private static void Accept(SimulatedNode node) =>
        Put(node, Scenario.SomeKey, Register.Empty.Promise(Accepted.Id.Ballot)!.Accept(Accepted)!);

    private static void Leave(Scenario scenario, SimulatedNode leaver)
    {
        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the node has left");
        scenario.Destroy(leaver);
    }
}
