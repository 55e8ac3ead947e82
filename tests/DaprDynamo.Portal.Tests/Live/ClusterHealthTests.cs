using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class ClusterHealthTests
{
    [Fact]
    public void Health_is_unknown_before_the_first_response() => Assert.Null(ClusterHealth.Evaluate(ClusterSnapshot.Empty, 0));

    [Fact]
    public void Stable_cluster_is_healthy() => Assert.Equal((HealthLevel.Healthy, ""), Evaluate(TestSnapshots.Of(5)));

    [Fact]
    public void Cluster_without_reachable_nodes_is_unreachable() =>
        Assert.Equal(
            (HealthLevel.Unreachable, "node-1 cannot be reached"),
            Evaluate(TestSnapshots.Of(5) with { Error = "node-1 cannot be reached." }));

    [Theory]
    [InlineData(MemberState.New, ChangePhase.None, MemberHealth.Up, "node-2 is joining")]
    [InlineData(MemberState.Pending, ChangePhase.Copying, MemberHealth.Up, "node-2 is joining")]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, MemberHealth.Up, "node-2 is leaving")]
    [InlineData(MemberState.Ready, ChangePhase.Copying, MemberHealth.Up, "node-2 is rebalancing")]
    [InlineData(MemberState.Ready, ChangePhase.None, MemberHealth.Suspect, "node-2 is not responding; Some keys have 2 replicas available")]
    public void Cluster_is_degraded_during_a_ring_change(MemberState state, ChangePhase phase, MemberHealth health, string reasons) =>
        Assert.Equal(
            (HealthLevel.Degraded, reasons),
            Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { State = state, Phase = phase, Health = health })));

    [Theory]
    [InlineData(MemberDisk.Stalled, false, "node-2: disk stalled")]
    [InlineData(MemberDisk.Failing, false, "node-2: disk failing")]
    [InlineData(MemberDisk.Full, true, "node-2: disk full")]
    [InlineData(MemberDisk.Healthy, false, "node-2: not ready")]
    public void Cluster_is_degraded_while_a_responding_member_is_impaired(MemberDisk disk, bool isReady, string reason) => Assert.Equal(
        (HealthLevel.Degraded, reason),
        Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { Disk = disk, IsReady = isReady })));

    [Fact]
    public void Cluster_is_degraded_while_the_data_of_a_removed_node_is_copied() => Assert.Equal(
        (HealthLevel.Degraded, "node-2 is being removed: other nodes are copying its data"),
        Evaluate(TestSnapshots.Of(5).With("node-2", member =>
            member with { State = MemberState.Leaving, Phase = ChangePhase.Copying, IsRemoved = true })));

    [Fact]
    public void Incomplete_copies_of_a_node_of_an_older_release_degrade_the_cluster() => Assert.Equal(
        (HealthLevel.Degraded, "node-2 lacks data of 7 partitions"),
        Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { IncompleteCopies = new(7, ["node-9"]) })));

    [Fact]
    public void Cluster_with_fewer_members_than_replicas_is_degraded() =>
        Assert.Equal(
            (HealthLevel.Degraded, "Every key has 2 replicas instead of the configured 3"), Evaluate(TestSnapshots.Of(2, replicas: 3)));

    [Fact]
    public void Cluster_is_at_risk_when_quorums_need_fallbacks()
    {
        var cluster = TestSnapshots.Of(5)
            .With("node-2", node => node with { Feed = FeedState.Lost })
            .With("node-3", node => node with { Feed = FeedState.Lost });
        const string Reasons = "node-2 and node-3 are not responding; Some keys have 1 replica available; "
            + "Conditional writes are unavailable for 7 of 16 partitions";
        Assert.Equal((HealthLevel.AtRisk, Reasons), Evaluate(cluster));
    }

    [Fact]
    public void Recent_failures_degrade_the_cluster_but_conflicts_do_not()
    {
        var cluster = TestSnapshots.Of(5).With("node-2", node => node with
        {
            Stats = TestStats.Of(1) with
            {
                Store = new(10, 0, 0, 1) { Conflicts = 1 },
                Hints = new(new Dictionary<string, long>(), 100, 0, 0, 0, 1),
            }
        });
        Assert.Equal((HealthLevel.Healthy, ""), Evaluate(cluster));
        Assert.Equal((HealthLevel.Degraded, "2 requests failed in the last minute"), Evaluate(cluster, failures: 2));
    }

    [Fact]
    public void Health_is_equal_only_if_its_reasons_and_its_safety_are()
    {
        var cluster = TestSnapshots.Of(5);
        Assert.Equal(ClusterHealth.Evaluate(cluster, 1), ClusterHealth.Evaluate(cluster, 1));
        Assert.NotEqual(ClusterHealth.Evaluate(cluster, 1), ClusterHealth.Evaluate(cluster, 2));
        Assert.NotEqual(ClusterHealth.Evaluate(cluster, 1), ClusterHealth.Evaluate(cluster.WithVerdicts(), 1));
    }

    private static (HealthLevel, string) Evaluate(ClusterSnapshot cluster, long failures = 0)
    {
        var health = ClusterHealth.Evaluate(cluster, failures)!;
        return (health.Level, string.Join("; ", health.Reasons.Select(reason => reason.Text)));
    }
}
