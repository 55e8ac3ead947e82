using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class DataSafetyTests
{
    private static readonly ClusterSnapshot Confirmed = TestSnapshots.Of(5, 20).WithVerdicts();

    private static readonly Dictionary<string, Func<ClusterSnapshot, ClusterSnapshot>> Changes = new()
    {
        ["the portal loses a node"] = cluster => Lose(cluster, "node-2"),
        ["a node is suspected"] = cluster => cluster.With("node-2", member => member with { Health = MemberHealth.Suspect }),
        ["a node is not ready"] = cluster => cluster.With("node-2", member => member with { IsReady = false }),
        ["a disk fills"] = cluster => cluster.With("node-2", member => member with { Disk = MemberDisk.Full }),
        ["a copy is incomplete"] = cluster => cluster.With("node-2", member => member with { IncompleteCopies = new(1, []) }),
        ["the membership changes"] = cluster => cluster with { Members = cluster.Members! with { ViewDigest = "another" } },
        ["the portal is cut off"] = cluster => cluster with { Error = "node-1 cannot be reached." },
        ["a verdict is missing"] = cluster => cluster with { Safety = cluster.Safety.Remove("node-5") },
    };

    public static TheoryData<string> ChangeNames => [.. Changes.Keys];

    [Fact]
    public void Cluster_is_safe_when_every_node_confirms_it() =>
        Assert.Equal(SafetyLevel.Safe, DataSafety.Of(Confirmed).Level);

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public void Earlier_safe_verdicts_do_not_outlive_a_change(string change) =>
        Assert.Equal(SafetyLevel.Unknown, DataSafety.Of(Changes[change](Confirmed)).Level);

    [Fact]
    public void Node_that_only_the_portal_cannot_reach_makes_the_answer_unknown() =>
        Assert.Equal(SafetyLevel.Unknown, DataSafety.Of(Lose(Confirmed, "node-2").WithVerdicts()).Level);

    [Fact]
    public void Nodes_that_share_partitions_with_a_failed_node_must_not_stop() => Assert.Equal(
        (SafetyLevel.Unsafe, "Do not stop node-1, node-3, node-4 or node-8: up to 4 partitions would have one copy"),
        Evaluate(Lose(TestSnapshots.Of(8), "node-2").WithVerdicts("node-2")));

    [Fact]
    public void Failure_that_only_the_nodes_have_seen_is_reported_in_their_words() => Assert.Equal(
        new(SafetyLevel.Unsafe, "Do not stop any node: up to 12 partitions would have no quorum", "node-2 is not responding."),
        DataSafety.Of(Confirmed.WithVerdicts("node-2")));

    [Fact]
    public void Node_whose_verdict_predates_a_broken_link_between_its_peers_must_not_stop()
    {
        var cluster = TestSnapshots.Of(8).WithVerdicts();
        cluster = Change(cluster, "node-2", _ => cluster.WithVerdicts("node-3").Safety["node-2"]);
        cluster = Change(cluster, "node-3", _ => cluster.WithVerdicts("node-2").Safety["node-3"]);

        Assert.Equal(
            (SafetyLevel.Unsafe, "Do not stop node-1, node-2, node-3 or node-4: up to 4 partitions would have no quorum"),
            Evaluate(cluster));
        Assert.Equal(["node-5", "node-6", "node-7", "node-8"], ListStoppableIds(cluster));
    }

    [Fact]
    public void Warning_also_names_the_nodes_that_have_no_verdict()
    {
        var cluster = Lose(TestSnapshots.Of(8), "node-2").WithVerdicts("node-2");

        var (_, headline) = Evaluate(cluster with { Safety = cluster.Safety.RemoveRange(["node-3", "node-4", "node-6", "node-8"]) });

        Assert.StartsWith("Do not stop node-1, node-3, node-4 or 2 other nodes", headline, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_with_a_full_disk_can_stop_although_its_peers_cannot()
    {
        var cluster = TestSnapshots.Of(3).With("node-2", member => member with { Disk = MemberDisk.Full });

        Assert.Equal(["node-2"], ListStoppableIds(Change(cluster.WithVerdicts("node-2"), "node-2", _ => Confirm(cluster, "node-2"))));
    }

    [Fact]
    public void No_node_can_stop_while_a_partition_lacks_a_quorum() =>
        Assert.Empty(ListStoppableIds(Lose(TestSnapshots.Of(8), "node-2", "node-3").WithVerdicts("node-2", "node-3")));

    [Fact]
    public void Partitions_that_already_lack_a_quorum_need_no_verdict() => Assert.Equal(
        (SafetyLevel.Critical, "Do not stop any node: 8 partitions have one copy available"),
        Evaluate(Lose(Confirmed, "node-2", "node-3")));

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void Two_lost_nodes_can_be_replaced_only_with_a_majority_of_the_others(int nodes, bool isOffered) => Assert.Equal(
        isOffered,
        MemberView.Of(Lose(TestSnapshots.Of(nodes), "node-2", "node-3"))
            .Any(member => member.AvailableChanges.Any(change => change.Kind == RingChangeKind.Replace)));

    [Fact]
    public void Last_running_node_keeps_its_copies_although_it_is_not_ready()
    {
        var cluster = Lose(TestSnapshots.Of(3), "node-2", "node-3")
            .With("node-1", member => member with { IsReady = false, Disk = MemberDisk.Healthy });
        Assert.Equal((SafetyLevel.Critical, "Do not stop any node: 16 partitions have one copy available"), Evaluate(cluster));
    }

    [Fact]
    public void Ring_change_overrides_safe_verdicts() => Assert.Equal(
        (SafetyLevel.Changing, "Do not stop any node: node-5 is joining"),
        Evaluate(Confirmed.With("node-5", member => member with { State = MemberState.Pending, Phase = ChangePhase.Copying })));

    [Fact]
    public void Single_node_must_not_stop()
    {
        var cluster = TestSnapshots.Of(1).WithVerdicts("node-1");
        cluster = Change(cluster, "node-1", node => node with { Stop = node.Stop with { NeedsMoreNodes = true, Reasons = ["Too few."] } });
        Assert.Equal(
            new(SafetyLevel.Unsafe, "Do not stop node-1: 16 partitions would have no copy", "Too few. Add nodes to tolerate a failure."),
            DataSafety.Of(cluster));
    }

    [Fact]
    public void Node_without_a_verdict_makes_the_answer_unknown()
    {
        var unknown = new SafetyResponse { Verdict = SafetyVerdict.Unknown, PartitionsAtRisk = [], Reasons = ["It timed out."] };
        Assert.Equal(
            new(SafetyLevel.Unknown, "Cannot tell whether a node can be stopped", "It timed out."),
            DataSafety.Of(Change(Confirmed, "node-2", node => node with { Stop = unknown })));
    }

    [Fact]
    public void Safe_answer_mentions_a_write_quorum_of_one() => Assert.Contains(
        "on one disk only",
        DataSafety.Of(Confirmed with { Ring = Confirmed.Ring! with { WriteQuorum = 1 } }).Detail,
        StringComparison.Ordinal);

    private static NodeSafety Confirm(ClusterSnapshot cluster, string nodeId) => cluster.WithVerdicts().Safety[nodeId];

    private static List<string> ListStoppableIds(ClusterSnapshot cluster) =>
        [.. StopVerdicts.Of(cluster).Where(node => node.Value == SafetyVerdict.Safe).Select(node => node.Key)];

    private static ClusterSnapshot Lose(ClusterSnapshot cluster, params string[] nodeIds) =>
        nodeIds.Aggregate(cluster, (rest, nodeId) => rest.With(nodeId, node => node with { Feed = FeedState.Lost }));

    private static ClusterSnapshot Change(ClusterSnapshot cluster, string nodeId, Func<NodeSafety, NodeSafety> change) =>
        cluster with { Safety = cluster.Safety.SetItem(nodeId, change(cluster.Safety[nodeId])) };

    private static (SafetyLevel, string) Evaluate(ClusterSnapshot cluster)
    {
        var safety = DataSafety.Of(cluster);
        return (safety.Level, safety.Headline);
    }
}
