using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

/// <summary>Tests how the nodes' lists are merged, and what the portal adds to them.</summary>
public sealed class ClusterHealthTests
{
    private static readonly ClusterSnapshot Three = TestSnapshots.Of(3);

    [Fact]
    public void Member_list_that_lags_behind_the_reports_changes_no_condition_or_verdict()
    {
        var full = Three.With("node-2", member => member with { Disk = MemberDisk.Full });

        var failed = full.WithProblems() with { Members = Three.Members };
        var recovered = Three.WithProblems() with { Members = full.Members };

        Assert.Equal((MemberCondition.DiskFull, SafetyLevel.Unsafe), Read(failed));
        Assert.Equal((MemberCondition.Ready, SafetyLevel.Safe), Read(recovered));

        static (MemberCondition, SafetyLevel) Read(ClusterSnapshot it) => (it.Assess().ConditionOf("node-2"), Evaluate(it)!.Safety.Level);
    }

    [Theory]
    [InlineData(3, 0, null)]
    [InlineData(3, 1, "Reads and writes still work")]
    [InlineData(5, 2, "Requests fail for some keys")]
    [InlineData(3, 2, null)]
    public void Effect_on_applications_is_stated_unless_the_level_says_it(int count, int deadCount, string? effect) => Assert.Equal(
        effect,
        Evaluate(TestSnapshots.Of(count).WithDead([.. Three.Nodes.Keys.Take(deadCount)]).WithProblems())!.Effect);

    [Theory]
    [InlineData(10, 0, false, "2 of 3 nodes ready")]
    [InlineData(600, 0, false, null)]
    [InlineData(10, 1, false, null)]
    [InlineData(10, 0, true, null)]
    public void Only_a_young_and_empty_cluster_without_a_fault_is_starting(int uptimeSeconds, int keys, bool isDiskFull, string? progress)
    {
        var forming = Three.With("node-3", member => member with { IsReady = false })
            .With("node-1", member => member with { Disk = isDiskFull ? MemberDisk.Full : MemberDisk.Healthy }).WithProblems();
        var aged = Three.Nodes.Keys.Aggregate(forming, (all, nodeId) => all.With(nodeId, node => node with
        {
            Stats = node.Stats! with { UptimeSeconds = uptimeSeconds, Store = new(keys, 0, 0, 0) },
        }));

        var health = Evaluate(aged)!;

        Assert.Equal(progress, health.StartProgress);
        Assert.NotEqual(HealthLevel.Healthy, health.Level);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(5, "0 of 5 nodes ready")]
    public void Cluster_without_a_member_is_starting_only_if_this_process_starts_it(int? nodeCount, string? progress)
    {
        var cluster = ClusterSnapshot.Empty with { Error = "No node is configured.", StartingNodeCount = nodeCount };

        Assert.Equal(progress, Evaluate(cluster)!.StartProgress);
    }

    [Theory]
    [InlineData(ChangePhase.None, null)]
    [InlineData(ChangePhase.Switched, "1 of 2 nodes ready")]
    public void Small_cluster_is_starting_until_its_last_join_has_ended(ChangePhase phase, string? progress)
    {
        var cluster = TestSnapshots.Of(2).With("node-2", member => member with { Phase = phase }).WithProblems();
        var young = cluster.Nodes.Keys.Aggregate(cluster, (all, nodeId) =>
            all.With(nodeId, node => node with { Stats = node.Stats! with { UptimeSeconds = 1, Store = new(0, 0, 0, 0) } }));

        Assert.Equal(progress, Evaluate(young)!.StartProgress);
        Assert.Null(Evaluate(young.With("node-2", member => member with { State = MemberState.Left }))!.StartProgress);
    }

    [Fact]
    public void Health_is_unknown_until_every_node_has_responded()
    {
        var waiting = Three.With("node-2", node => node with { Feed = FeedState.Connecting });

        Assert.Null(Evaluate(ClusterSnapshot.Empty));
        Assert.Null(Evaluate(waiting.WithProblems()));
        Assert.Equal(HealthLevel.Degraded, Evaluate(waiting.WithDead("node-3").WithProblems())!.Level);
    }

    [Fact]
    public void Cluster_whose_state_cannot_be_read_is_unreachable_and_shows_no_stale_problem()
    {
        var health = Evaluate(Three.WithProblems(facts => facts with { UnacknowledgedLostRecords = 1 }) with { Error = "Refused." })!;

        Assert.Equal((HealthLevel.Unreachable, ReasonKind.Fault), (health.Level, Assert.Single(health.Reasons).Kind));
        Assert.Contains("Refused.", health.Reasons[0].Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public void Same_problem_of_many_nodes_is_one_entry_of_bounded_size()
    {
        var cluster = TestSnapshots.Of(50).WithProblems(facts => facts with { UnacknowledgedLostRecords = 1 });

        var problem = Assert.Single(cluster.Assess().Problems);

        Assert.Equal(50, problem.NodeIds.Count);
        Assert.InRange(problem.FormatHeadline().Length + problem.Detail!.Length, 1, 400);
    }

    [Fact]
    public void Unchecked_node_is_not_taken_for_healthy() =>
        Assert.Equal("Degraded: unchecked node-2", Report(Three.WithProblems(), "node-2", problems: null).Summarize());

    [Theory]
    [InlineData(3, 1, "Degraded: member-down node-1, unchecked node-2 node-3")]
    [InlineData(3, 2, "Unavailable: no-quorum, most-members-down, member-down node-1 node-2, unchecked node-3")]
    [InlineData(5, 2, "AtRisk: too-few-copies, no-majority, member-down node-1 node-2, unchecked node-3 node-4 node-5")]
    public void Unchecked_nodes_are_judged_by_their_member_list(int count, int deadCount, string expected)
    {
        var cluster = TestSnapshots.Of(count).WithDead([.. Enumerable.Range(1, deadCount).Select(number => $"node-{number}")]);

        var old = cluster.ReachableNodes.Aggregate(cluster.WithProblems(), (all, node) => Report(all, node.Name, problems: null));

        Assert.Equal(expected, old.Summarize());
    }

    [Fact]
    public void Unchecked_node_shares_the_outage_of_a_checked_one()
    {
        var full = Three.Nodes.Keys.Aggregate(Three, (all, id) => all.With(id, member => member with { Disk = MemberDisk.Full }));

        Assert.Equal(HealthLevel.Unavailable, Report(full.WithProblems(), "node-2", problems: null).Assess().Level);
    }

    [Fact]
    public void Node_that_is_starting_is_no_outage_among_unchecked_ones()
    {
        var starting = Three.WithProblems(facts => facts with { Members = facts.Members with { Trouble = "It has just started." } });

        Assert.Equal(
            "Degraded: not-serving node-1, unchecked node-2 node-3",
            Report(Report(starting, "node-2", problems: null), "node-3", problems: null).Summarize());
    }

    [Fact]
    public void Kind_and_severity_of_a_later_release_are_shown_as_a_warning()
    {
        var later = ProblemFactory.Create("later", ProblemSeverity.Unknown, nodeId: null, "T", detail: null, "I.", [new("R.")]);

        var health = Evaluate(Report(Three.WithProblems(), "node-2", [later]))!;

        Assert.Equal((HealthLevel.Degraded, "T", "R."), (health.Level, Assert.Single(health.Reasons).Text, health.Reasons[0].Remedy));
    }

    [Fact]
    public void Nodes_that_only_the_portal_misses_are_no_outage() => Assert.Equal(
        "Degraded: member-down node-2 node-3",
        (Three.WithDead("node-2", "node-3") with { Members = Three.Members }).WithProblems().Summarize());

    [Fact]
    public void Isolated_node_does_not_blame_the_others() => Assert.Equal(
        "Degraded: no-quorum node-3, member-down node-3", Split(Three, "node-3").Summarize());

    [Fact]
    public void Survivor_is_believed_once_the_reports_of_the_frozen_nodes_are_overdue()
    {
        var ofSurvivor = Three.WithDead("node-2", "node-3").WithProblems().Nodes["node-1"];

        var cluster = Three.WithProblems().With("node-1", (NodeSnapshot _) => ofSurvivor)
            .With("node-2", node => node with { IsStale = true }).With("node-3", node => node with { IsStale = true });

        Assert.Equal("Unavailable: no-quorum, most-members-down, member-down node-2 node-3", cluster.Summarize());
    }

    [Fact]
    public void Minority_that_still_serves_does_not_advise_a_recovery() => Assert.Equal(
        "AtRisk: too-few-copies, no-majority, member-down node-1 node-2", Split(TestSnapshots.Of(5), "node-1", "node-2").Summarize());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cluster_is_unavailable_if_no_node_serves(bool hasLists)
    {
        var waiting = Three.Members! with { Trouble = "It waits." };
        var cluster = Three with { Error = "It waits.", ErrorKind = ClusterErrorKind.NotServing, Members = waiting };

        var health = Evaluate(hasLists ? cluster.WithProblems() : cluster with { Nodes = cluster.Nodes.Clear() })!;

        Assert.Equal((HealthLevel.Unavailable, ReasonKind.Fault), (health.Level, Assert.Single(health.Reasons).Kind));
    }

    [Fact]
    public void Frozen_node_is_distinguished_from_a_stopped_one()
    {
        var cluster = TestSnapshots.Of(7).WithDead("node-2", "node-5")
            .With("node-5", node => node with { Failure = ReportFailure.TimedOut });

        Assert.Equal(
            ["Not responding: node-2", "Not responding (paused or cut off): node-5"],
            Evaluate(cluster.WithProblems())!.Reasons.Select(reason => reason.Text));
    }

    [Fact]
    public void Failures_inside_batches_count_although_the_batches_got_200()
    {
        var step = new NodeStep("node-1", 5, new ActivityCounters { FailedBatchOperations = 7 }, ActivityGauges.None);

        Assert.Equal(7, RecentErrors.Of(new ActivityStep(DateTimeOffset.UnixEpoch, [step]), traces: []).Failures);
    }

    [Theory]
    [InlineData(1, HealthLevel.Healthy)]
    [InlineData(100, HealthLevel.Degraded)]
    public void Portal_adds_its_own_repeated_errors_and_names_the_rejected_caller(int count, HealthLevel level)
    {
        var errors = new RecentErrors(count, [new(401, count, ["cart"])]) { PortalFailures = count, PortalRejections = count };

        var health = ClusterHealth.Evaluate(Three.WithProblems(), errors)!;

        Assert.Equal((level, level == HealthLevel.Healthy ? 0 : 2), (health.Level, health.Reasons.Count));
        Assert.All(health.Reasons.Skip(1), reason => Assert.Contains("from cart", reason.Explanation, StringComparison.Ordinal));
    }

    private static ClusterHealth? Evaluate(ClusterSnapshot cluster) => ClusterHealth.Evaluate(cluster, RecentErrors.None);

    private static ClusterSnapshot Report(ClusterSnapshot cluster, string nodeId, IReadOnlyList<ClusterProblem>? problems) =>
        cluster.With(nodeId, node => node with { Stats = node.Stats! with { Problems = problems } });

    /// <summary>Cuts some nodes off from the others, while the portal still reaches all.</summary>
    private static ClusterSnapshot Split(ClusterSnapshot cluster, params string[] minorityIds)
    {
        return cluster.WithProblems(facts => facts with { Members = facts.Members with { Members = [.. ViewOf(facts)] } });

        IEnumerable<MemberResponse> ViewOf(NodeFacts facts) => facts.Members.Members.Select(member =>
            minorityIds.Contains(member.NodeId) == minorityIds.Contains(facts.NodeId)
                ? member
                : member with { Health = MemberHealth.Suspect });
    }
}
