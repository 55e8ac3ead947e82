using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The ring in a restored directory is older than the cluster's.</summary>
public sealed class RestoreAfterRingChangeTests : RestoreScenarioTests
{
    [Fact]
    public void Reaped_value_does_not_reach_a_member_that_joined_after_the_copy()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 3);
        var joined = Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        Assert.Contains(joined, Sim.PreferenceList.Take(3));
        var restored = Sim.PreferenceList.First(node => node != joined);
        DeleteAndReap();
        Nodes[..3].ForEach(node => node.Crash());
        restored.RestoreDisk(copies[Nodes.IndexOf(restored)]);
        var unblock = Sim.Cluster.Network.Conditions.Block((from, _, request) => from == restored.NodeId && request is Ping);
        restored.Start();
        Sim.Run(LongerThanAnyTimeout);
        Assert.Equal(MemberState.Ready, restored.Engine!.Membership.Current.Members[joined.NodeId].State);

        Assert.NotEqual(OperationStatus.Found, Sim.Get(joined).Status);

        unblock();
        StartSlowly("012");
        AssertStaysDeleted();
    }

    /// <summary>It lacks the writes since the restore, so it must not take its partitions back.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_that_joined_after_the_copies_stays_out_once_the_others_serve(bool isFirstAfterRestart)
    {
        var joined = RestoreAllButLaterMember();
        StartSlowly("012");
        if (isFirstAfterRestart)
        {
            Nodes.ForEach(node => node.Crash());
        }

        StartSlowly("3012");

        Assert.All(Nodes[..3], node => Assert.Null(node.RecordOf(joined)));
        Assert.Equal(OperationStatus.NotFound, Sim.Get(Nodes[0], quorum: 3).Status);
        Assert.Equal(OperationStatus.NotServing, Sim.Get(joined, quorum: 1).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_that_was_never_restored_rejects_one_that_joined_after_the_copies(bool isNew)
    {
        var joined = RestoreAllButLaterMember();
        StartSlowly("012");
        var other = isNew ? Sim.Join() : Nodes[0];
        if (!isNew)
        {
            other.LoseDisk();
            other.Start();
        }

        Sim.Run(LongerThanAnyTimeout);

        StartSlowly("3");

        Assert.Equal(MemberState.Ready, other.RecordOf(other)?.State);
        Assert.All(Nodes.Where(node => node != joined), node => Assert.Null(node.RecordOf(joined)));
    }

    [Fact]
    public void Rejected_member_does_not_enter_through_a_node_that_is_restored_later()
    {
        var joined = RestoreAllButLaterMember();
        StartSlowly("0123");
        Nodes[0].RestoreDisk(Snapshot(count: 1)[0], isDeclared: true);

        // Without heartbeats, its restore stays pending.
        Sim.Cluster.Network.Conditions.Block((from, _, request) => from == Nodes[0].NodeId && request is Ping);

        StartSlowly("0");

        Assert.All(Nodes[..3], node => Assert.Null(node.RecordOf(joined)));
    }

    [Fact]
    public void Restored_node_takes_no_ring_change_from_a_seed_that_joined_later()
    {
        var joined = RestoreAllButLaterMember();
        StartSlowly("012");
        Nodes[2].Crash();
        var seedSyncCount = 0;
        Sim.Cluster.Network.OnRequestSending += (_, to, request) => seedSyncCount += to == joined.NodeId && request is SyncMembers ? 1 : 0;

        StartSlowly("3");

        Assert.NotEqual(0, seedSyncCount);
        Assert.All(Nodes[..2], node => Assert.Null(node.RecordOf(joined)));
    }

    [Fact]
    public void Member_that_joined_after_the_copies_joins_again_with_an_empty_disk()
    {
        var joined = RestoreAllButLaterMember();
        StartSlowly("0123");
        joined.LoseDisk();

        joined.Start();

        Sim.RunUntil(() => Nodes[0].RecordOf(joined) is { State: MemberState.Ready }, "the node has joined again");
        Assert.Equal(OperationStatus.Found, Sim.Execute(joined, new ReadKey(Kept, 3)).Status);
    }

    [Fact]
    public void Later_member_keeps_its_writes_if_it_runs_during_the_restore()
    {
        var joined = RestoreAllButLaterMember();

        StartSlowly("3012");

        Assert.All(Nodes, node => Assert.Equal(MemberState.Ready, node.RecordOf(joined)?.State));
        Assert.Equal(OperationStatus.Found, Sim.Get(Nodes[0], quorum: 3).Status);
    }

    [Fact]
    public void Node_that_was_once_restored_learns_of_a_join_that_it_has_missed()
    {
        Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        StopAllAndRestore(Snapshot(count: 1), isDeclared: true);
        StartSlowly("0123");
        Nodes[0].Crash();
        Sim.Run(5 * LongerThanAnyTimeout);
        var joined = Sim.Join();
        Sim.RunUntil(() => Nodes[1].RecordOf(joined) is { State: MemberState.Ready }, "the fifth node has joined");

        StartSlowly("0");

        Assert.Equal(MemberState.Ready, Nodes[0].RecordOf(joined)?.State);
    }

    [Fact]
    public void Join_does_not_block_the_removal_for_which_restored_members_wait()
    {
        Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        Put(Nodes[0], Kept, quorum: 3);
        var copies = Snapshot(count: 2);
        var dead = Nodes[2];
        Sim.Destroy(dead);
        StopAllAndRestore(copies, isDeclared: true);
        StartSlowly("012");
        var joiner = Sim.Join();
        Sim.Run(5 * LongerThanAnyTimeout);

        Assert.IsType<RingChangeStarted>(Sim.Remove(Nodes[0], dead.NodeId));

        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the removal and the join have ended");
        Assert.Equal(OperationStatus.Found, Sim.Execute(joiner, new ReadKey(Kept, 2)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Writes_and_a_restart_hide_no_rollback_from_a_member_that_joined_later(bool isDeclared)
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 3);
        var joined = Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        var restored = Sim.PreferenceList.First(node => node != joined);
        DeleteAndReap();
        Nodes.ForEach(node => node.Crash());
        restored.RestoreDisk(copies[Nodes.IndexOf(restored)], isDeclared);
        restored.Start();
        Sim.Run(LongerThanAnyTimeout);
        for (var second = 0; second < 90; second++)
        {
            Sim.Execute(restored, WriteKey.Put(Kept, 1, "1"u8.ToArray(), Sim.Execute(restored, new ReadKey(Kept, 1)).CausalContext));
            Sim.Run(TimeSpan.FromSeconds(1));
        }

        restored.Crash();
        restored.Start();
        Sim.Run(LongerThanAnyTimeout);
        joined.Start();
        Sim.Run(LongerThanAnyTimeout);

        Assert.NotEqual(OperationStatus.Found, Sim.Get(joined).Status);

        StartSlowly(string.Concat(Enumerable.Range(0, 3).Where(index => Nodes[index] != restored)));
        Sim.Run(LongerThanAnyTimeout);
        Assert.Equal(OperationStatus.NotFound, Sim.Get(joined, 3).Status);
    }

    [Fact]
    public void Member_that_joined_after_the_copies_proves_a_delete_to_both_restored_replicas()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 3);
        var joined = Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        var restored = Sim.PreferenceList.Take(3).Where(node => node != joined).ToList();
        Assert.Equal(2, restored.Count);
        DeleteAndReap();
        restored.ForEach(node => node.RestoreDisk(copies[Nodes.IndexOf(node)], isDeclared: true));

        StartSlowly("012");

        AssertStaysDeleted();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restored_node_does_not_leave_with_the_last_copy_of_a_write(bool wasLeaving)
    {
        Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        var leaver = Sim.PreferenceList[0];
        var network = Sim.Cluster.Network.Conditions;
        network.Block((_, _, request) => request is CompareRoots);
        var unblock = network.Block((_, _, request) => request is MergeReplica or StoreHint or PullRecords);
        Put(leaver, Scenario.SomeKey, quorum: 1);
        if (wasLeaving)
        {
            Sim.Leave(leaver);
        }

        var copy = Snapshot(count: 4)[Nodes.IndexOf(leaver)];
        leaver.RestoreDisk(copy, isDeclared: true);
        leaver.Start();
        Sim.RunUntil(() => leaver.IsUp, "the restored node runs");
        unblock();

        Sim.Leave(leaver);
        Sim.RunUntil(() => leaver.Engine!.Membership.Current.Members[leaver.NodeId].State == MemberState.Left, "the node has left");

        Assert.Contains(Nodes, node => node != leaver && Scenario.StoredAt(node).IsLive);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 15)]
    [InlineData(true, 15)]
    public void Leave_waits_until_restored_members_have_copied_its_data_again(bool isDeclared, int secondsBetweenStarts)
    {
        var (leaver, restored) = RestoreOthersInLastStepOfLeave(isDeclared);

        foreach (var node in restored.Prepend(leaver))
        {
            node.Start();
            Sim.Run(TimeSpan.FromSeconds(secondsBetweenStarts));
        }

        Sim.RunUntil(() => leaver.RecordOf(leaver) is { State: MemberState.Left }, "the node has left");
        Assert.Contains(restored, node => Scenario.StoredAt(node).IsLive);
    }

    [Fact]
    public void Leave_that_waits_for_restored_members_admits_the_forced_removal_of_a_dead_one()
    {
        var (leaver, restored) = RestoreOthersInLastStepOfLeave(isDeclared: true);
        Sim.Destroy(restored[2]);
        Nodes.ForEach(node => node.Start());
        Sim.Run(LongerThanAnyTimeout * 2);
        Assert.Equal(MemberState.Leaving, leaver.RecordOf(leaver)!.State);

        Assert.IsType<RingChangeStarted>(Sim.Remove(leaver, restored[2].NodeId, isForced: true));

        Sim.RunUntil(() => Sim.Cluster.View is { MemberIds.Length: 2, Ring.IsChanging: false }, "both ring changes have ended");
        Assert.Contains(restored.Take(2), node => Scenario.StoredAt(node).IsLive);
    }

    /// <summary>Leaves all nodes stopped, and only the returned one with the value of <see cref="Scenario.SomeKey"/>.</summary>
    private SimulatedNode RestoreAllButLaterMember()
    {
        Put(Nodes[0], Kept, quorum: 3);
        var copies = Snapshot(count: 3);
        var joined = Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        Put(joined, Scenario.SomeKey, quorum: 3);
        Assert.True(Scenario.StoredAt(joined).IsLive);
        StopAllAndRestore(copies, isDeclared: true);
        return joined;
    }

    /// <summary>Leaves all nodes stopped, and only the leaving one with the value of <see cref="Scenario.SomeKey"/>.</summary>
    private (SimulatedNode Leaver, List<SimulatedNode> Restored) RestoreOthersInLastStepOfLeave(bool isDeclared)
    {
        Sim.Join();
        Sim.RunUntil(() => Sim.Cluster.IsRingStable, "the fourth node has joined");
        var leaver = Sim.PreferenceList[0];
        var copies = Nodes.Zip(Snapshot(count: 4)).Where(pair => pair.First != leaver).ToList();
        Put(leaver, Scenario.SomeKey, quorum: 3);
        Sim.Leave(leaver);
        var release = Sim.HoldRingChangeAtSwitch(leaver);
        Nodes.ForEach(node => node.Crash());
        release();
        copies.ForEach(pair => pair.First.RestoreDisk(pair.Second, isDeclared));
        return (leaver, copies.ConvertAll(pair => pair.First));
    }
}
