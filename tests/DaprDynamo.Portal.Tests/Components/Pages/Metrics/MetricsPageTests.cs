using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Metrics;

public sealed class MetricsPageTests : PortalTestContext
{
    public MetricsPageTests() => Render<MudPopoverProvider>();

    [Fact]
    public void Page_without_metrics_shows_a_message()
    {
        var emptyState = Render<MetricsPage>().WaitForElement(".empty-state");
        Assert.Contains("No metrics yet", emptyState.TextContent, StringComparison.Ordinal);
        NavigateTo("charts?node=node-9");
        var page = Render<MetricsPage>();
        page.WaitForElement(".empty-state");
        Assert.Contains("No metrics for node-9 yet", page.Markup, StringComparison.Ordinal);
        Assert.EndsWith("/charts", page.Find(".empty-state a").GetAttribute("href"), StringComparison.Ordinal);
    }

    [Fact]
    public void Summary_tiles_show_totals_for_the_time_range_and_link_to_failed_traces()
    {
        var now = DateTimeOffset.UtcNow;
        foreach (var nodeId in new[] { "node-1", "node-2" })
        {
            Activity.Add(nodeId, TestStats.Of(100, 0, (1, 100)), now.AddSeconds(-22));
            Activity.Add(nodeId, TestStats.Of(110, 2, (1, 150), (64, 10)), now.AddSeconds(-12));
            Activity.Add(nodeId, TestStats.Of(120, 2, (1, 150), (64, 10)), now.AddSeconds(-2));
        }

        NavigateTo("charts?node=node-2&operation=get&tab=totals");
        var page = Render<MetricsPage>();
        page.WaitForElement(".tiles");
        var tiles = page.FindAll(".tiles dd").Select(tile => tile.FirstChild!.TextContent.Trim()).ToList();
        Assert.Equal(["60", "64 ms", "2", "0", "6", "10"], tiles);
        Assert.Matches(
            @"^traces\?source=node-2&operation=get&failures=1&counted=failed&from=.+Z&to=.+Z$", page.Find(".tiles a").GetAttribute("href"));
        Assert.Equal("Key copies", page.FindAll(".tiles dt")[^1].TextContent);
        Assert.Equal("node-2", Assert.Single(page.FindComponent<NodeTotalsTable>().FindAll("tbody .node-name")).TextContent);
    }

    [Fact]
    public void Keys_tile_shows_the_number_of_the_overview()
    {
        var now = DateTimeOffset.UtcNow;
        Activity.Add("node-1", TestStats.Of(100), now.AddSeconds(-12));
        var snapshot = Publisher.Current;
        var view = new MetricsView(new(new(MetricsSpan.Hour)), snapshot.Activity, [], now) { DistinctKeys = 4 };
        var tiles = Render<MetricsTiles>(parameters => parameters.Add(it => it.View, view));
        Assert.Equal("Keys", tiles.FindAll("dt")[^1].TextContent);
        Assert.Equal("4", tiles.FindAll("dd")[^1].FirstChild!.TextContent.Trim());
    }

    [Fact]
    public void Charts_separate_transactions_from_batches_and_show_their_aborts()
    {
        var now = DateTimeOffset.UtcNow;
        var requests = new RequestStatsResponse
        {
            Session = "run",
            Operations = new Dictionary<string, RequestCountsResponse> { ["batch"] = new(47, [new(1, 10), new(8, 40)]) },
            Errors = [new("batch", 504, 3, Portal: null)],
            Transactions = new(
                new Dictionary<string, RequestCountsResponse> { ["batch"] = new(9, [new(1, 10)]), ["transaction"] = new(38, [new(8, 40)]) },
                [new("batch", 504, 1, Portal: null), new("transaction", 504, 2, Portal: null)],
                new Dictionary<string, long> { ["condition"] = 30 }),
        };
        Activity.Add("node-1", TestStats.Of(100), now.AddSeconds(-12));
        Activity.Add("node-1", TestStats.Of(110) with { Requests = requests }, now.AddSeconds(-2));

        var view = new MetricsView(new(new(MetricsSpan.QuarterHour)), Publisher.Current.Activity, [], now);

        Assert.Equal(
            [("batch", 10, 1, 1), ("transaction", 40L, 2L, (double?)8)],
            view.Counters.Operations.Where(each => each.Value.Count > 0)
                .Select(each => (each.Key, each.Value.Count, each.Value.Failures, each.Value.Latencies.PercentileMs(0.5))));
        Assert.Equal(["batch", "transaction"], view.Charts.Requests.Select(line => line.Name));
        Assert.Equal([3, 0, 0], view.Charts.Aborts.Select(line => line.Last));
    }

    [Fact]
    public void Contended_key_of_a_node_without_requests_links_to_the_key_and_its_traces()
    {
        var none = new HotListResponse(0, [], 0);
        var hot = new HotStatsResponse(30, none, none, none) { Contended = new(60, [new("stock", 60, 0)], 0) };
        Activity.Add("node-1", TestStats.Of(100) with { Hot = hot }, DateTimeOffset.UtcNow);

        var card = Render<MetricsPage>().WaitForElement(".contended-keys");

        Assert.Equal(
            ["keys?key=stock", "traces?key=stock&match=exact"], card.QuerySelectorAll("a").Select(link => link.GetAttribute("href")));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("The disk is full", false)]
    public void Chart_of_zeros_is_omitted_unless_zero_is_a_fault(string? warning, bool isOmitted)
    {
        var chart = new DetailChart("Free disk space", ChartUnit.Bytes, [new("node-1", [0, 0])]) { ZeroWarning = warning };

        Assert.Equal(isOmitted, chart.IsEmpty);
    }

    [Fact]
    public void Hot_keys_link_to_keys_and_traces_and_show_inexact_rates_as_ranges()
    {
        var list = Render<HotList>(parameters => parameters
            .Add(it => it.Title, "Hot keys").Add(it => it.KeysParameter, "key")
            .Add(it => it.Items, [new HotItem("<b>&a", 12, 0, 0.5), new HotItem("b", 3, 1.5, 0.004)]));
        Assert.Equal(["12/s 50 %", "3–4.5/s < 1 %"], list.FindAll("td.numeric").Select(cell => cell.TextContent));
        Assert.Equal(
            ["keys?key=%3Cb%3E%26a", "traces?key=%3Cb%3E%26a&match=exact"],
            list.FindAll("a").Take(2).Select(link => link.GetAttribute("href")));
        Assert.Empty(list.FindAll("b"));
    }

    [Theory]
    [InlineData("2026-10-25T00:30:00", "from=2026-10-24T22%3A30%3A00Z&to=2026-10-25T01%3A30%3A00Z", null)]
    [InlineData("2026-10-25T05:00:00", "/", "The start must be before the end.")]
    [InlineData("", "/", "Enter two complete times that exist in your time zone.")]
    public void Custom_range_is_entered_in_the_browser_zone(string from, string urlEnd, string? error)
    {
        // The end is the second 02:30 of the night in which the clocks go back, and must stay so.
        var change = new DateTimeOffset(2026, 10, 25, 1, 0, 0, TimeSpan.Zero);
        var picker = Render<RangePicker>(parameters => parameters
            .AddCascadingValue(BrowserZone.Of([new(0, 120), new(change.ToUnixTimeMilliseconds(), 60)]))
            .Add(it => it.Range, new MetricsRange(MetricsSpan.Custom, change.AddHours(-5), change.AddMinutes(30))));
        Assert.Equal(
            ["2026-10-24T22:00:00", "2026-10-25T02:30:00"], picker.FindComponents<TextField>().Select(field => field.Instance.Text));

        picker.Change("input", from);
        Assert.EndsWith(urlEnd, Navigation.Uri, StringComparison.Ordinal);
        Assert.Equal(error, picker.FindAll("[role=alert]").SingleOrDefault()?.TextContent.Trim());
    }
}
