using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class DataSafetyTests
{
    private static readonly ClusterSnapshot Five = TestSnapshots.Of(5, 20);
    private static readonly ClusterSnapshot Confirmed = Five.WithProblems();

    private static readonly Dictionary<string, Func<ClusterSnapshot, ClusterSnapshot>> Changes = new()
    {
        ["the portal loses a node"] = cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }),
        ["a report is overdue"] = cluster => cluster.With("node-2", node => node with { IsStale = true }),
        ["a node has yet to report"] = cluster => cluster.With("node-2", node => node with { Feed = FeedState.Connecting, Stats = null }),
        ["a node is suspected"] = cluster => TellNode1(cluster, member => member with { Health = MemberHealth.Suspect }),
        ["a node is not ready"] = cluster => TellNode1(cluster, member => member with { IsReady = false }),
        ["a disk fills"] = cluster => TellNode1(cluster, member => member with { Disk = MemberDisk.Full }),
        ["a copy is incomplete"] = cluster => TellNode1(cluster, member => member with { IncompleteCopies = new(1, []) }),
        ["a node leaves"] = cluster => TellNode1(cluster, member => member with { State = MemberState.Leaving }),
        ["the portal is cut off"] = cluster => cluster with { Error = "node-1 cannot be reached." },
    };

    public static TheoryData<string> ChangeNames => [.. Changes.Keys];

    [Fact]
    public void Cluster_is_safe_when_every_node_confirms_it() =>
        Assert.Equal((SafetyLevel.Safe, 5), (DataSafety.Of(Confirmed).Level, ListStoppableIds(Confirmed).Count));

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public void Earlier_safe_verdicts_do_not_outlive_a_change(string change)
    {
        var changed = Changes[change](Confirmed);

        Assert.NotEqual(SafetyLevel.Safe, DataSafety.Of(changed).Level);
        Assert.Empty(ListStoppableIds(changed));
    }

    [Fact]
    public void Nodes_that_share_partitions_with_a_failed_node_must_not_stop()
    {
        var cluster = TestSnapshots.Of(8).WithDead("node-2").WithProblems();

        Assert.Equal(
            (SafetyLevel.Unsafe, "Do not stop node-1, node-3, node-4 or node-8: up to 4 partitions would have one copy"),
            Evaluate(cluster));
        Assert.Equal(["node-5", "node-6", "node-7"], ListStoppableIds(cluster));
    }

    [Fact]
    public void Verdict_that_no_problem_explains_is_reported_in_the_words_of_its_node() => Assert.Equal(
        new(SafetyLevel.Unsafe, "Do not stop node-2: 1 partition would have no quorum", "Because."),
        DataSafety.Of(Change(
            Confirmed, "node-2", stop => stop with { Verdict = SafetyVerdict.Unsafe, PartitionsAtRisk = [0], Reasons = ["Because."] })));

    [Fact]
    public void Warning_also_names_the_nodes_that_have_no_verdict()
    {
        var cluster = TestSnapshots.Of(8).WithDead("node-2").WithProblems();

        var (_, headline) = Evaluate(Change(cluster, "node-6", _ => null));

        Assert.StartsWith("Do not stop node-1, node-3, node-4 or 2 other nodes", headline, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_with_a_full_disk_can_stop_although_its_peers_cannot() => Assert.Equal(
        ["node-2"], ListStoppableIds(TestSnapshots.Of(3).With("node-2", member => member with { Disk = MemberDisk.Full }).WithProblems()));

    [Fact]
    public void Node_whose_certificate_a_peer_rejects_cannot_stop()
    {
        var failures = new Dictionary<string, string> { ["node-2"] = "Its certificate is unknown." };

        var cluster = Five.WithProblems("node-1", facts => facts with { Tls = facts.Tls with { HandshakeFailures = failures } });

        Assert.Equal(["node-1", "node-3", "node-4", "node-5"], ListStoppableIds(cluster));
    }

    [Fact]
    public void No_node_can_stop_while_a_partition_lacks_a_quorum()
    {
        var cluster = TestSnapshots.Of(8).WithDead("node-2", "node-3").WithProblems();

        Assert.Equal((SafetyLevel.Critical, "Do not stop any node: 4 partitions have one copy available"), Evaluate(cluster));
        Assert.Empty(ListStoppableIds(cluster));
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void Replacing_two_lost_nodes_is_offered_only_if_status_advises_it(int nodes, bool isOffered)
    {
        var cluster = TestSnapshots.Of(nodes).WithDead("node-2", "node-3").WithProblems();

        var changes = MemberView.Of(cluster).SelectMany(member => member.AvailableChanges);
        var commands = cluster.Assess().Problems.SelectMany(problem => problem.Steps).Select(step => step.Command);

        Assert.Equal(isOffered, changes.Any(change => change.Kind == RingChangeKind.Replace));
        Assert.Equal(isOffered, commands.Contains("daprdynamo remove node-2"));
    }

    [Fact]
    public void Last_running_node_keeps_its_copies_although_it_is_not_ready()
    {
        var cluster = TestSnapshots.Of(3).WithDead("node-2", "node-3").With("node-1", member => member with { IsReady = false })
            .WithProblems();

        Assert.Equal((SafetyLevel.Critical, "Do not stop any node: 16 partitions have one copy available"), Evaluate(cluster));
        Assert.Equal(MemberCondition.NotReady, cluster.Assess().ConditionOf("node-1"));
    }

    [Fact]
    public void Ring_change_overrides_safe_verdicts() => Assert.Equal(
        (SafetyLevel.Changing, "Do not stop any node: node-5 is joining"),
        Evaluate(Five.With("node-5", member => member with { State = MemberState.Pending, Phase = ChangePhase.Copying }).WithProblems()));

    [Fact]
    public void Single_node_must_not_stop() => Assert.Equal(
        new(SafetyLevel.Unsafe, "Do not stop node-1: 16 partitions would have no copy", "Too few. Add nodes to tolerate a failure."),
        DataSafety.Of(Change(
            TestSnapshots.Of(1).WithProblems(), "node-1", stop => stop with { NeedsMoreNodes = true, Reasons = ["Too few."] })));

    [Fact]
    public void Node_without_a_verdict_makes_the_answer_unknown() => Assert.Equal(
        new(SafetyLevel.Unknown, "Cannot tell whether a node can be stopped", "It timed out."),
        DataSafety.Of(Change(Confirmed, "node-2", stop => stop with { Verdict = SafetyVerdict.Unknown, Reasons = ["It timed out."] })));

    [Fact]
    public void Safe_answer_mentions_a_write_quorum_of_one() => Assert.Contains(
        "on one disk only",
        DataSafety.Of(Confirmed with { Ring = Confirmed.Ring! with { WriteQuorum = 1 } }).Detail,
        StringComparison.Ordinal);

    /// <summary>Replaces the report of node-1 by one that knows something about node-2.</summary>
    private static ClusterSnapshot TellNode1(ClusterSnapshot cluster, Func<MemberResponse, MemberResponse> change) =>
        cluster.With("node-1", (NodeSnapshot _) => cluster.With("node-2", change).WithProblems().Nodes["node-1"]);

    private static List<string> ListStoppableIds(ClusterSnapshot cluster) =>
        [.. cluster.Assess().Stops.Where(node => node.Value.Verdict == SafetyVerdict.Safe).Select(node => node.Key)];

    private static ClusterSnapshot Change(ClusterSnapshot cluster, string nodeId, Func<SafetyResponse, SafetyResponse?> change) =>
        cluster.With(nodeId, node => node with { Stats = node.Stats! with { Stop = change(node.Stats.Stop!) } });

    private static (SafetyLevel, string) Evaluate(ClusterSnapshot cluster)
    {
        var safety = DataSafety.Of(cluster);
        return (safety.Level, safety.Headline);
    }
}
