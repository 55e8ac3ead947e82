using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class OverviewPageTests : PortalTestContext
{
    public OverviewPageTests() => Render<MudPopoverProvider>();

    [Fact]
    public void Overview_shows_a_connecting_message_before_the_first_response()
    {
        Cluster.Update(_ => ClusterSnapshot.Empty);
        Assert.Contains("Connecting to the cluster", Open("").Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void Query_string_selects_the_partition_or_node_whose_details_are_shown()
    {
        Assert.Equal("Partition 3", Open("?partition=3").Find(".readout h2").TextContent);
        Assert.Equal("node-2", Open("?node=node-2").Find(".readout h2").TextContent);
        Assert.Empty(Open("?partition=99").FindAll(".readout h2"));
    }

    [Fact]
    public void Late_response_for_a_previously_selected_key_does_not_change_the_shown_partition()
    {
        var slow = new TaskCompletionSource<HttpResponseMessage>();
        Nodes.Respond = request => request.RequestUri!.Query.Contains("first", StringComparison.Ordinal)
            ? slow.Task
            : Task.FromResult(PlacementResponse(5));
        var page = Open("?key=first");
        Services.GetRequiredService<NavigationManager>().NavigateTo("?key=second");
        page.Render();
        page.WaitForAssertion(() => Assert.Equal("Partition 5", page.Find(".readout h2").TextContent));
        slow.SetResult(PlacementResponse(9));
        Assert.Equal("Partition 5", page.Find(".readout h2").TextContent);
    }

    [Fact]
    public void Time_in_the_URL_shows_the_ring_as_it_was_then()
    {
        History.Add(TestSnapshots.Of(2), DateTimeOffset.UtcNow.AddMinutes(-5));
        History.Add(TestSnapshots.Of(3), DateTimeOffset.UtcNow.AddMinutes(-1));
        var page = Open($"?at={DateTimeOffset.UtcNow.AddMinutes(-3):yyyy-MM-ddTHH:mm:ssZ}");
        Assert.Equal(2, page.FindAll("g.node").Count);
        page.FindAll("button").Single(button => button.TextContent.Trim() == "Back to now").Click();
        Assert.Equal(3, page.FindAll("g.node").Count);
    }

    [Fact]
    public void Empty_cluster_offers_sample_data_to_operators()
    {
        Cluster.Update(_ => ClusterWithoutKeys());
        var demo = Assert.Single(Open("").FindAll("section.demo"));
        Assert.DoesNotContain("Add a node", demo.TextContent, StringComparison.Ordinal);
        User.MayChange = false;
        var page = Open("");
        Assert.Empty(page.FindAll("section.demo"));
        Assert.DoesNotContain(page.FindAll("button"), button => button.TextContent.Contains("Demo", StringComparison.Ordinal));
    }

    private static ClusterSnapshot ClusterWithoutKeys()
    {
        var stats = TestStats.Of(1) with { Store = new StoreStatsResponse(0, 0, 0, 0) };
        return TestSnapshots.Of(3)
            .With("node-1", node => node with { Stats = stats })
            .With("node-2", node => node with { Stats = stats })
            .With("node-3", node => node with { Stats = stats });
    }

    private static HttpResponseMessage PlacementResponse(int partition) =>
        FakeNodes.Json(TestSnapshots.Of(3).Ring! with { Key = new KeyPlacementResponse("hash", partition, ["node-1"], []) });

    private IRenderedComponent<OverviewPage> Open(string query)
    {
        Services.GetRequiredService<NavigationManager>().NavigateTo(query);
        return Render<OverviewPage>();
    }
}
