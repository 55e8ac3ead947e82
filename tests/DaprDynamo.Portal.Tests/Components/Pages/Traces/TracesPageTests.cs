using Bunit;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TracesPageTests : PortalTestContext
{
    public TracesPageTests() => Render<MudPopoverProvider>();

    [Fact]
    public void Empty_page_shows_an_example_request()
    {
        var page = Render<TracesPage>();
        Assert.Contains("curl http://node-1/v1/cart", EmptyStateText(page), StringComparison.Ordinal);
        Assert.Empty(page.FindAll("[role=table]"));
    }

    [Fact]
    public void Clicking_a_trace_row_opens_the_details_of_its_request()
    {
        var hint = TestRequests.Call("node-4", RequestCallKind.Hint, 0, 1) with { ServesId = "node-3" };
        AddTraces(
            TestRequests.Put(12, hint) with
            {
                Status = RequestStatus.QuorumNotReached,
                IsFailure = true,
                Answered = ["node-1"],
                Sequence = 7,
            });
        var page = Render<TracesPage>();
        var row = page.Find(".trace-row");
        foreach (var expected in new[] { "put", "Cart/7", "Quorum not reached", "12 ms", "node-1", "hint" })
        {
            Assert.Contains(expected, row.TextContent, StringComparison.Ordinal);
        }

        NavigateTo(row.QuerySelector("a")!.GetAttribute("href")!);
        Assert.StartsWith("12 ms: the quorum of 2 was not reached", page.Find(".pane h2").TextContent, StringComparison.Ordinal);
        Assert.Equal("true", page.Find(".trace-row a").GetAttribute("aria-current"));
        page.Click("[data-closes-pane]");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".pane")));
        Assert.EndsWith("/traces", Navigation.Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Next_and_previous_buttons_skip_traces_that_do_not_match_the_filter()
    {
        AddTraces(RequestWithKey("one", 1), RequestWithKey("other", 2), RequestWithKey("one more", 3));
        NavigateTo($"/traces?key=one&trace={"one".GetHashCode(StringComparison.Ordinal):x}");
        var page = Render<TracesPage>();
        page.WaitForAssertion(
            () => Assert.Contains("This trace is no longer available", page.Find(".pane").TextContent, StringComparison.Ordinal));
        NavigateTo(page.Find(".trace-row a").GetAttribute("href")!);
        Assert.True(page.Find("[title='Previous request']").HasAttribute("disabled"));
        page.Click("[title='Next request']");
        Assert.Equal("one", page.Find(".pane .key-text").TextContent);
        Assert.True(page.Find("[title='Next request']").HasAttribute("disabled"));
    }

    [Fact]
    public void Filter_is_stored_in_the_URL()
    {
        AddTraces(RequestWithKey("other", 1), RequestWithKey("Cart/7", 2));
        NavigateTo("/traces?key=OTHER");
        var page = Render<TracesPage>();
        Assert.Equal(["other"], Keys(page));

        page.Click(() => Preset(page, "Failed or rejected"));
        Assert.EndsWith("/traces?key=OTHER&failures=1", Navigation.Uri, StringComparison.Ordinal);
        Assert.Equal("true", Preset(page, "Failed or rejected").GetAttribute("aria-pressed"));
        Assert.Contains("No request matches the filters", EmptyStateText(page), StringComparison.Ordinal);

        NavigateTo(page.Find(".empty-state a").GetAttribute("href")!);
        Assert.Equal(["Cart/7", "other"], Keys(page));
    }

    [Fact]
    public async Task New_rows_are_held_back_while_the_user_reads_the_list()
    {
        AddTraces(RequestWithKey("first", 1));
        var page = Render<TracesPage>();
        var list = page.FindComponent<LiveList>().Instance;
        await list.SetReadingAsync(isReading: true);
        AddTraces(RequestWithKey("second", 2));
        page.WaitForAssertion(() => Assert.Contains("1 new", page.Find(".count").TextContent, StringComparison.Ordinal));
        Assert.Equal(["first"], Keys(page));
        await page.ClickAsync(".count button:not(.load)");
        Assert.Equal(["second", "first"], Keys(page));

        await list.SetReadingAsync(isReading: false);
        AddTraces(RequestWithKey("third", 3));
        page.WaitForAssertion(() => Assert.Equal(["third", "second", "first"], Keys(page)));
    }

    [Fact]
    public void Page_shows_the_counts_of_untraced_requests_and_dropped_events()
    {
        Cluster.Update(snapshot => snapshot with
        {
            Nodes = snapshot.Nodes.SetItem("node-1", snapshot.Nodes["node-1"] with { UntracedRequestCount = 2400, EventsDropped = 1 }),
        });
        var page = Render<TracesPage>();
        page.WaitForAssertion(
            () => Assert.Contains("2,400 requests not traced", page.Find(".missing").TextContent, StringComparison.Ordinal));
        Assert.Contains("1 event dropped", page.Find(".missing").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Page_says_when_a_flood_of_errors_exceeded_the_tracing_limit()
    {
        var page = Render<TracesPage>();

        Traces.AddUntracedErrors(1200, TestRequests.Start);

        Assert.Contains(
            "1,200 failed or rejected responses", page.WaitForElement(".flood").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("operation=brandNew", "brandNew Succeeded")]
    [InlineData("caller=billing", "get Rejected (401)")]
    [InlineData("failures=1", "list Failed (504)", "get Rejected (401)")]
    [InlineData("key=b", "batch Succeeded")]
    [InlineData("verb=put", "batch Succeeded")]
    public void Filters_select_whole_requests(string query, params string[] expected)
    {
        AddTraces(
            WholeRequests.Of("brandNew"),
            WholeRequests.Of("get", 401) with { Caller = "billing" },
            WholeRequests.Of("list", 504),
            WholeRequests.Batch());
        NavigateTo($"/traces?{query}");

        var rows = Render<TracesPage>().FindAll(".trace-row");

        Assert.Equal(
            expected,
            rows.Select(row => $"{row.QuerySelector(".verb")!.TextContent} {row.QuerySelector(".state-mark > span")!.TextContent}"));
    }

    [Fact]
    public void Filters_offer_the_operations_and_callers_that_have_occurred()
    {
        AddTraces(WholeRequests.Of("brandNew"));

        var offered = Render<TracesPage>().FindComponents<MudSelectItem<string>>().Select(item => item.Instance.Value).ToList();

        Assert.Contains("brandNew", offered);
        Assert.Contains("shop", offered);
        Assert.DoesNotContain("put", offered);
    }

    [Fact]
    public void Times_are_shown_in_the_zone_of_the_browser()
    {
        AddTraces(RequestWithKey("one", 1));

        var page = Render<TracesPage>(parameters => parameters.AddCascadingValue(BrowserZone.Of([new OffsetPeriod(0, 330)])));

        Assert.Equal("08:34:06.000", page.Find(".trace-row .time").TextContent);
    }

    private static string EmptyStateText(IRenderedComponent<TracesPage> page) =>
        page.WaitForElement(".empty-state").TextContent;

    private static RequestEvent RequestWithKey(string key, int number) =>
        TestRequests.Put(1) with { Key = key, Sequence = number, TraceId = $"{number:x32}", At = TestRequests.Start.AddSeconds(number) };

    private static AngleSharp.Dom.IElement Preset(IRenderedComponent<TracesPage> page, string name) =>
        page.FindAll(".presets button").Single(button => button.TextContent == name);

    private static IEnumerable<string> Keys(IRenderedComponent<TracesPage> page) =>
        page.FindAll(".trace-row .key-text").Select(key => key.TextContent);

    private void AddTraces(params RequestEvent[] requests) => Traces.Add("node-1", requests);
}
