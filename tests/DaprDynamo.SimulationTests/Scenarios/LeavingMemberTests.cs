using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The conditions under which a leave starts and ends.</summary>
public class LeavingMemberTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Member_that_replaced_another_can_leave()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var dead = scenario.Cluster.Nodes[2];
        scenario.Destroy(dead);
        var replacement = scenario.Join(replaces: dead.NodeId);
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the member is replaced");

        // After a restart, the failure detector no longer knows that the predecessor is dead.
        replacement.Crash();
        replacement.Start();
        scenario.RunUntil(() => replacement.Engine is { NotServingReason: null }, "the replacement serves again");
        scenario.Leave(replacement);

        scenario.RunUntil(() => replacement.Engine!.Admin.HasLeftCluster, "the replacement has left");
    }

    /// <summary>The leave would be aborted and proposed again without end, and so starve all other ring changes.</summary>
    [Fact]
    public void Leave_does_not_start_while_a_new_owner_is_down()
    {
        using var scenario = Scenario.Start(Engine);
        var leaver = scenario.Cluster.Nodes[0];

        AssertLeaveWaitsFor(scenario, leaver, [scenario.PlanLeave(leaver).Ring.ReplicaMoves.NewOwners[0]]);
    }

    /// <summary>The successor may hold a write's second copy as a hint, so the leave would put both copies on one disk.</summary>
    [Fact]
    public void Leave_does_not_start_while_both_other_replicas_of_a_partition_are_down()
    {
        using var scenario = Scenario.Start(Engine, nodes: 8);

        // Choose replicas that gain nothing in the leave, because a new owner that is down also prevents it.
        var (leaver, otherIds) = (
            from node in scenario.Cluster.Nodes
            let ring = scenario.PlanLeave(node).Ring
            from partition in Enumerable.Range(0, scenario.Cluster.Settings.Space.Count)
            let others = ring.OldRing.PreferenceListOf(partition).ReplicaIds.Remove(node.NodeId)
            where others.Length == 2 && !others.Intersect(ring.ReplicaMoves.NewOwners).Any()
            select (node, others)).First();

        AssertLeaveWaitsFor(scenario, leaver, otherIds);
    }

    [Fact]
    public void Leave_is_not_complete_until_another_member_has_persisted_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2);
        var (remaining, leaver) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        scenario.Leave(leaver);
        var release = scenario.HoldRingChangeAtSwitch(leaver);
        remaining.Disk.IsFull = true;
        release();

        scenario.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(MemberState.Left, remaining.Engine!.Membership.Current.Members[leaver.NodeId].State);
        Assert.False(leaver.Engine!.Admin.HasLeftCluster);

        remaining.Disk.IsFull = false;
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");
        scenario.Destroy(leaver);
        remaining.Crash();
        remaining.Start();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the remaining member knows that it is alone");
    }

    /// <summary>The member could store the write as a fallback, and would never deliver that hint.</summary>
    [Fact]
    public void Member_rejects_writes_from_the_moment_it_has_left()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var leaver = scenario.PreferenceList[3];

        // The latency keeps the gossip loop busy, so the write arrives before that loop ends the node's serving state.
        scenario.Cluster.Network.Conditions.AddLatency(leaver.NodeId, TimeSpan.FromMilliseconds(100));
        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine!.Membership.Current.Members[leaver.NodeId].State == MemberState.Left, "the member has left");

        Assert.Equal(OperationStatus.NotServing, scenario.Put(leaver, "late", VersionVector.Empty, quorum: 1).Status);
    }

    [Fact]
    public void Leave_finishes_after_a_disk_loss_although_a_remaining_replica_is_dead()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (leaver, dead, remaining) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);

        LoseDiskAfterSwitch(scenario, leaver, [dead]);

        scenario.RunUntil(() => !scenario.Cluster.View.MemberIds.Contains(leaver.NodeId), "the member has left");
        Assert.True(Scenario.StoredAt(remaining).IsLive);
    }

    [Fact]
    public void Leave_whose_refill_needs_dead_members_admits_a_forced_removal()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.PreferenceList;
        var (leaver, dead, remaining) = (nodes[0], nodes[1], nodes[3]);
        LoseDiskAfterSwitch(scenario, leaver, [dead, nodes[2]]);
        scenario.Run(TimeSpan.FromSeconds(20));
        Assert.Contains(leaver.NodeId, scenario.Cluster.View.MemberIds.ToList());
        scenario.ExpectError("is lost unless this node already holds it");

        Assert.IsType<RingChangeStarted>(scenario.Remove(remaining, dead.NodeId, isForced: true));

        scenario.RunUntil(() => scenario.Cluster.View is { MemberIds.Length: 3, Ring.IsChanging: false }, "both ring changes have ended");
        Assert.Contains(scenario.Cluster.Nodes, node => node != leaver && Scenario.StoredAt(node).IsLive);
    }

    [Fact]
    public void Last_member_stays_if_it_is_asked_to_leave_during_the_leave_of_the_other()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2);
        var (first, last) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        scenario.Leave(first);
        var release = scenario.HoldRingChangeAtSwitch(first);

        scenario.Leave(last);
        scenario.Run(TimeSpan.FromSeconds(2));
        release();

        scenario.RunUntil(() => !scenario.Cluster.View.Ring.IsChanging, "the first node has left");
        Assert.Equal([last.NodeId], scenario.Cluster.View.MemberIds.ToList());
        scenario.RunUntil(() => !last.Engine!.Admin.IsLeaveRequested, "the last member has dropped its request");
    }

    /// <summary>A host that leaves on shutdown stops as soon as its request is dropped.</summary>
    [Fact]
    public void Last_member_keeps_its_request_until_it_has_confirmed_the_leave_of_the_other()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2);
        var (first, last) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        scenario.Leave(first);
        var release = scenario.HoldRingChangeAtSwitch(first);
        scenario.Leave(last);
        release();

        scenario.RunUntil(() => !last.Engine!.Admin.IsLeaveRequested, "the last member has dropped its request");

        Assert.True(first.Engine!.Admin.HasLeftCluster);
    }

    [Fact]
    public void Member_that_was_always_alone_drops_its_request_at_once()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var node = scenario.Cluster.Nodes[0];

        scenario.Leave(node);
        scenario.Run(TimeSpan.FromMilliseconds(Engine.HeartbeatIntervalMs));

        Assert.False(node.Engine!.Admin.IsLeaveRequested);
    }

    [Fact]
    public void Member_rejoins_while_the_leave_of_its_successor_is_waiting()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (first, successor) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        scenario.Leave(first);
        var release = scenario.HoldRingChangeAtSwitch(first);
        _ = scenario.Cluster.Network.Conditions.Block((from, _, request) => from == successor.NodeId && request is PrepareChange);
        scenario.Leave(successor);
        release();
        scenario.RunUntil(() => first.Engine!.Admin.HasLeftCluster, "the first node has left");

        first.Crash();
        first.Start();

        scenario.RunUntil(() => first.RecordOf(first) is { State: not MemberState.Left }, "the first node begins to rejoin");
    }

    private static void LoseDiskAfterSwitch(Scenario scenario, SimulatedNode leaver, List<SimulatedNode> dead)
    {
        Assert.True(scenario.Put(leaver, "kept", VersionVector.Empty, quorum: 3).HasWritten);
        scenario.Leave(leaver);
        var release = scenario.HoldRingChangeAtSwitch(leaver);
        dead.ForEach(scenario.Destroy);
        leaver.LoseDisk();
        release();
        leaver.Start();
    }

    private static void AssertLeaveWaitsFor(Scenario scenario, SimulatedNode leaver, IEnumerable<string> downIds)
    {
        var down = downIds.Select(scenario.NodeOf).ToList();
        down.ForEach(node => node.Crash());
        scenario.Run(TimeSpan.FromMilliseconds(2 * Engine.DownAfterMs));
        var epoch = scenario.Cluster.View.RingEpoch;

        scenario.Leave(leaver);
        scenario.Run(TimeSpan.FromSeconds(3));
        Assert.Equal(epoch, scenario.Cluster.View.RingEpoch);

        down.ForEach(node => node.Start());
        scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the member has left");
    }
}
