using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RingDiagramTests : PortalTestContext
{
    private readonly List<RingFocus> _selections = [];

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(64)]
    public void Every_node_has_a_name_and_one_arc(int nodes)
    {
        var diagram = RenderDiagram(RingView.Of(TestSnapshots.Of(nodes, 256))!);
        Assert.Equal(nodes, diagram.FindAll("g.node").Count);
        Assert.Equal(nodes, diagram.FindAll("circle.arc").Count);
        Assert.Equal(nodes == 1 ? 0 : nodes, diagram.FindAll(".copies path").Count);
        Assert.Empty(diagram.FindAll("path.unavailable, path.below-quorum, path.in-transit"));
    }

    [Fact]
    public void Large_ring_needs_few_elements_even_if_no_partitions_share_their_replicas()
    {
        var cluster = TestSnapshots.Of(50, 1024).With("node-2", node => node with { Feed = FeedState.Lost });
        var random = new Random(1);
        var lists = Enumerable.Range(0, 1024)
            .Select(_ => (IReadOnlyList<string>)[.. cluster.Nodes.Keys.OrderBy(_ => random.Next()).Take(3)]).ToList();
        var view = RingView.Of(cluster with { Ring = cluster.Ring! with { PreferenceLists = lists } })!;
        var diagram = RenderDiagram(view, new RingFocus(null, "node-3"));
        Assert.InRange(diagram.FindAll("svg *").Count, 50, 600);
        Assert.InRange(diagram.Markup.Length, 1, 150_000);
    }

    [Fact]
    public void Unreachable_node_is_labelled_and_its_copies_are_hatched()
    {
        var diagram = RenderDiagram(RingView.Of(TestSnapshots.Of(4).With("node-2", node => node with { Feed = FeedState.Lost }))!);
        var node = diagram.Find("g.node[data-tone=Bad]");
        Assert.Equal("node-2: not responding", node.QuerySelector("title")!.TextContent);
        Assert.Equal("not responding", node.QuerySelector(".state")!.TextContent);
        Assert.Equal(3, diagram.FindAll("path.unavailable").Count);
        Assert.Single(diagram.FindAll("path.under-replicated"));
        Assert.Empty(diagram.FindAll("path.below-quorum"));
    }

    [Fact]
    public void Pending_hints_are_shown_as_a_badge_on_their_target_node()
    {
        // node-1 and node-4 each hold 5 hints for node-2 and 1 for node-3.
        var cluster = TestSnapshots.Of(4)
            .With("node-1", node => node with { Stats = TestStats.Of(1) })
            .With("node-4", node => node with { Stats = TestStats.Of(1) });
        var diagram = RenderDiagram(RingView.Of(cluster)!);
        Assert.Equal(["10", "2"], diagram.FindAll(".hints text").Select(badge => badge.TextContent));
        Assert.Equal("node-2: ready, 10 hints pending", diagram.Find("[data-node=node-2] title").TextContent);
    }

    [Fact]
    public void Focusing_a_node_marks_the_partitions_that_its_loss_would_leave_below_quorum()
    {
        var view = RingView.Of(TestSnapshots.Of(5, 20).With("node-2", node => node with { Feed = FeedState.Lost }))!;
        var diagram = RenderDiagram(view, new RingFocus(null, "node-3"));

        // node-2 and node-3 share the partitions of two arcs: those of node-1 and node-2.
        Assert.Equal(2, diagram.Find("path.below-quorum").GetAttribute("d")!.Count(letter => letter == 'M'));
        Assert.Equal([(1, 8), (2, 4)], view.Status.CountRemainingCopiesWithout("node-3"));
    }

    [Fact]
    public void Portal_without_contact_marks_no_partition_as_below_quorum()
    {
        var cluster = TestSnapshots.Of(1).With("node-1", node => node with { Feed = FeedState.Lost });
        Assert.Empty(RenderDiagram(RingView.Of(cluster)!).FindAll("path.below-quorum"));
    }

    [Fact]
    public void Removed_node_keeps_its_arc_while_the_ring_names_it()
    {
        var cluster = TestSnapshots.Of(3).With("node-2", member => member with { IsRemoved = true, State = MemberState.Leaving });
        var diagram = RenderDiagram(RingView.Of(cluster)!);
        Assert.Equal("being removed", diagram.Find("[data-node=node-2] .state").TextContent);
        Assert.Equal(3, diagram.FindAll("path.unavailable").Count);
    }

    [Fact]
    public void Ring_change_shows_moving_partitions()
    {
        var animation = RingAnimation.Between(
            TestSnapshots.Of(3).Ring!.PreferenceLists, TestSnapshots.Of(4).Ring!.PreferenceLists)!.Advance(_ => 3, minFrameCount: 1);
        var diagram = RenderDiagram(RingView.Of(TestSnapshots.Of(4), animation)!);
        Assert.Equal(animation.MoveCount, diagram.FindAll(".moves path").Count);
        Assert.Equal(3, diagram.FindAll(".moves path.arrived.node-hue-3").Count);
        Assert.Single(diagram.FindAll("path.in-transit"));
        Assert.Equal("joining", diagram.Find("[data-node=node-4] .state").TextContent);
    }

    [Theory]
    [InlineData("ArrowRight", 1)]
    [InlineData("ArrowLeft", -1)]
    [InlineData("PageUp", 2)]
    [InlineData("PageDown", -2)]
    public async Task Arrow_keys_move_between_partitions(string key, int steps)
    {
        var view = RingView.Of(TestSnapshots.Of(3, 32))!;
        await RenderDiagram(view, new RingFocus(7)).KeyDownAsync("[role=slider]", key);
        Assert.Equal([new RingFocus(view.Layout.PartitionAtOffset(7, steps))], _selections);
    }

    [Fact]
    public void Screen_readers_announce_the_selected_partition() =>
        Assert.Equal(
            "Partition 1: node-2, then node-3, then node-1",
            RenderDiagram(RingView.Of(TestSnapshots.Of(3))!, new RingFocus(1)).Find("[role=slider]").GetAttribute("aria-valuetext"));

    [Fact]
    public async Task Node_is_selected_and_deselected_by_click_or_key()
    {
        var view = RingView.Of(TestSnapshots.Of(3))!;
        RenderDiagram(view).Click("[data-node=node-2]");
        await RenderDiagram(view).KeyDownAsync("[data-node=node-2]", "Enter");
        RenderDiagram(view, new RingFocus(null, "node-2")).Click("[data-node=node-2]");
        Assert.Equal([new RingFocus(null, "node-2"), new RingFocus(null, "node-2"), RingFocus.None], _selections);
    }

    // The browser names the handler's ID in each event, and Blazor drops an event whose handler has been replaced.
    [Theory]
    [InlineData("blazor:onclick")]
    [InlineData("blazor:onkeydown")]
    [InlineData("blazor:onfocus")]
    [InlineData("blazor:onblur")]
    public void Node_keeps_its_event_handler_when_the_ring_changes(string attribute)
    {
        var nodes = Render<RingNodes>(parameters => parameters.Add(ring => ring.View, RingView.Of(TestSnapshots.Of(3))!));
        var handlerId = nodes.Find("[data-node=node-2]").GetAttribute(attribute);

        nodes.Render(parameters => parameters.Add(ring => ring.View, RingView.Of(TestSnapshots.Of(4))!));

        Assert.NotNull(handlerId);
        Assert.Equal(4, nodes.FindAll("[data-node]").Count);
        Assert.Equal(handlerId, nodes.Find("[data-node=node-2]").GetAttribute(attribute));
    }

    private IRenderedComponent<RingDiagram> RenderDiagram(
        RingView view, RingFocus? focus = null) => Render<RingDiagram>(parameters => parameters
        .Add(ring => ring.View, view)
        .Add(ring => ring.Focus, focus ?? RingFocus.None)
        .Add(ring => ring.Selected, focus ?? RingFocus.None)
        .Add(ring => ring.OnSelect, _selections.Add));
}
