using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Two of three members are lost, and an operator recovers the cluster by removing them by force.</summary>
public class LostMajorityTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    private static readonly TimeSpan UntilDown = TimeSpan.FromSeconds(10);

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(20);

    [Fact]
    public void Node_that_waits_to_join_does_not_make_the_survivor_ready()
    {
        using var cluster = new ThreeNodes();
        cluster.LoseMajority();

        cluster.StartWaitingJoin("node-2");

        Assert.Equal(OperationStatus.QuorumNotReached, cluster.Scenario.Get(cluster.Survivor).Status);
        Assert.NotNull(cluster.Survivor.Engine!.NotReadyReason);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("node-2")]
    [InlineData("node-3")]
    public void Waiting_join_names_its_cause_everywhere_and_completes_after_the_recovery(string? replaces)
    {
        using var cluster = new ThreeNodes();
        cluster.LoseMajority();

        var joiner = cluster.StartWaitingJoin(replaces);

        var reason = joiner.Engine!.Admin.RingChangeWaitReason;
        Assert.Matches("node-[23].*daprdynamo recover", reason);
        Assert.Equal(reason, cluster.Survivor.Engine!.Admin.GetHealth(joiner.NodeId)!.RingChangeWaitReason);
        cluster.Recover();
        cluster.AssertServesAllKeys(joiner);
    }

    [Fact]
    public void Waiting_join_is_cancelled_without_a_majority_and_resumes_after_a_restart()
    {
        using var cluster = new ThreeNodes();
        cluster.LoseMajority();
        var joiner = cluster.StartWaitingJoin("node-2");

        cluster.Scenario.Leave(joiner);

        cluster.Scenario.RunUntil(() => joiner.Engine!.Admin.HasLeftCluster, "the join is cancelled");
        Assert.Equal(MemberState.Left, RecordAt(cluster.Survivor, joiner)!.State);
        joiner.Crash();
        cluster.Recover();
        joiner.Start();
        cluster.AssertServesAllKeys(joiner);
    }

    [Fact]
    public void Join_that_cannot_copy_its_partitions_is_cancelled()
    {
        using var cluster = new ThreeNodes();
        var (joiner, _) = cluster.HoldJoinAt(ChangePhase.Copying);

        cluster.Scenario.Leave(joiner);

        cluster.Scenario.RunUntil(() => joiner.Engine!.Admin.HasLeftCluster, "the join is cancelled");
        Assert.False(cluster.Survivor.Engine!.Membership.Current.Ring.IsChanging);
        cluster.AssertServesAllKeys(cluster.Survivor);
    }

    [Theory]
    [InlineData(ChangePhase.Copying)]
    [InlineData(ChangePhase.Switched)]
    public void Join_that_lost_its_majority_midway_does_not_block_the_recovery(ChangePhase phase)
    {
        using var cluster = new ThreeNodes();
        var (joiner, release) = cluster.HoldJoinAt(phase);
        cluster.LoseMajority();
        release();

        cluster.Recover();

        cluster.AssertServesAllKeys(cluster.Survivor);
        cluster.AssertServesAllKeys(joiner);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removed_members_that_return_together_stop_serving_and_are_reported(bool hasSurvivorMoved)
    {
        using var cluster = new ThreeNodes();
        cluster.LoseMajority();
        cluster.Recover();
        cluster.Scenario.Cluster.Network.Conditions.Block((_, to, _) => hasSurvivorMoved && to == cluster.Survivor.NodeId);

        cluster.Lost.ForEach(node => node.Start());

        cluster.Scenario.RunUntil(() => cluster.Lost.All(node => RecordAt(node, node) is { IsRemoved: true }), "both know of the removal");
        Assert.All(cluster.Lost, node => Assert.Equal(OperationStatus.NotServing, cluster.Scenario.Get(node).Status));
        cluster.RunUntilReportedAsRunning(count: 2);
        cluster.AssertServesAllKeys(cluster.Survivor);
        cluster.Lost.ForEach(node => node.Crash());
        cluster.RunUntilReportedAsRunning(count: 0);
    }

    [Fact]
    public void Second_cluster_that_removed_the_survivor_is_reported_but_not_merged()
    {
        using var cluster = new ThreeNodes();
        cluster.LoseMajority();
        cluster.Recover();
        var heal = cluster.Scenario.Cluster.Network.Conditions.Block((from, to, _) => from == "node-1" || to == "node-1");
        cluster.Lost.ForEach(node => node.Start());
        cluster.Scenario.Run(UntilDown);
        cluster.RemoveByForce(at: cluster.Lost[0], cluster.Survivor);
        cluster.Scenario.Run(UntilDown);

        heal();

        cluster.RunUntilReportedAsRunning(count: 2);
        cluster.Scenario.Run(UntilDown * 3);
        cluster.AssertServesAllKeys(cluster.Survivor);
        cluster.AssertServesAllKeys(cluster.Lost[0]);
    }

    private static MemberRecord? RecordAt(SimulatedNode at, SimulatedNode member) =>
        at.Engine?.Membership.Current.Members.GetValueOrDefault(member.NodeId);

    private sealed class ThreeNodes : IDisposable
    {
        internal ThreeNodes() => ManyKeys.WriteAll(Scenario, Keys, quorum: 3);

        internal Scenario Scenario { get; } = Scenario.Start(Engine, nodes: 3);

        internal SimulatedNode Survivor => Scenario.NodeOf("node-1");

        internal List<SimulatedNode> Lost => [Scenario.NodeOf("node-2"), Scenario.NodeOf("node-3")];

        public void Dispose() => Scenario.Dispose();

        internal void LoseMajority()
        {
            Lost.ForEach(node => node.Crash());
            Scenario.Run(UntilDown);
        }

        internal SimulatedNode StartWaitingJoin(string? replaces)
        {
            var joiner = Scenario.Join(replaces);
            Scenario.Run(UntilDown);
            Assert.Equal(MemberState.New, RecordAt(Survivor, joiner)?.State);
            return joiner;
        }

        internal (SimulatedNode Joiner, Action Release) HoldJoinAt(ChangePhase phase)
        {
            var joiner = Scenario.Join();
            var release = phase == ChangePhase.Switched
                ? Scenario.HoldRingChangeAtSwitch(joiner)
                : Scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
            Scenario.RunUntil(() => RecordAt(Survivor, joiner)?.RingChangePhase == phase, "the join has reached the phase");
            return (joiner, release);
        }

        internal void Recover() => Lost.ForEach(node => RemoveByForce(Survivor, node));

        internal void RemoveByForce(SimulatedNode at, SimulatedNode member)
        {
            RingChangeResult? result = null;
            for (var tries = 0; tries < 60 && RecordAt(at, member)!.IsInCluster; tries++)
            {
                result = Scenario.Remove(at, member.NodeId, isForced: true);
                Scenario.Run(TimeSpan.FromSeconds(1));
            }

            Assert.False(RecordAt(at, member)!.IsInCluster, $"{result}");
        }

        internal void RunUntilReportedAsRunning(int count) =>
            Scenario.RunUntil(() => Survivor.Engine!.Admin.RemovedMemberWarnings.Count == count, $"{count} removed members are reported");

        internal void AssertServesAllKeys(SimulatedNode node)
        {
            Scenario.RunUntil(() => node.Engine is { NotReadyReason: null }, $"{node.NodeId} is ready");
            Assert.All(Keys, key => Assert.Equal(["1"], Scenario.ValuesOf(Scenario.Execute(node, new ReadKey(key, null)).Versions)));
        }
    }
}
