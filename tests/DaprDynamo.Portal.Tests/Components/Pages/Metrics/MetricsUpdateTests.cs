using Bunit;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Metrics;

/// <summary>Tests what the metrics page reads and when it renders, with a clock that the test advances.</summary>
public sealed class MetricsUpdateTests : PortalTestContext
{
    private static readonly DateTimeOffset Start =
        MetricsRange.RoundDown(DateTimeOffset.UtcNow.AddMinutes(-12), TimeSpan.FromMinutes(1));

    private readonly FakeTimeProvider _time;
    private long _requests;

    public MetricsUpdateTests()
        : this(new FakeTimeProvider(Start))
    {
    }

    private MetricsUpdateTests(FakeTimeProvider time)
        : base(services => services.AddSingleton<TimeProvider>(time)) => _time = time;

    private MetricsViewCache Views => Services.GetRequiredService<MetricsViewCache>();

    [Fact]
    public async Task Fifty_pages_with_the_same_URL_share_one_view_per_step()
    {
        RunNode(seconds: 20, requestsPerSecond: 1);
        var views = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Views.GetAsync(new(new(MetricsSpan.Hour)))));
        Assert.Single(views.Distinct());

        RunNode(seconds: 5, requestsPerSecond: 1);
        Assert.NotSame(views[0], await Views.GetAsync(new(new(MetricsSpan.Hour))));
    }

    [Fact]
    public async Task Time_range_excludes_the_step_that_is_still_in_progress()
    {
        RunNode(seconds: 403, requestsPerSecond: 1);
        var view = await Views.GetAsync(new(new(MetricsSpan.FiveMinutes)));
        Assert.Equal((Start.AddSeconds(100), Start.AddSeconds(400)), (view.Times.Start, view.Times.End));
        Assert.Equal(300, view.Counters.Requests);
    }

    [Theory]
    [InlineData(MetricsSpan.QuarterHour)]
    [InlineData(MetricsSpan.Day)]
    public async Task Time_range_shrinks_to_two_minutes_if_only_30_seconds_were_recorded(MetricsSpan span)
    {
        RunNode(seconds: 30, requestsPerSecond: 1);
        var times = (await Views.GetAsync(new(new(span)))).Times;
        Assert.Equal((24, ActivityLog.StepDuration), (times.Count, times.Step));
    }

    [Fact]
    public async Task Custom_time_range_has_only_the_recorded_steps_within_it()
    {
        RunNode(seconds: 100, requestsPerSecond: 1);
        var view = await Views.GetAsync(new(new(MetricsSpan.Custom, Start.AddSeconds(20), Start.AddSeconds(60))));
        Assert.Equal((Start.AddSeconds(20), Start.AddSeconds(60), 40), (view.Times.Start, view.To, view.Counters.Requests));
        Assert.Empty((await Views.GetAsync(new(new(MetricsSpan.Custom, Start.AddDays(-3), Start.AddDays(-2))))).Total.Nodes);
    }

    [Fact]
    public async Task Day_range_counts_the_requests_of_20_hours_ago_exactly()
    {
        RunNode(seconds: 100, requestsPerSecond: 3);
        _time.Advance(TimeSpan.FromSeconds(10));
        await Services.GetRequiredService<PortalHistory>().SaveAsync(Publisher.Current);
        _time.Advance(TimeSpan.FromHours(20));
        Assert.Equal(300, (await Views.GetAsync(new(new(MetricsSpan.Day)))).Counters.Requests);
        Assert.False((await Views.GetAsync(new(new(MetricsSpan.SixHours)))).Total.HasData);

        // The range is shorter than a stored step, so the totals must state the longer time that they cover.
        var zoomed = await Views.GetAsync(new(new(MetricsSpan.Custom, Start.AddSeconds(61), Start.AddSeconds(62))));
        Assert.True(zoomed.Times.Count > 1 && zoomed.To >= Start.AddSeconds(62));
    }

    [Fact]
    public async Task Keys_are_the_number_that_the_overview_shows()
    {
        RunNode(seconds: 20, requestsPerSecond: 1);
        Assert.Equal(Publisher.Current.Metrics.Keys[^1], (await Views.GetAsync(new(new(MetricsSpan.Hour)))).DistinctKeys);
        Assert.Null((await Views.GetAsync(new(new(MetricsSpan.Hour), "node-1"))).DistinctKeys);
    }

    [Fact]
    public async Task Page_opened_with_the_portal_shows_the_first_counts_of_an_idle_cluster()
    {
        Render<MudPopoverProvider>();
        RunNode(seconds: 1, requestsPerSecond: 0);
        var page = Render<MetricsPage>();
        page.WaitForElement(".tiles");
        Assert.False(page.FindComponent<MetricsTiles>().Instance.View.Total.HasData);

        await Poll.UntilAsync(
            () =>
            {
                RunNode(seconds: 1, requestsPerSecond: 0);
                return page.FindComponent<MetricsTiles>().Instance.View.Total.HasData;
            },
            () => $"The charts did not show the first step.\n{page.Markup}");
    }

    [Theory]
    [InlineData("charts", "Who and what")]
    [InlineData("charts?range=5m&node=node-1&operation=get", "Who and what")]
    [InlineData("charts?tab=unknown", "Who and what")]
    [InlineData("charts?tab=replication", "Hints")]
    [InlineData("charts?tab=resources", "Key copies", "Store size")]
    [InlineData("charts?tab=totals", "Since the nodes started")]
    public void Page_shows_three_main_charts_and_the_charts_of_one_tab_that_have_data(string url, params string[] titles)
    {
        RunNode(seconds: 10, requestsPerSecond: 1);

        Assert.Equal(["Requests", "Latency", "Errors by status", .. titles], TitlesOf(Open(url)));
    }

    [Fact]
    public void Tabs_keep_the_range_and_the_filters()
    {
        RunNode(seconds: 10, requestsPerSecond: 1);

        var page = Open("charts?range=5m&node=node-1&tab=totals");

        Assert.Equal(
            ["", "&tab=replication", "&tab=resources", "&tab=totals"],
            page.FindAll("nav a").Select(link => link.GetAttribute("href")!.Split("charts?range=5m&node=node-1")[1]));
        Assert.EndsWith("totals", page.Find("nav [aria-current]").GetAttribute("href"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Chart_without_data_is_only_named_until_it_has_some()
    {
        RunNode(seconds: 10, requestsPerSecond: 0, hasHints: false);
        var page = Open("charts?tab=replication");
        Assert.Contains("Hints", page.Find(".omitted").TextContent, StringComparison.Ordinal);
        Assert.DoesNotContain("Hints", TitlesOf(page));

        await Poll.UntilAsync(
            () =>
            {
                RunNode(seconds: 5, requestsPerSecond: 0);
                return TitlesOf(page).Contains("Hints");
            },
            () => $"The chart of hints did not appear.\n{page.Markup}");
        Assert.DoesNotContain("Hints", page.Find(".omitted").TextContent, StringComparison.Ordinal);
    }

    private static IEnumerable<string> TitlesOf(IRenderedComponent<MetricsPage> page) =>
        page.FindAll("h2").Select(title => title.TextContent);

    private IRenderedComponent<MetricsPage> Open(string url)
    {
        Render<MudPopoverProvider>();
        NavigateTo(url);
        var page = Render<MetricsPage>();
        page.WaitForElement(".tiles");
        return page;
    }

    /// <summary>Advances the clock while a node reports its statistics once per second.</summary>
    private void RunNode(int seconds, int requestsPerSecond, bool hasHints = true)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _requests += requestsPerSecond;
            var now = _time.GetUtcNow();
            var stats = TestStats.Of((now - Start).TotalSeconds, 0, (1, _requests)) with
            {
                Replication = new(new Dictionary<string, long>(), 0, 0, 0, 0, 0, 0, 0, 0, 0),
                ReadsWithSiblings = 0,
                Hints = new(new Dictionary<string, long> { ["node-2"] = hasHints ? 5 : 0 }, 100, 0, 0, 0, 1),
            };
            Activity.Add("node-1", stats, now);
        }
    }
}
