using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class ImpactTests
{
    private static readonly ClusterSnapshot OneNodeDown =
        TestSnapshots.Of(5, 20).With("node-2", node => node with { Feed = FeedState.Lost });

    private static readonly ConditionalWriteStatusResponse NoObstacle =
        new() { UnsupportedMembers = [], IsClusterTimeKnown = true, IncompletePartitions = [] };

    [Fact]
    public void Node_that_is_catching_up_still_votes() =>
        Assert.Empty(FindOutages(OneNodeDown.With("node-3", member => member with { IsReady = false })));

    [Fact]
    public void Full_disk_and_failed_node_leave_their_shared_partitions_without_a_majority() => Assert.Equal(
        new("Conditional writes are unavailable for 8 of 20 partitions", "They need a majority of a key's replicas."),
        Assert.Single(FindOutages(OneNodeDown.With("node-3", member => member with { Disk = MemberDisk.Full }))));

    [Fact]
    public void Incomplete_copy_does_not_count_towards_a_majority() =>
        AssertOutage(Report(NoObstacle with { IncompletePartitions = [0, 2] }), "for 1 of 20 partitions", "a majority");

    [Fact]
    public void Write_quorum_above_the_majority_must_also_be_reached() =>
        AssertOutage(OneNodeDown with { Ring = OneNodeDown.Ring! with { WriteQuorum = 3 } }, "for 12 of 20 partitions", "They need 3 of");

    [Fact]
    public void Ring_change_also_needs_a_majority_of_the_new_replicas()
    {
        var ring = OneNodeDown.Ring!;
        var after = ring with { PreferenceListsAfter = [["node-1", "node-2"], .. ring.PreferenceLists.Skip(1)] };
        AssertOutage(OneNodeDown with { Ring = after }, "for 1 of 20 partitions", "a majority");
    }

    [Fact]
    public void Node_without_cluster_time_cannot_serve_writes_with_a_TTL() =>
        AssertOutage(Report(NoObstacle with { IsClusterTimeKnown = false }), "unavailable on node-3", "synchronize the system clocks");

    [Fact]
    public void Reads_are_in_doubt_only_in_the_partitions_below_the_read_quorum() => Assert.Equal(
        "Reads may fail or miss writes for 8 of 20 partitions",
        ClusterHealth.Evaluate(OneNodeDown.WithDead("node-3"), RecentErrors.None)!.Impacts[0].Headline);

    private static ClusterSnapshot Report(ConditionalWriteStatusResponse status) =>
        OneNodeDown.With("node-3", node => node with { Stats = TestStats.Of(1) with { ConditionalWrites = status } });

    private static IEnumerable<Impact> FindOutages(ClusterSnapshot cluster) => ClusterHealth.Evaluate(cluster, RecentErrors.None)!.Impacts
        .Where(impact => impact.Headline.StartsWith("Conditional", StringComparison.Ordinal));

    private static void AssertOutage(ClusterSnapshot cluster, string scope, string detail)
    {
        var outage = Assert.Single(FindOutages(cluster));
        Assert.EndsWith(scope, outage.Headline, StringComparison.Ordinal);
        Assert.Contains(detail, outage.Detail, StringComparison.Ordinal);
    }
}
