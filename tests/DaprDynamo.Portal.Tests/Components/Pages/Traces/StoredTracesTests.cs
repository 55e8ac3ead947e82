using Bunit;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

/// <summary>Checks that the pages reach traces that only history has, because later traffic has evicted them from the log.</summary>
public sealed class StoredTracesTests : PortalTestContext
{
    private readonly DateTimeOffset _lastNight = DateTimeOffset.UtcNow.AddHours(-9);

    private PortalHistory Stored => Services.GetRequiredService<PortalHistory>();

    [Fact]
    public async Task Failure_of_last_night_is_found_by_its_ID()
    {
        await StoreAndEvictAsync(Failure(1));

        var page = Render<TracePage>(parameters => parameters.Add(trace => trace.TraceId, $"{1:x32}"));

        Assert.Contains("504", page.WaitForElement(".verdict").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Link_with_a_time_range_lists_and_opens_stored_traces()
    {
        await StoreAndEvictAsync(Failure(1), Failure(100));
        var range = $"from={_lastNight.UtcDateTime:O}&to={_lastNight.UtcDateTime.AddSeconds(10):O}";

        var page = RenderList($"{range}&trace={1:x32}");

        page.WaitForAssertion(
            () => Assert.Equal(["key-1"], page.FindAll(".trace-row[data-open] .key-text").Select(key => key.TextContent)));
        Assert.Single(page.FindAll(".trace-row"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Slowest_stored_trace_is_first_even_if_it_is_older_than_a_page()
    {
        await StoreAndEvictAsync([Failure(1) with { DurationMs = 900 }, .. Enumerable.Range(2, 520).Select(Failure)]);

        var page = RenderList("failures=1&sort=slowest");

        page.WaitForAssertion(() => Assert.Equal("900 ms", page.Find(".trace-row .took").TextContent));
        await page.ClickAsync(".count .load");
        page.WaitForAssertion(() => Assert.Equal("521 requests", page.Find(".count").TextContent.Trim()));
    }

    [Fact]
    public async Task Plot_reads_one_point_for_stored_traces_that_overlap()
    {
        await StoreAndEvictAsync(Failure(1), Failure(2) with { At = Failure(1).At }, Failure(7200));

        var points = await Stored.ReadPlotAsync(new TraceFilter { FailuresOnly = true }, DateTimeOffset.UtcNow, CancellationToken.None);

        Assert.Equal([Failure(7200).At, Failure(1).At], points.Select(trace => trace.At));
    }

    [Fact]
    public async Task Open_page_warns_when_history_can_no_longer_be_saved()
    {
        var notice = Render<SamplingNotice>();

        await Stored.Database.WriteAsync(_ => throw new SqliteException("The disk is full.", SQLitePCL.raw.SQLITE_FULL));
        Traces.Add("node-1", [Failure(1)]);

        var warning = notice.WaitForElement(".history-problem");
        Assert.Contains("disk is full", warning.TextContent, StringComparison.Ordinal);
    }

    private RequestEvent Failure(int second) => WholeRequests.Of("list", 504, $"key-{second}") with
    {
        At = _lastNight.AddSeconds(second),
        Sequence = second,
        TraceId = $"{second:x32}",
    };

    private async Task StoreAndEvictAsync(params RequestEvent[] requests)
    {
        var history = Stored;
        Traces.Add("node-1", requests);
        await history.SaveAsync(Publisher.Current);
        var recent = TestRequests.Put(1) with { At = DateTimeOffset.UtcNow, TraceId = null };
        Traces.Add("node-1", Enumerable.Repeat(recent, TraceLog.CapacityDefault));
    }

    private IRenderedComponent<TracesPage> RenderList(string query)
    {
        Render<MudPopoverProvider>();
        NavigateTo($"/traces?{query}");
        return Render<TracesPage>();
    }
}
