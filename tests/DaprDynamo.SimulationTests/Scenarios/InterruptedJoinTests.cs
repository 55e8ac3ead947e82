using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A joining node stalls or crashes, and another node wants to join.</summary>
public class InterruptedJoinTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Join_that_was_persisted_but_not_announced_is_withdrawn_if_another_has_started()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (member, network) = (scenario.Cluster.Nodes[0], scenario.Cluster.Network.Conditions);
        var first = scenario.Join();
        var allowGossip = network.Block((_, _, request) => request is SyncMembers && StateOf(first, at: first) == MemberState.Pending);
        scenario.RunUntil(() => StateOf(first, at: first) == MemberState.Pending, "the first node has persisted its join");
        first.Crash();
        allowGossip();
        var allowCopying = network.Block((_, _, request) => request is PullRecords);
        var second = scenario.Join();
        scenario.RunUntil(() => StateOf(second, at: member) == MemberState.Pending, "the second node's join has started");

        first.Start();
        scenario.Run(TimeSpan.FromSeconds(3));

        Assert.All(
            scenario.Cluster.Nodes,
            node => Assert.Equal(second.NodeId, Assert.Single(node.Engine!.Membership.Current.ChangingMembers).NodeId));
        allowCopying();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "both nodes have joined");
    }

    /// <summary>If turns expired, all nodes on a slow network would end up proposing at once, and deny each other the lease.</summary>
    [Fact]
    [Trait("Tier", "Second")]
    public void Slow_joining_node_keeps_its_turn()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var member = scenario.Cluster.Nodes[0];
        var slow = scenario.Join();
        var release = scenario.Cluster.Network.Conditions.Block((from, _, request) => from == slow.NodeId && request is PrepareChange);
        scenario.RunUntil(() => StateOf(slow, at: member) == MemberState.New, "the members know the slow node");

        var next = scenario.Join();
        scenario.Run(TimeSpan.FromMinutes(1));

        Assert.Equal(MemberState.New, StateOf(next, at: member));
        release();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "both nodes have joined");
    }

    [Fact]
    public void Member_that_died_at_the_end_of_its_join_can_be_replaced()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var dead = scenario.Join();
        scenario.HoldRingChangeAtSwitch(dead);
        scenario.Destroy(dead);

        scenario.Join(replaces: dead.NodeId);

        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the replacement has joined");
    }

    private static MemberState? StateOf(SimulatedNode node, SimulatedNode at) =>
        at.Engine?.Membership.Current.Members.GetValueOrDefault(node.NodeId)?.State;
}
