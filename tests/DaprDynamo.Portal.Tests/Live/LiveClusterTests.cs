using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class LiveClusterTests
{
    [Fact]
    public void Displayed_snapshot_changes_only_for_an_update_that_is_visible_to_users()
    {
        var cluster = new LiveCluster();
        cluster.Update(_ => TestSnapshots.Of(1));
        var before = cluster.Current;
        cluster.Update(snapshot => snapshot with { }, (_, _) => false);
        Assert.NotSame(before, cluster.Current);
        Assert.Same(before, cluster.Displayed);
        cluster.Update(snapshot => snapshot with { }, (_, _) => true);
        Assert.Same(cluster.Current, cluster.Displayed);
    }

    [Fact]
    public void Node_snapshots_that_differ_only_in_uptime_are_equivalent()
    {
        var node = TestSnapshots.Of(1).Nodes["node-1"] with { Stats = TestStats.Of(10) };
        var later = node with { Stats = TestStats.Of(12) };
        Assert.True(later.RendersSameAs(node));
        Assert.False((later with { Stats = later.Stats! with { Store = later.Stats.Store with { LiveKeys = 11 } } }).RendersSameAs(node));
        Assert.False(
            (later with { Stats = later.Stats! with { Hints = later.Stats.Hints with { Pending = new Dictionary<string, long>() } } })
                .RendersSameAs(node));
        Assert.False((later with { Feed = FeedState.Lost }).RendersSameAs(node));
        Assert.False((later with { Stats = null }).RendersSameAs(node));
    }
}
