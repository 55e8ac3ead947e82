using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class ClusterHealthTests
{
    [Fact]
    public void Health_is_unknown_before_the_first_response() =>
        Assert.Null(ClusterHealth.Evaluate(ClusterSnapshot.Empty, RecentErrors.None));

    [Fact]
    public void Stable_cluster_is_healthy() => Assert.Equal((HealthLevel.Healthy, ""), Evaluate(TestSnapshots.Of(5)));

    [Fact]
    public void Cluster_without_reachable_nodes_is_unreachable() =>
        Assert.Equal(
            (HealthLevel.Unreachable, "node-1 cannot be reached"),
            Evaluate(TestSnapshots.Of(5) with { Error = "node-1 cannot be reached." }));

    [Theory]
    [InlineData(MemberState.New, ChangePhase.None, MemberHealth.Up, "node-2 is waiting to join")]
    [InlineData(MemberState.Pending, ChangePhase.Copying, MemberHealth.Up, "node-2 is joining")]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, MemberHealth.Up, "node-2 is leaving")]
    [InlineData(MemberState.Ready, ChangePhase.Copying, MemberHealth.Up, "node-2 is rebalancing")]
    [InlineData(MemberState.Ready, ChangePhase.None, MemberHealth.Suspect, "node-2 is not responding")]
    public void Cluster_is_degraded_during_a_ring_change(MemberState state, ChangePhase phase, MemberHealth health, string reasons) =>
        Assert.Equal(
            (HealthLevel.Degraded, reasons),
            Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { State = state, Phase = phase, Health = health })));

    [Theory]
    [InlineData(MemberDisk.Stalled, false, "node-2 has a stalled or failing disk")]
    [InlineData(MemberDisk.Failing, false, "node-2 has a stalled or failing disk")]
    [InlineData(MemberDisk.Full, true, "node-2 has no disk space left")]
    [InlineData(MemberDisk.Healthy, false, "node-2 is not ready")]
    public void Cluster_is_degraded_while_a_responding_member_is_impaired(MemberDisk disk, bool isReady, string reason) => Assert.Equal(
        (HealthLevel.Degraded, reason),
        Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { Disk = disk, IsReady = isReady })));

    [Fact]
    public void Cluster_is_degraded_while_the_data_of_a_removed_node_is_copied() => Assert.Equal(
        (HealthLevel.Degraded, "node-2 is being removed"),
        Evaluate(TestSnapshots.Of(5).With("node-2", member =>
            member with { State = MemberState.Leaving, Phase = ChangePhase.Copying, IsRemoved = true })));

    [Fact]
    public void Incomplete_copies_degrade_the_cluster_before_the_node_has_sent_statistics() => Assert.Equal(
        (HealthLevel.Degraded, "node-2 is still copying missing data"),
        Evaluate(TestSnapshots.Of(5).With("node-2", member => member with { IncompleteCopies = new(7, ["node-9"]) })));

    [Theory]
    [InlineData("0.1.0", "node-2 runs a release before 0.4.0, which this portal does not support")]
    [InlineData("0.3.0+8ed23d1", "node-2 runs a release before 0.4.0, which this portal does not support")]
    [InlineData("0.4.0-preview", "")]
    [InlineData("0.10.0", "")]
    public void Node_that_is_too_old_for_the_portal_is_named(string version, string reasons)
    {
        var stats = TestStats.Of(1) with { Version = version, Hints = new(new Dictionary<string, long>(), 100, 0, 0, 0, 1) };
        Assert.Equal(reasons, Evaluate(TestSnapshots.Of(5).With("node-2", node => node with { Stats = stats })).Item2);
    }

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
        Assert.Equal((HealthLevel.AtRisk, "node-2 and node-3 are not responding"), Evaluate(cluster));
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
    public void Lost_majority_is_unavailable_and_names_the_recovery_procedure()
    {
        var health = ClusterHealth.Evaluate(TestSnapshots.Of(3).WithDead("node-2", "node-3"), RecentErrors.None)!;

        Assert.Equal(HealthLevel.Unavailable, health.Level);
        Assert.StartsWith("Reads and writes fail", Assert.Single(health.Impacts).Headline, StringComparison.Ordinal);
        Assert.Contains("daprdynamo recover", Assert.Single(health.Reasons).Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, HealthLevel.AtRisk)]
    [InlineData(1, HealthLevel.Unavailable)]
    public void Nodes_that_only_one_observer_misses_are_down_only_if_requests_fail(int failures, HealthLevel level)
    {
        var missedByPortal = TestSnapshots.Of(3).WithDead("node-2", "node-3") with { Members = TestSnapshots.Of(3).Members };
        var missedByNode = TestSnapshots.Of(3).WithDead("node-2", "node-3") with { Nodes = TestSnapshots.Of(3).Nodes };

        Assert.All([missedByPortal, missedByNode], cluster => Assert.Equal(level, Evaluate(cluster, failures).Item1));
    }

    [Fact]
    public void Node_that_waits_to_join_does_not_count_towards_a_quorum()
    {
        var ring = TestSnapshots.Of(3).Ring!;
        var cluster = TestSnapshots.Of(4).WithDead("node-2", "node-3")
            .With("node-1", member => member with { IsReady = false, Disk = MemberDisk.Healthy })
            .With("node-4", member => member with { State = MemberState.New });

        var health = Evaluate(cluster with { Ring = ring with { Members = [.. ring.Members, new("node-4", "", "default", [], 0, 0)] } });

        Assert.Equal((HealthLevel.Unavailable, "node-2 and node-3 are not responding; node-4 is waiting to join"), health);
    }

    [Fact]
    public void Failures_inside_batches_count_although_the_batches_got_200()
    {
        var step = new NodeStep("node-1", 5, new ActivityCounters { FailedBatchOperations = 7 }, ActivityGauges.None);

        Assert.Equal(7, RecentErrors.Of(new ActivityStep(DateTimeOffset.UnixEpoch, [step]), traces: []).Failures);
    }

    [Fact]
    public void Full_disks_make_writes_unavailable_but_not_reads()
    {
        var cluster = TestSnapshots.Of(3).WithDead("node-2").With("node-3", member => member with { Disk = MemberDisk.Full });

        var health = ClusterHealth.Evaluate(cluster, RecentErrors.None)!;

        Assert.Equal((HealthLevel.Unavailable, "Writes fail for all keys"), (health.Level, Assert.Single(health.Impacts).Headline));
    }

    [Fact]
    public void Node_that_responds_but_does_not_serve_makes_the_cluster_unavailable()
    {
        var cluster = TestSnapshots.Of(3).WithDead("node-2", "node-3");

        var (level, _) = Evaluate(cluster with { Error = "It waits.", Members = cluster.Members! with { Trouble = "It waits." } });

        Assert.Equal(HealthLevel.Unavailable, level);
    }

    [Fact]
    public void Frozen_node_is_distinguished_from_a_stopped_one()
    {
        var cluster = TestSnapshots.Of(5).WithDead("node-2", "node-4")
            .With("node-4", node => node with { Failure = ReportFailure.TimedOut });

        Assert.Equal("node-2 is not responding; node-4 is frozen or cut off", Evaluate(cluster).Item2);
    }

    [Theory]
    [InlineData(1, HealthLevel.Healthy)]
    [InlineData(100, HealthLevel.Degraded)]
    public void Repeated_rejections_are_a_warning_that_names_the_caller(int count, HealthLevel level)
    {
        var health = ClusterHealth.Evaluate(TestSnapshots.Of(3), new RecentErrors(0, [new(401, count, ["cart"])]))!;

        Assert.Equal(level, health.Level);
        Assert.All(health.Reasons, reason => Assert.Contains("from cart", reason.Text, StringComparison.Ordinal));
    }

    private static (HealthLevel, string) Evaluate(ClusterSnapshot cluster, long failures = 0)
    {
        var health = ClusterHealth.Evaluate(cluster, new RecentErrors(failures, []))!;
        return (health.Level, string.Join("; ", health.Reasons.Select(reason => reason.Text)));
    }
}
