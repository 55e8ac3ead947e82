using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class NodeSortTests
{
    [Theory]
    [InlineData(null, "node-1,node-2,node-3")]
    [InlineData("keys", "node-3,node-1,node-2")]
    [InlineData("-keys", "node-2,node-1,node-3")]
    [InlineData("nonsense", "node-1,node-2,node-3")]
    public void Nodes_are_sorted_by_the_sort_parameter(string? text, string nodeIds)
    {
        var cluster = TestSnapshots.Of(3);
        foreach (var (nodeId, keys) in new[] { ("node-1", 5L), ("node-2", 9L), ("node-3", 1L) })
        {
            cluster = cluster.With(nodeId, node => node with { Stats = TestStats.Of(1) with { Store = new(keys, 0, 0, 0) } });
        }

        Assert.Equal(nodeIds, string.Join(',', NodeSort.Parse(text).Apply(MemberView.Of(cluster)).Select(view => view.Member.NodeId)));
    }

    [Fact]
    public void Column_header_cycles_through_the_sort_orders()
    {
        Assert.Equal("-keys", NodeSort.Parse("p99").NextSortParameter("keys"));
        Assert.Equal("keys", NodeSort.Parse("-keys").NextSortParameter("keys"));
        Assert.Null(NodeSort.Parse("keys").NextSortParameter("keys"));
    }
}
