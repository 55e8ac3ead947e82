using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class ChangeRisksTests
{
    private static readonly RingChange Leave = new(RingChangeKind.Leave, "node-4");

    [Fact]
    public void Leave_from_three_nodes_warns_that_two_replicas_remain() => Assert.Equal(
        [
            "Every key will have 2 replicas instead of the configured 3.",
            "After this change, a single node failure will make some keys unavailable.",
        ],
        RisksOf(new RingChange(RingChangeKind.Leave, "node-3"), TestSnapshots.Of(3), nodesAfter: 2, moved: 0));

    [Fact]
    public void Leave_from_two_nodes_warns_that_one_replica_remains() => Assert.Equal(
        [
            "Every key will have 1 replica instead of the configured 3.",
            "If one more node fails during the transfer, some keys will be unavailable.",
            "After this change, some keys will have too few reachable replicas for a quorum.",
        ],
        RisksOf(new RingChange(RingChangeKind.Leave, "node-2"), TestSnapshots.Of(2), nodesAfter: 1));

    [Fact]
    public void Leave_from_five_nodes_has_no_warnings() => Assert.Empty(RisksOf(Leave, TestSnapshots.Of(5), nodesAfter: 4));

    [Fact]
    public void Join_to_a_healthy_cluster_shows_no_risk_warnings() =>
        Assert.Empty(RisksOf(new RingChange(RingChangeKind.Join, "node-4"), TestSnapshots.Of(3), nodesAfter: 4));

    [Theory]
    [InlineData(" 0 of 16 partitions", "node-4")]
    [InlineData(" 8 of 16 partitions", "node-3", "node-4")]
    public void Removal_counts_the_partitions_that_may_lose_writes(string share, params string[] deadIds)
    {
        var risks = RisksOf(new RingChange(RingChangeKind.Remove, "node-4"), TestSnapshots.Of(4).WithDead(deadIds), nodesAfter: 3).ToList();

        // Without a majority, the advice to recover comes first.
        Assert.Contains(share, risks[deadIds.Length - 1], StringComparison.Ordinal);
        Assert.Equal("If one more node fails during the transfer, some keys will be unavailable.", risks[deadIds.Length]);
    }

    [Fact]
    public void Ring_change_warns_that_an_unreachable_node_may_delay_it() => Assert.Contains(
        "node-1 is not responding, which may delay the change.",
        RisksOf(Leave, TestSnapshots.Of(5).With("node-1", member => member with { Health = MemberHealth.Suspect }), nodesAfter: 4));

    [Theory]
    [InlineData(3, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(3, 3, false)]
    [InlineData(1, 1, false)]
    public void Ring_change_warns_if_a_cluster_with_zones_would_not_survive_one(int zonesBefore, int zonesAfter, bool isWarned)
    {
        var cluster = TestSnapshots.Of(5);
        cluster = cluster with { Members = cluster.Members! with { Zones = TestPlans.WithZones(zonesBefore) } };
        var plan = TestPlans.WithNodes(4) with { ZonesAfter = TestPlans.WithZones(zonesAfter) };

        var risks = ChangeRisks.Assess(Leave, plan, cluster);

        Assert.Equal(isWarned, risks.Any(risk => risk.Text.Contains(plan.ZonesAfter.Summary, StringComparison.Ordinal)));
    }

    private static IEnumerable<string> RisksOf(RingChange change, ClusterSnapshot cluster, int nodesAfter, int moved = 12) =>
        ChangeRisks.Assess(change, TestPlans.WithNodes(nodesAfter, moved, moved), cluster).Select(risk => risk.Text);
}
