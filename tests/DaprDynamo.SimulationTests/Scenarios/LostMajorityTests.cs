using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using Xunit;
using static DaprDynamo.SimulationTests.Scenarios.LostMajorityCluster;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Two of three members are lost, and an operator recovers the cluster by removing them by force.</summary>
public class LostMajorityTests
{
    [Fact]
    public void Node_that_waits_to_join_does_not_make_the_survivor_ready()
    {
        using var cluster = new LostMajorityCluster();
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
        using var cluster = new LostMajorityCluster();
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
        using var cluster = new LostMajorityCluster();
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
        using var cluster = new LostMajorityCluster();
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
        using var cluster = new LostMajorityCluster();
        var (joiner, release) = cluster.HoldJoinAt(phase);
        cluster.LoseMajority();
        release();

        cluster.Recover();

        cluster.AssertServesAllKeys(cluster.Survivor);
        cluster.AssertServesAllKeys(joiner);
    }
}
