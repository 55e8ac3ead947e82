using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RingLayoutTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(64)]
    public void Each_node_has_one_arc_and_each_partition_one_position(int nodes)
    {
        var layout = LayoutOf(nodes, 256);
        Assert.Equal(nodes, layout.Arcs.Count);
        Assert.Equal(Enumerable.Range(0, 256), layout.Partitions.Order());
        Assert.All(Enumerable.Range(0, 256), partition => Assert.Equal(partition, layout.PartitionAt(layout.AngleOf(partition)!.Value)));
        Assert.All(layout.Arcs.Zip(layout.Arcs.Skip(1)), arcs => Assert.True(arcs.First.Start + arcs.First.Length < arcs.Second.Start));
        Assert.True(layout.Arcs[^1].Start + layout.Arcs[^1].Length <= 1 + 1e-9);
    }

    [Fact]
    public void Arc_length_is_proportional_to_partitions()
    {
        IReadOnlyList<IReadOnlyList<string>> lists = [["a"], ["b"], ["a"], ["a"]];
        var layout = RingLayout.Of(["a", "b"], lists);
        Assert.Equal(3, layout.ArcOf("a")!.Length / layout.ArcOf("b")!.Length, 6);
        Assert.Null(layout.PartitionAt(layout.ArcOf("b")!.Start - 0.001));
    }

    [Fact]
    public void Partitions_with_the_same_replicas_are_adjacent()
    {
        // In partition order the second replica alternates between b and c, so the layout must reorder the partitions.
        IReadOnlyList<IReadOnlyList<string>> lists = [["a", "b"], ["a", "c"], ["a", "b"], ["a", "c"]];
        var layout = RingLayout.Of(["a", "b", "c"], lists);
        Assert.Equal([0, 2, 1, 3], layout.Partitions);
        var run = Assert.Single(layout.MergeIntoSegments(partition => lists[partition][1] == "c" ? 1 : 0));
        Assert.Equal(layout.ArcOf("a")!.Length / 2, run.Length, 6);
    }

    [Fact]
    public void Ring_arc_of_a_joining_node_initially_contains_no_partitions()
    {
        var layout = RingLayout.Of(["a", "b"], [["a"], ["a"], ["a"], ["a"]], [["a"], ["b"], ["a"], ["b"]]);
        var newcomer = layout.ArcOf("b")!;
        Assert.Equal(layout.ArcOf("a")!.Length / 2, newcomer.Length, 6);
        Assert.Equal(0, newcomer.OccupiedLength);
        Assert.Null(layout.PartitionAt(newcomer.MidpointAngle));
    }

    [Fact]
    public void Arrow_keys_cycle_through_the_partitions()
    {
        var layout = LayoutOf(3, 16);
        var order = layout.Partitions.ToList();
        Assert.Equal(order[0], layout.PartitionAtOffset(null, 1));
        Assert.Equal(order[^1], layout.PartitionAtOffset(null, -1));
        Assert.Equal(order[^1], layout.PartitionAtOffset(order[0], -1));
        Assert.Equal(order[1], layout.PartitionAtOffset(order[^1], 2));
        Assert.Null(RingLayout.Of([], []).PartitionAtOffset(null, 1));
    }

    private static RingLayout LayoutOf(int nodes, int partitions) => RingView.Of(TestSnapshots.Of(nodes, partitions))!.Layout;
}
