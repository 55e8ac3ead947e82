using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class OverviewPageTests : PortalTestContext
{
    public OverviewPageTests()
    {
        Render<MudPopoverProvider>();
        RenderTree.Add<LiveHealth>();
    }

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
        NavigateTo("?key=second");
        page.Render();
        page.WaitForAssertion(() => Assert.Equal("Partition 5", page.Find(".readout h2").TextContent));
        slow.SetResult(PlacementResponse(9));
        Assert.Equal("Partition 5", page.Find(".readout h2").TextContent);
    }

    [Fact]
    public void Located_key_keeps_its_spaces()
    {
        Nodes.Respond = _ => Task.FromResult(PlacementResponse(5));
        var page = Open("");

        page.Change(".locator input", " cart ");
        page.Submit();

        Assert.EndsWith("?key=%20cart%20", Navigation.Uri, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, "node-1")]
    [InlineData(9, "node-5")]
    public void Node_table_that_scrolls_starts_with_the_stopped_node(int nodeCount, string first)
    {
        Cluster.Update(_ => TestSnapshots.Of(nodeCount).WithDead("node-5").WithProblems());
        var page = Open("");
        page.WaitForAssertion(() => Assert.Equal(first, page.Find(".nodes tbody th").TextContent.Trim()));
    }

    [Fact]
    public void Time_in_the_URL_moves_the_whole_page()
    {
        var then = TestSnapshots.Of(5).WithDead("node-2").WithProblems();
        var snapshot = new PortalSnapshot { Cluster = then, Health = ClusterHealth.Evaluate(then, RecentErrors.None) };
        AddPastSnapshot(snapshot, DateTimeOffset.UtcNow.AddMinutes(-3.1));
        AddPastSnapshot(new PortalSnapshot { Cluster = TestSnapshots.Of(3) }, DateTimeOffset.UtcNow.AddMinutes(-1));
        Cluster.Update(cluster => cluster.WithProblems());
        Events.Add("node-1", new HealthEvent("node-3", IsSuspect: true) { At = DateTimeOffset.UtcNow });

        var page = Open($"?at={MetricsRange.FormatForUrl(DateTimeOffset.UtcNow.AddMinutes(-3))}");
        page.WaitForAssertion(() => Assert.Equal(5, page.FindAll("g.node").Count));
        Assert.Equal(5, page.FindAll(".nodes tbody tr").Count);
        Assert.StartsWith("Do not stop any node", page.Find(".stop-check h2").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".events li"));
        Assert.Contains("&to=", page.FindAll("a.tile")[1].GetAttribute("href"), StringComparison.Ordinal);
        Assert.Contains("The health in the header stays live", page.Find(".past-notice").TextContent, StringComparison.Ordinal);

        page.Press("Back to now");
        page.WaitForAssertion(() => Assert.Equal(3, page.FindAll("g.node").Count));
        Assert.Equal("Good", page.Find(".safety").GetAttribute("data-tone"));
        Assert.Single(page.FindAll(".events li"));
    }

    [Fact]
    public void Time_without_a_record_shows_no_live_data()
    {
        var page = Open("?at=2001-01-01T00:00:00Z");
        page.WaitForAssertion(() => Assert.Equal("Nothing was recorded at this time", page.Find(".waiting h2").TextContent));
        Assert.Empty(page.FindAll(".safety, g.node, .tile"));
    }

    [Fact]
    public void Previous_event_button_goes_to_just_after_the_last_failure()
    {
        var failedAt = DateTimeOffset.UtcNow.AddMinutes(-2);
        AddPastSnapshot(new PortalSnapshot { Cluster = TestSnapshots.Of(3) }, failedAt.AddSeconds(-1));
        Events.Add("node-1", new HealthEvent("node-3", IsSuspect: true) { At = failedAt });
        var page = Open("");
        page.Click("[aria-label='Previous node event']");
        var expectedQuery = $"at={Uri.EscapeDataString(MetricsRange.FormatForUrl(failedAt.AddSeconds(3)))}";
        page.WaitForAssertion(() =>
            Assert.EndsWith(expectedQuery, Navigation.Uri, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Focusing_a_row_of_the_node_list_previews_the_loss_of_its_node()
    {
        Cluster.Update(cluster => cluster.WithProblems());
        var page = Open("");
        await page.FocusInAsync(".nodes tbody tr", index: 1);
        Assert.Equal("16 partitions would have 2 copies", page.Find(".readout .preview p").TextContent);
        Assert.Equal("Safe to stop", page.Find(".readout .state-mark").TextContent.Trim());
        Assert.Single(page.FindAll("path.under-replicated"));
        await page.FocusOutAsync(".nodes tbody tr", index: 1);
        Assert.Empty(page.FindAll("path.under-replicated"));
    }

    [Fact]
    public void Banner_of_a_dead_node_first_says_that_requests_work()
    {
        Cluster.Update(cluster => cluster.WithDead("node-3").WithProblems());
        var page = Open("");
        Assert.Equal(Cluster.Current.Assess().Effect, page.Find(".safety h2").TextContent);
        Assert.Equal(["no", "no", "–"], page.FindAll(".verdict").Select(cell => cell.TextContent));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Banner_of_a_new_cluster_is_one_line()
    {
        var forming = Cluster.Current.With("node-3", member => member with { IsReady = false }).WithProblems();
        Cluster.Update(_ => forming.Nodes.Keys.Aggregate(forming, (all, nodeId) =>
            all.With(nodeId, node => node with { Stats = node.Stats! with { UptimeSeconds = 1, Store = new(0, 0, 0, 0) } })));
        Assert.Equal("Busy", Assert.Single(Open("").FindAll(".safety .statement")).GetAttribute("data-tone"));
    }

    [Fact]
    public void Verdicts_are_shown_as_unknown_while_a_report_is_overdue()
    {
        Cluster.Update(cluster => cluster.WithProblems().With("node-2", node => node with { IsStale = true }));
        var page = Open("");
        Assert.Equal(DataSafety.Checking.Headline, page.Find(".stop-check h2").TextContent);
        Assert.Equal(["unknown", "unknown", "unknown"], page.FindAll(".verdict").Select(cell => cell.TextContent));
    }

    [Theory]
    [InlineData(0.0, "0 %", false)]
    [InlineData(0.00001, "< 0.1 %", true)]
    [InlineData(0.125, "12.5 %", true)]
    [InlineData(null, "–", false)]
    public void Error_rate_links_to_the_failures(double? share, string text, bool isWarning)
    {
        var tiles = Render<MetricTiles>(parameters => parameters.Add(it => it.Metrics, KeyMetrics.None with { ErrorRate = [share] }));
        var tile = tiles.Find("a[href='traces?failures=1&counted=all']");
        Assert.Equal((text, isWarning), (tile.QuerySelector("b")!.TextContent.Trim(), tile.ClassList.Contains("warning")));
    }

    [Fact]
    public void Metrics_from_the_history_name_the_nodes_that_omitted_rejections()
    {
        var tiles = Render<MetricTiles>(parameters => parameters.Add(it => it.Metrics, KeyMetrics.None with { OldNodeIds = ["node-2"] }));
        Assert.Matches(@"omit the rejections and listings of\s+node-2, whose", tiles.Find(".old-nodes").TextContent);
    }

    [Fact]
    public void Only_an_empty_local_cluster_offers_sample_data_and_only_to_operators()
    {
        Cluster.Update(_ => ClusterWithoutKeys());
        Assert.Empty(Open("").FindAll("section.demo"));
        Starter = new FakeStarter();
        Assert.Single(Open("").FindAll("section.demo"));
        User.MayChange = false;
        var page = Open("");
        Assert.Empty(page.FindAll("section.demo"));
        Assert.DoesNotContain(page.FindAll("button"), button => button.TextContent.Contains("Demo", StringComparison.Ordinal));
    }

    [Fact]
    public void Banner_shows_what_fails_and_then_the_cause_with_its_remedy()
    {
        Cluster.Update(cluster => cluster.WithDead("node-2", "node-3").WithProblems());

        var statements = Open("").FindAll(".safety .statement");

        Assert.Equal(["impact", "reason", "reason", "stop-check"], statements.Select(statement => statement.ClassList[1]));
        Assert.Contains("daprdynamo recover", statements[1].TextContent, StringComparison.Ordinal);
        Assert.Equal([false, false, true, false], statements.Select(statement => statement.Closest("details:not([open])") is not null));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(0, 1)]
    [InlineData(0, 3)]
    public void Banner_is_short_until_it_is_unfolded(int deadCount, int fullCount)
    {
        string[] ids = ["node-1", "node-2", "node-3"];
        Cluster.Update(cluster => ids[..fullCount]
            .Aggregate(cluster.WithDead(ids[..deadCount]), (all, id) => all.With(id, member => member with { Disk = MemberDisk.Full }))
            .WithProblems());

        var reason = Open("").Find(".safety .reason");

        var shown = reason.QuerySelectorAll("h2, p").Where(line => line.Closest("details") is null).ToList();
        Assert.Equal(3, shown.Count);
        Assert.InRange(shown.Sum(line => line.TextContent.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length), 10, 35);
        Assert.NotEmpty(reason.QuerySelectorAll("details code"));
        Assert.Contains(reason.QuerySelector("details samp")?.TextContent, ClusterProblemKinds.All);
        Assert.All(
            reason.QuerySelectorAll("code"), code => Assert.Equal(code.TextContent, code.ParentElement!.GetAttribute("data-copies-text")));
    }

    [Theory]
    [InlineData(null, "–", "Good")]
    [InlineData(89, "89 %", "Good")]
    [InlineData(90, "90 %", "Warn")]
    public void Node_table_shows_how_full_a_disk_is(int? percent, string text, string tone)
    {
        Cluster.Update(cluster => cluster.With("node-1", member => member with { DiskUsedPercent = percent }).WithProblems(
            "node-1",
            facts => facts with
            {
                Diagnostics = facts.Diagnostics with { Disk = facts.Diagnostics.Disk! with { SpaceBytes = new(percent, 100) } },
            }));

        var page = Open("");

        Assert.Equal((text, tone), (page.Find(".nodes .disk").TextContent, page.Find(".nodes .state-mark").GetAttribute("data-tone")));
    }

    [Fact]
    public void Lost_records_are_shown_with_their_command_and_contradict_the_ring()
    {
        Cluster.Update(cluster => cluster.WithProblems(facts => facts with { UnacknowledgedLostRecords = 10 }));

        var page = Open("");

        Assert.Equal("Bad", page.Find(".safety").GetAttribute("data-tone"));
        Assert.Equal("daprdynamo lost-records", page.Find(".safety .reason code").TextContent);
        Assert.Equal("Bad", Assert.Single(page.FindAll(".readout .summary .state-mark")).GetAttribute("data-tone"));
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
        NavigateTo(query);
        return Render<OverviewPage>();
    }
}
