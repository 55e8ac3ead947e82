using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RequestDotsTests
{
    [Fact]
    public void Animated_markers_move_from_the_receiving_node_to_all_called_nodes()
    {
        var dots = RequestDots.Of(TestRequests.Forwarded());
        Assert.Equal("node-9", dots.From);
        Assert.Equal(["node-1", "node-2", "node-3"], dots.To);
    }

    [Fact]
    public void Animated_markers_move_to_the_responding_nodes_if_no_calls_were_recorded() =>
        Assert.Equal(["node-2"], RequestDots.Of(TestRequests.Trace(("node-1", TestRequests.Put(1)))).To);
}
