using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

/// <summary>Tests the nodes' rules by the merged result that an operator sees.</summary>
public sealed class ProblemRulesTests
{
    private static readonly ClusterSnapshot Three = TestSnapshots.Of(3);
    private static readonly ClusterSnapshot Five = TestSnapshots.Of(5, 20);
    private static readonly ClusterSnapshot OneOfFiveDown = Five.WithDead("node-2");

    [Fact]
    public void Stable_cluster_is_healthy() => Assert.Equal("Healthy", Five.WithProblems().Summarize());

    [Fact]
    public void Full_disk_is_not_also_listed_as_nearly_full() => Assert.Equal(
        "Degraded: disk-full node-2",
        Five.With("node-2", member => member with { Disk = MemberDisk.Full })
            .WithProblems("node-2", facts => facts with { Diagnostics = facts.Diagnostics with { Disk = new(new(99, 100), null, null) } })
            .Summarize());

    [Theory]
    [InlineData(false, false, "Healthy")]
    [InlineData(true, false, "Degraded: loop-stalled node-2")]
    [InlineData(false, true, "Degraded: loop-stalled node-2")]
    public void Stuck_or_failing_loop_degrades_the_cluster(bool isStuck, bool isFailing, string expected)
    {
        LoopDiagnostics[] loops = [new("scrub", LastPassAt: null, FailureCount: 3, isStuck, isFailing)];

        var cluster = Five.WithProblems("node-2", facts => facts with { Diagnostics = facts.Diagnostics with { Loops = loops } });

        Assert.Equal(expected, cluster.Summarize());
    }

    [Fact]
    public void Violated_invariant_is_critical_and_is_quoted()
    {
        var cluster = Five.WithProblems("node-2", facts => facts with { Violations = new(2, "A ballot fell.", DateTimeOffset.UnixEpoch) });

        var problem = Assert.Single(cluster.Assess().Problems);
        Assert.Equal((ClusterProblemKinds.InvariantViolated, ProblemSeverity.Critical), (problem.Kind, problem.Severity));
        Assert.EndsWith("A ballot fell.", problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Metric_has_a_series_for_every_kind() => Assert.Equal(
        typeof(ClusterProblemKinds).GetFields().Select(field => (string?)field.GetRawConstantValue()), ClusterProblemKinds.All);

    [Theory]
    [InlineData(MemberState.New, ChangePhase.None, false, "Waiting to join")]
    [InlineData(MemberState.Pending, ChangePhase.Copying, false, "Joining")]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, false, "Leaving")]
    [InlineData(MemberState.Leaving, ChangePhase.Copying, true, "Being removed")]
    [InlineData(MemberState.Ready, ChangePhase.Copying, false, "Rebalancing")]
    public void Cluster_is_degraded_during_a_ring_change(MemberState state, ChangePhase phase, bool isRemoved, string title)
    {
        var cluster = Five.With("node-2", member => member with { State = state, Phase = phase, IsRemoved = isRemoved, IsReady = false })
            .WithProblems();

        Assert.Equal(("Degraded: ring-change node-2", title), (cluster.Summarize(), cluster.Assess().Problems[0].Title));
    }

    [Theory]
    [InlineData(MemberDisk.Stalled, false, "disk-faulty")]
    [InlineData(MemberDisk.Failing, false, "disk-faulty")]
    [InlineData(MemberDisk.Full, true, "disk-full")]
    [InlineData(MemberDisk.Healthy, false, "not-ready")]
    public void Cluster_is_degraded_while_a_responding_member_is_impaired(MemberDisk disk, bool isReady, string kind) => Assert.Equal(
        $"Degraded: {kind} node-2",
        Five.With("node-2", member => member with { Disk = disk, IsReady = isReady }).WithProblems().Summarize());

    [Theory]
    [InlineData(2, false, "Degraded: too-few-members")]
    [InlineData(2, true, "Degraded: too-few-members")]
    [InlineData(1, true, "Healthy: too-few-members")]
    public void Fewer_members_than_replicas_degrade_all_but_one_local_node(int count, bool isLocal, string expected) => Assert.Equal(
        expected, TestSnapshots.Of(count, replicas: 3).WithProblems(facts => facts with { IsLocalCluster = isLocal }).Summarize());

    [Fact]
    public void Two_dead_nodes_put_only_their_shared_partitions_at_risk()
    {
        var cluster = OneOfFiveDown.WithDead("node-3").WithProblems();

        Assert.Equal("AtRisk: too-few-copies, no-majority, member-down node-2 node-3", cluster.Summarize());
        Assert.All(cluster.Assess().Problems.Take(2), problem => Assert.StartsWith("8 of 20", problem.Detail, StringComparison.Ordinal));
    }

    [Fact]
    public void Node_that_is_catching_up_still_votes() => Assert.Equal(
        "AtRisk: too-few-copies, member-down node-2, not-ready node-3",
        OneOfFiveDown.With("node-3", member => member with { IsReady = false }).WithProblems().Summarize());

    [Fact]
    public void Node_that_is_not_ready_is_no_copy_even_if_its_condition_is_another()
    {
        var notReady = OneOfFiveDown.With("node-3", member => member with { IsReady = false });
        var alsoIncomplete = notReady.With("node-3", member => member with { IncompleteCopies = new(1, []) });

        Assert.Equal(TooFewCopiesOf(notReady), TooFewCopiesOf(alsoIncomplete));

        static string? TooFewCopiesOf(ClusterSnapshot cluster) =>
            cluster.WithProblems().Assess().Problems.Single(problem => problem.Kind == ClusterProblemKinds.TooFewCopies).Detail;
    }

    [Fact]
    public void Full_disk_does_not_count_towards_a_majority() =>
        AssertNoMajority(8, OneOfFiveDown.With("node-3", member => member with { Disk = MemberDisk.Full }).WithProblems());

    [Fact]
    public void Incomplete_copy_does_not_count_towards_a_majority() =>
        AssertNoMajority(1, OneOfFiveDown.WithProblems("node-3", facts => facts with { IncompletePartitions = [0, 2] }));

    [Fact]
    public void Two_empty_members_leave_no_majority() => AssertNoMajority(
        16,
        Three.With("node-2", member => member with { IncompleteCopies = new(16, []) })
            .With("node-3", member => member with { IncompleteCopies = new(16, []) }).WithProblems());

    [Fact]
    public void Write_quorum_above_the_majority_must_also_be_reached() =>
        AssertNoMajority(12, (OneOfFiveDown with { Ring = Five.Ring! with { WriteQuorum = 3 } }).WithProblems());

    [Fact]
    public void Ring_change_also_needs_a_majority_of_the_new_replicas()
    {
        var after = Five.Ring! with { PreferenceListsAfter = [["node-1", "node-2"], .. Five.Ring.PreferenceLists.Skip(1)] };
        AssertNoMajority(1, (OneOfFiveDown with { Ring = after }).WithProblems());
    }

    [Fact]
    public void Lost_majority_is_unavailable_and_names_the_recovery_command()
    {
        var cluster = Three.WithDead("node-2", "node-3")
            .With("node-1", member => member with { Address = "http://10.0.0.1:5081/", IsReady = false }).WithProblems();

        Assert.Equal("Unavailable: no-quorum, most-members-down, member-down node-2 node-3", cluster.Summarize());
        Assert.Contains(
            "'daprdynamo recover --address http://10.0.0.1:5081'", cluster.Assess().Problems[1].Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4, "10 of 20 partitions", "daprdynamo recover")]
    [InlineData(5, "8 of 20 partitions", "daprdynamo remove")]
    public void Advice_to_give_up_two_members_counts_the_partitions_at_risk(int count, string share, string command)
    {
        var problems = TestSnapshots.Of(count, 20).WithDead("node-2", "node-3").WithProblems().Assess().Problems;

        var advice = Assert.Single(problems, problem => problem.Remedy.Contains("'daprdynamo re", StringComparison.Ordinal));
        Assert.Matches($"{share}.*{command}", advice.Remedy);
    }

    [Theory]
    [InlineData(890, "Healthy")]
    [InlineData(891, "Degraded: disk-nearly-full node-2")]
    public void Disk_is_nearly_full_as_soon_as_df_shows_90_percent(int used, string expected) => Assert.Equal(
        expected,
        Five.WithProblems(
            "node-2", facts => facts with { Diagnostics = facts.Diagnostics with { Disk = new(new(used, 1000), null, null) } })
            .Summarize());

    [Fact]
    public void Remedy_has_a_command_for_each_dead_node()
    {
        var down = OneOfFiveDown.WithDead("node-3").WithProblems().Assess().Problems[^1];

        Assert.Equal(["daprdynamo remove node-2", "daprdynamo remove node-3"], down.Remedy.Split('\'').Where((_, index) => index % 2 == 1));
    }

    [Fact]
    public void Node_that_does_not_serve_is_not_also_listed_as_not_ready()
    {
        var cluster = Five.With("node-2", member => member with { IsReady = false })
            .WithProblems("node-2", facts => facts with { Members = facts.Members with { Trouble = "It is starting." } });

        Assert.Equal("Degraded: not-serving node-2", cluster.Summarize());
    }

    [Fact]
    public void Removal_is_not_advised_without_the_majority_that_it_needs() => Assert.All(
        Three.WithDead("node-2", "node-3").WithProblems().Assess().Problems,
        problem => Assert.DoesNotContain("daprdynamo remove", problem.Remedy, StringComparison.Ordinal));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Survivor_is_not_blamed_while_other_nodes_freeze_or_resume(bool seemsReady)
    {
        var view = Three.WithDead("node-2", "node-3").Members!;

        var status = Three.With("node-1", member => member with { IsReady = seemsReady })
            .WithProblems("node-1", facts => facts with { Members = view, Minutes = [new(10, 10, 0)] }).Assess();

        Assert.Equal(HealthLevel.Degraded, status.Level);
        Assert.All(status.Problems, problem => Assert.DoesNotContain("node-", problem.FormatHeadline(), StringComparison.Ordinal));
    }

    [Fact]
    public void Node_that_waits_to_join_does_not_count_towards_a_quorum()
    {
        var ring = Three.Ring! with { Members = [.. Three.Ring.Members, new("node-4", "", "default", [], 0, 0)] };
        var cluster = TestSnapshots.Of(4).WithDead("node-2", "node-3").With("node-4", member => member with { State = MemberState.New });

        Assert.StartsWith("Unavailable: no-quorum", (cluster with { Ring = ring }).WithProblems().Summarize(), StringComparison.Ordinal);
    }

    [Fact]
    public void Full_disks_make_writes_unavailable_but_not_reads()
    {
        var cluster = Three.WithDead("node-2").With("node-3", member => member with { Disk = MemberDisk.Full }).WithProblems();

        Assert.Equal("Unavailable: no-quorum, member-down node-2, disk-full node-3", cluster.Summarize());
        Assert.Equal("Writes fail for lack of space", cluster.Assess().Problems[0].Title);
    }

    [Fact]
    public void Node_without_cluster_time_is_named() => Assert.Equal(
        "Degraded: cluster-time-unknown node-3",
        Three.WithProblems("node-3", facts => facts with { IsClusterTimeKnown = false }).Summarize());

    [Theory]
    [InlineData(10, "Healthy")]
    [InlineData(11, "Degraded: transaction-stuck node-1")]
    public void Old_intent_is_a_stuck_transaction(int seconds, string expected) =>
        Assert.Equal(expected, OnFirstNode(facts => facts with { OldestIntentAge = TimeSpan.FromSeconds(seconds) }));

    [Theory]
    [InlineData(null, 26, "Healthy")]
    [InlineData(26, 26, "Healthy")]
    [InlineData(27, 26, "Degraded: backup-old")]
    [InlineData(900, 0, "Healthy")]
    public void Backup_is_old_only_if_there_is_one_and_a_limit(int? hours, int maxHours, string expected) => Assert.Equal(
        expected,
        OnFirstNode(facts => facts with { BackupAge = hours * TimeSpan.FromHours(1), MaxBackupAge = TimeSpan.FromHours(maxHours) }));

    [Theory]
    [InlineData(1, false, "Healthy")]
    [InlineData(2, false, "Degraded: zone-loss-not-survived")]
    [InlineData(2, true, "Healthy: zone-loss-not-survived")]
    public void Only_several_real_zones_must_survive_the_loss_of_one(int zoneCount, bool isSimulated, string expected)
    {
        var zones = new ZonesResponse
        {
            SurvivesZoneLoss = false,
            Summary = "",
            Zones = [.. Enumerable.Range(0, zoneCount).Select(zone => new ZoneResponse($"{zone}", [], PartitionsAtRisk: 8))],
        };

        Assert.Equal(
            expected, OnFirstNode(facts => facts with { Members = facts.Members with { Zones = zones }, IsLocalCluster = isSimulated }));
    }

    [Theory]
    [InlineData(10, 4, 4, "Healthy: requests-failing node-1")]
    [InlineData(1000, 10, 0, "Healthy: requests-failing node-1")]
    [InlineData(1000, 11, 0, "Degraded: requests-failing node-1")]
    [InlineData(1000, 0, 5, "Degraded: requests-rejected node-1")]
    public void Only_repeated_errors_degrade_the_cluster(int requests, int failures, int rejections, string expected) =>
        Assert.Equal(expected, OnFirstNode(facts => facts with { Minutes = [new(requests, failures, rejections)] }));

    [Theory]
    [InlineData(16, 16, 0, "Degraded: requests-failing node-1")]
    [InlineData(1000, 4, 0, "Healthy: requests-failing node-1")]
    [InlineData(16, 0, 3, "Degraded: requests-rejected node-1, requests-failing node-1")]
    public void Errors_are_repeated_if_they_are_so_in_the_whole_cluster(int requests, int failures, int rejections, string expected) =>
        Assert.Equal(
            expected,
            OnFirstNode(facts => facts with { Minutes = [new(4, 4, rejections)], MinuteOfPeers = new(requests, failures, rejections) }));

    [Theory]
    [InlineData(0, "Healthy")]
    [InlineData(4, "Healthy: requests-slow node-1")]
    [InlineData(5, "Degraded: requests-slow node-1")]
    public void Slow_requests_degrade_the_cluster_only_if_they_last(int slowMinutes, string expected)
    {
        var minutes = Enumerable.Range(0, 10).Select(minute => new ActivityCounts(100, SlowRequests: minute < slowMinutes ? 2 : 1));

        Assert.Equal(expected, OnFirstNode(facts => facts with { Minutes = [.. minutes] }));
    }

    [Fact]
    public void Activity_moves_to_older_minutes_and_is_forgotten_after_ten()
    {
        var counts = new ActivityCounts(Failures: 7);
        var history = ActivityHistory.Empty;
        for (var elapsed = TimeSpan.Zero; elapsed.TotalMinutes < 12; elapsed += ActivityHistory.SampleInterval)
        {
            var expected = Enumerable.Range(0, Math.Min(10, elapsed.Minutes + 1)).Select(minute => minute == elapsed.Minutes ? 7L : 0);
            Assert.Equal(expected, history.ListMinutes(counts).Select(minute => minute.Failures));
            Assert.Equal(history.ListMinutes(counts)[0], history.CountLastMinute(counts));
            history = history.With(counts);
        }
    }

    private static string OnFirstNode(Func<NodeFacts, NodeFacts> change) => Three.WithProblems("node-1", change).Summarize();

    private static void AssertNoMajority(int partitionCount, ClusterSnapshot cluster) => Assert.StartsWith(
        $"{partitionCount} of",
        cluster.Assess().Problems.Single(problem => problem.Kind == ClusterProblemKinds.NoMajority).Detail,
        StringComparison.Ordinal);
}
