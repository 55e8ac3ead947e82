using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Paxos must stay safe when an acceptor loses its promises and accepted proposals to corruption or a stale restore.</summary>
public class LostPromiseTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 2_000,
        MembershipSyncTimeoutMs = 1_000,
        TombstoneGraceMs = 2_000,
        MessageLifetimeMs = 3_000,
    };

    [Fact]
    public void Acceptor_with_corrupt_state_does_not_vote_until_restored_from_all_other_replicas()
    {
        using var scenario = Scenario.Start(Engine with { TombstoneGraceMs = 60_000 }, nodes: 3);
        var corrupt = scenario.PreferenceList[0];
        var offline = scenario.PreferenceList[1];
        var other = scenario.PreferenceList[2];
        var accepted = ProposalOf(new Ballot(5, 1), "decided");
        Put(offline, Scenario.SomeKey, Register.Empty.Promise(accepted.Id.Ballot)!.Accept(accepted)!);
        offline.Crash();
        Put(corrupt, Scenario.SomeKey, StoredRegister.Corrupt);
        scenario.Run(TimeSpan.FromSeconds(2));

        Assert.True(Assert.IsType<PeerFailure>(SendPrepare(scenario, corrupt, new Ballot(9, 1))).IsCorrupt);
        scenario.Run(TimeSpan.FromSeconds(10));
        Assert.IsType<PeerFailure>(SendPrepare(scenario, corrupt, Ballot.None));

        offline.Start();
        scenario.RunUntil(() => StoredRegister.Corrupt != StoredAt(corrupt, Scenario.SomeKey), "the register is restored");
        Assert.True(RegisterAt(corrupt, Scenario.SomeKey)!.PromisedBallot > accepted.Id.Ballot);
        Assert.Equal(["decided"], ReadLinearizable(scenario, other, Scenario.SomeKey));
    }

    [Fact]
    public void Restored_disk_does_not_resurrect_a_value_that_was_committed_and_deleted()
    {
        using var scenario = Scenario.Start(Engine);
        var node = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[1];
        var last = scenario.PreferenceList[2];
        var accepted = ProposalOf(new Ballot(1, 1), "deleted since");
        Put(node, Scenario.SomeKey, Register.Empty.Promise(accepted.Id.Ballot)!.Accept(accepted)!);
        Put(other, Scenario.SomeKey, Register.Empty.Promise(accepted.Id.Ballot)!.Accept(accepted)!);
        var copy = node.Disk.TakeSnapshot();
        Assert.Equal(["deleted since"], ReadLinearizable(scenario, node, Scenario.SomeKey));
        Assert.Equal(
            OperationStatus.Deleted,
            scenario.Execute(node, WriteKey.Linearizable(Scenario.SomeKey, null, null, Condition.AnyValue)).Status);
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.All(each => Scenario.StoredAt(each).IsEmpty && CountRegistersAt(scenario, each) == 0),
            "the key's records and registers are reaped");

        // Wait until the nodes have forgotten the reaped tombstone. For a while after reaping, they reject older versions of the key, which
        // would hide a resurrection of the deleted value.
        scenario.Run(TimeSpan.FromSeconds(30));
        node.RestoreDisk(copy);
        node.Start();
        scenario.RunUntil(() => node.Engine is { NotServingReason: null }, "the node serves requests");
        Assert.Null(RegisterAt(node, Scenario.SomeKey)?.Accepted);
        var partition = scenario.Cluster.Settings.Space.PartitionOf(Scenario.SomeKey);
        scenario.RunUntil(() => node.Engine!.Admin.HasCompleteCopy(partition), "the node has copied the partition again");

        // Crash the only replica that never accepted the old proposal for the deleted value, so that reads must use the other two. If the
        // restored node still held that proposal, Paxos would have to treat it as possibly chosen, and would bring the deleted value back.
        last.Crash();
        Assert.Empty(ReadLinearizable(scenario, node, Scenario.SomeKey));
        Assert.Empty(ReadLinearizable(scenario, other, Scenario.SomeKey));
    }
}
