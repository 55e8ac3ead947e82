using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Some or all of three nodes are restored from snapshots, and start in any order, long after one another.</summary>
public sealed class RestoreOrderTests : RestoreScenarioTests
{
    public static TheoryData<string, bool> StartOrders => new()
    {
        { "012", false }, { "021", false }, { "120", false }, { "201", false }, { "012", true }, { "201", true },
    };

    [Theory]
    [MemberData(nameof(StartOrders))]
    [Trait("Tier", "CI")]
    public void Write_survives_although_the_newest_snapshot_lacks_it(string order, bool isDeclared)
    {
        var lagging = Nodes[2].NodeId;
        var unblock = Sim.Cluster.Network.Conditions.Block((from, to, request) =>
            (from == lagging || to == lagging) && (request is CompareRoots || (request is MergeReplica merge && merge.Key == Kept)));
        Put(Nodes[0], Kept, quorum: 2);
        var copies = Snapshot(count: 2);

        // The reaping makes it plausible that the lagging node lacks the key because it was deleted.
        Put(Nodes[0], Deleted, quorum: 3);
        DeleteAndReap();
        Assert.Null(StoredPages.RecordOf(Nodes[2].Disk.DurableStore, Kept));
        StopAllAndRestore([.. copies, Nodes[2].Disk.TakeSnapshot()], isDeclared);
        unblock();
        StartSlowly(order);

        Assert.All(Nodes, node => Assert.Equal(["1"], ReadLinearizable(Sim, node, Kept)));
    }

    [Theory]
    [MemberData(nameof(StartOrders))]
    public void Reaped_value_does_not_return_with_one_restored_node(string order, bool isDeclared)
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared);

        StartSlowly(order);

        AssertStaysDeleted();
    }

    [Theory]
    [MemberData(nameof(StartOrders))]
    public void Reaped_value_does_not_return_with_two_restored_nodes(string order, bool isDeclared)
    {
        Put(Nodes[0], Kept, quorum: 3);
        RestoreFromBeforeDelete(count: 2, isDeclared);

        StartSlowly(order);

        AssertStaysDeleted();
        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[0], Kept));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("01")]
    public void Writes_and_restarts_before_the_detection_neither_hide_it_nor_are_lost(string restored)
    {
        RestoreFromBeforeDelete(restored.Length, isDeclared: false);
        StartSlowly(restored);
        var keys = ManyKeys.Of(30);
        foreach (var key in keys.Append(Deleted))
        {
            Put(Nodes[0], key, quorum: restored.Length, "new");
            Sim.Run(TimeSpan.FromSeconds(1));
        }

        var removedKeys = new List<Key>();
        Nodes.ForEach(node => node.Disk.RecordRemoved += (key, _) => removedKeys.Add(key));
        Nodes[0].Crash();
        StartSlowly("012");

        Assert.Empty(removedKeys);
        Assert.All(
            keys.Append(Deleted),
            key => Assert.Equal(["new"], Scenario.ValuesOf(Sim.Execute(Nodes[2], new ReadKey(key, 3)).Versions)));
    }

    [Fact]
    public void Declared_restore_does_not_vote_while_the_only_witness_is_down()
    {
        var (restored, witness, absent) = (Nodes[0], Nodes[1], Nodes[2]);
        var sameTag = IfMatch(WriteLinearizable(Sim, restored, Kept, "old", Condition.NoValue));
        var copies = Snapshot(count: 1);
        absent.Crash();
        Sim.Run(TimeSpan.FromSeconds(5));
        Assert.True(WriteLinearizable(Sim, restored, Kept, "first", sameTag).HasWritten);
        StopAllAndRestore(copies, isDeclared: true);
        StartSlowly("02");

        Assert.False(WriteLinearizable(Sim, restored, Kept, "second", sameTag).HasWritten);
        Assert.Contains(witness.NodeId, restored.Engine!.NotReadyReason, StringComparison.Ordinal);

        witness.Start();
        Sim.Run(LongerThanAnyTimeout);
        Assert.Equal(["first"], ReadLinearizable(Sim, restored, Kept));
    }

    [Fact]
    public void Copy_brings_back_a_write_that_all_replicas_have_lost_since()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var older = Snapshot(count: 3);
        Put(Nodes[0], Kept, quorum: 3);
        var newer = Snapshot(count: 1);
        StopAllAndRestore(older, isDeclared: true);
        StartSlowly("012");
        DeleteAndReap();
        Sim.Run(LongerThanAnyTimeout);

        StopAllAndRestore(newer, isDeclared: true);
        StartSlowly("120");

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[0], Kept));
    }

    [Fact]
    public void Ordinary_restart_with_a_peer_down_keeps_its_vote()
    {
        var created = WriteLinearizable(Sim, Nodes[0], Kept, "old", Condition.NoValue);
        Nodes.ForEach(node => node.Crash());

        StartSlowly("02");

        Assert.True(WriteLinearizable(Sim, Nodes[0], Kept, "new", IfMatch(created)).HasWritten);
    }

    [Fact]
    public void Node_that_waits_for_a_lost_replica_serves_its_data_after_the_removal()
    {
        Put(Nodes[0], Kept, quorum: 3);
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared: true);
        StartSlowly("01");
        Assert.Contains(Nodes[2].NodeId, Nodes[0].Engine!.NotReadyReason, StringComparison.Ordinal);

        Sim.Run(LongerThanAnyTimeout);
        Sim.Remove(Nodes[1], Nodes[2].NodeId);
        Sim.RunUntil(() => Nodes[0].Engine!.NotReadyReason is null, "the restored node is ready");
        Sim.Run(LongerThanAnyTimeout);

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[0], Kept));
    }

    [Fact]
    public void Member_whose_heartbeats_failed_after_the_delete_detects_the_restore()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        var unblock = Sim.Cluster.Network.Conditions.Block((from, _, request) => from == Nodes[2].NodeId && request is Ping);
        Assert.Equal(OperationStatus.Deleted, Sim.Delete(Nodes[0]).Status);
        Sim.Run(LongerThanAnyTimeout);
        StopAllAndRestore(copies, isDeclared: false);
        unblock();

        StartSlowly("201");

        AssertStaysDeleted();
    }
}
