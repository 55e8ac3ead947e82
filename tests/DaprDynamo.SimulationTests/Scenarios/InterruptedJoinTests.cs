using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Scenarios.MemberProgress;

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

    /// <summary>Otherwise the copy fills the ring after both changes, but reads switch to that after the removal alone.</summary>
    [Fact]
    public void Join_that_was_persisted_but_not_announced_is_withdrawn_if_a_removal_has_started()
    {
        using var scenario = Scenario.Start(Engine, nodes: 5);
        var (member, dead, network) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[4], scenario.Cluster.Network.Conditions);
        var joiner = scenario.Join();
        var allowGossip = network.Block((_, _, request) => request is SyncMembers && StateOf(joiner, at: joiner) == MemberState.Pending);
        scenario.RunUntil(() => StateOf(joiner, at: joiner) == MemberState.Pending, "the node has persisted its join");
        joiner.Crash();
        allowGossip();
        scenario.Destroy(dead);
        scenario.Run(RingChangeLeases.LeaseDuration);
        var allowCopying = network.Block((_, _, request) => request is PullRecords);
        Assert.IsType<RingChangeStarted>(scenario.Remove(member, dead.NodeId));

        joiner.Start();
        scenario.Run(TimeSpan.FromSeconds(3));

        Assert.All(
            scenario.Cluster.Nodes,
            node => Assert.Equal(dead.NodeId, Assert.Single(node.Engine!.Membership.Current.ChangingMembers).NodeId));
        allowCopying();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "the node has joined");
    }

    /// <summary>The members pull the returning node's record before that node learns of the join that started while it was down.</summary>
    [Theory]
    [Trait("Tier", "CI")]
    [InlineData(false, ChangePhase.Copying)]
    [InlineData(false, ChangePhase.Switched)]
    [InlineData(true, ChangePhase.Copying)]
    [InlineData(true, ChangePhase.Switched)]
    public void Unannounced_change_that_surfaces_during_a_join_hides_no_write(bool isLeave, ChangePhase phase)
    {
        using var scenario = Scenario.Start(Engine with { SloppyQuorum = false }, nodes: 4);
        var network = scenario.Cluster.Network.Conditions;
        var members = scenario.Cluster.Nodes.Take(isLeave ? 3 : 4).ToList();
        List<Key> written = [.. ManyKeys.Of(32)];
        ManyKeys.WriteAll(scenario, written);
        var first = isLeave ? scenario.Cluster.Nodes[3] : scenario.Join();
        var allowGossip = network.Block((_, _, request) => request is SyncMembers && PhaseOf(first, at: first) == ChangePhase.Copying);
        if (isLeave)
        {
            scenario.Leave(first);
        }

        scenario.RunUntil(() => PhaseOf(first, at: first) == ChangePhase.Copying, "the first node has persisted its change");
        first.Crash();
        allowGossip();
        var second = scenario.Join();
        network.Block((from, _, request) => from == second.NodeId && PhaseOf(second, at: second) == phase
            && (phase == ChangePhase.Copying ? request is PullRecords : request is Ping));
        scenario.RunUntil(() => members.TrueForAll(member => PhaseOf(second, at: member) == phase), "the join has reached its phase");
        Assert.All(members, member => Assert.Equal(ChangePhase.None, PhaseOf(first, at: member)));

        // A leader that is copying aborts when it learns of the other change, so let it only answer pulls.
        string[] copyingIds = phase == ChangePhase.Copying ? [first.NodeId, second.NodeId] : [first.NodeId];
        network.Block((from, to, request) =>
            request is SyncMembers sync && (copyingIds.Contains(from) || (copyingIds.Contains(to) && !sync.Records.IsEmpty)));
        first.Start();
        scenario.RunUntil(() => SeeBothChanges() && first.Engine!.NotServingReason is null, "the members see both changes");
        foreach (var (at, missed) in scenario.Cluster.Nodes.SelectMany(at => scenario.Cluster.Nodes.Select(missed => (at, missed))))
        {
            var allowWrites = network.Block((_, to, request) => to == missed.NodeId && request is MergeReplica);
            var keys = Enumerable.Range(0, 4).Select(number => Key.FromText($"{at.NodeId} {missed.NodeId} {number}"));
            written.AddRange(
                keys.Where(key => scenario.Execute(at, WriteKey.Put(key, null, "1"u8.ToArray(), VersionVector.Empty)).HasWritten));
            allowWrites();
        }

        Assert.True(written.Count >= 64, $"Only {written.Count - 32} writes were acknowledged during the overlap.");
        AssertReadable(mustAnswer: members);
        Assert.True(SeeBothChanges());
        network.Heal();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "all nodes are in the ring");
        AssertReadable(mustAnswer: scenario.Cluster.Nodes);

        bool SeeBothChanges() =>
            members.TrueForAll(member => PhaseOf(first, at: member) == ChangePhase.Copying && PhaseOf(second, at: member) == phase);

        // A node with an outdated ring may fail a read, but must not answer it wrongly.
        void AssertReadable(IReadOnlyList<SimulatedNode> mustAnswer)
        {
            foreach (var at in scenario.Cluster.Nodes)
            {
                var reads = scenario.ExecuteAll(written.Select(key => (at, (KeyOperation)new ReadKey(key, null))));
                Assert.All(
                    reads.Where(read => mustAnswer.Contains(at) || read.Status != OperationStatus.QuorumNotReached),
                    read => Assert.Equal(["1"], Scenario.ValuesOf(read.Versions)));
            }
        }
    }

    /// <summary>If turns expired, all nodes on a slow network would end up proposing at once, and deny each other the lease.</summary>
    [Fact]
    [Trait("Tier", "CI")]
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
}
