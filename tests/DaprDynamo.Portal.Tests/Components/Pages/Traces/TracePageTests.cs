using Bunit;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TracePageTests()
    : PortalTestContext(services => services.AddSingleton(new PortalOptions { SeqUrl = "http://localhost:5341" }))
{
    [Theory]
    [InlineData(3, "2 of 3 had responded")]
    [InlineData(1, "1; with fallbacks or new owners, 2 nodes responded")]
    public void Trace_never_says_that_more_replicas_responded_than_exist(int replicas, string text)
    {
        Traces.Add("node-1", [TestRequests.Put(1) with { Replicas = replicas, Answered = ["node-1", "node-2"] }]);

        Assert.Contains(text, RenderPage(TestRequests.TraceId).Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trace_shows_every_call_with_details()
    {
        foreach (var part in TestRequests.Forwarded().NodeReports)
        {
            Traces.Add(part.NodeId, [part.Request]);
        }

        var page = RenderPage(TestRequests.TraceId);
        Assert.Equal("keys?key=Cart%2F7", page.Find(".request a").GetAttribute("href"));
        Assert.Equal(
            [
                "received by node-9 10 ms", "forwarded to node-1 unreachable 1 ms", "forwarded to node-2 8 ms",
                "coordinated by node-2 4 ms", "write to node-3 2 ms",
            ],
            Rows(page));
        Assert.Contains("quorum, 7 ms", page.Find("thead").TextContent, StringComparison.Ordinal);

        await page.ClickAsync(".what", index: 4);
        Assert.Contains("after 5 ms", page.Find(".more").TextContent, StringComparison.Ordinal);
        await page.ClickAsync(".fold");
        Assert.Equal(["received by node-9 10 ms", "forwarded to node-1 unreachable 1 ms", "forwarded to node-2 8 ms"], Rows(page));
    }

    [Fact]
    public void Rejected_transaction_lists_its_keys_and_names_the_rejected_one()
    {
        Traces.Add("node-1", [WholeRequests.RejectedTransaction()]);

        var page = RenderPage(TestRequests.TraceId);
        var row = Render<TraceRow>(parameters => parameters.Add(it => it.Trace, Traces.Current[0]).Add(it => it.Href, "traces"));

        Assert.Equal(["keys?key=c", "keys?key=a", "keys?key=b"], page.FindAll("li .key").Select(link => link.GetAttribute("href")));
        Assert.Equal("traces?key=c&match=exact", page.Find("li:has(.rejected) .traces").GetAttribute("href"));
        Assert.Equal(("c", "+2"), (row.Find(".key-text").TextContent, row.Find(".others").TextContent));
    }

    [Fact]
    public void Chart_accounts_for_the_time_outside_the_operation()
    {
        var (nodeId, request) = TestRequests.Forwarded().NodeReports[0];
        Traces.Add(nodeId, [request with { DurationMs = 115, HttpDurationMs = 180 }]);

        var page = RenderPage(TestRequests.TraceId);

        Assert.StartsWith("180 ms", page.Find(".verdict span").TextContent, StringComparison.Ordinal);
        Assert.Equal(["115 ms", "180 ms", "65 ms"], page.FindAll(".coverage b").Select(figure => figure.TextContent));
    }

    [Fact]
    public void Page_for_an_unknown_trace_ID_suggests_a_query_to_search_the_logs()
    {
        var page = RenderPage("my-own-id");
        Assert.Contains(HistoryRetention.SamplingSummary, page.Find(".card").TextContent, StringComparison.Ordinal);
        Assert.Contains("not a trace ID", page.Find(".card").TextContent, StringComparison.Ordinal);
        Assert.Equal("CorrelationId = 'my-own-id'", page.Find("pre").TextContent);
    }

    [Theory]
    [InlineData(RequestStatus.Written, false, null, false)]
    [InlineData(RequestStatus.Overloaded, true, null, false)]
    [InlineData(RequestStatus.QuorumNotReached, true, null, true)]
    [InlineData(RequestStatus.QuorumNotReached, true, false, false)]
    [InlineData(RequestStatus.Written, false, true, true)]
    public void Links_to_Seq_are_shown_only_for_a_request_that_was_logged(
        RequestStatus status, bool isFailure, bool? isLogged, bool isOffered)
    {
        Traces.Add("node-1", [TestRequests.Put(1) with { Status = status, IsFailure = isFailure, IsLogged = isLogged }]);

        var links = RenderPage(TestRequests.TraceId).FindAll("a[href^='http://localhost:5341']");

        string[] expected = isOffered ? ["Logs in Seq", "Open in Seq"] : [];
        Assert.Equal(expected, links.Select(link => link.TextContent.Trim()));
    }

    [Fact]
    public void Request_that_arrives_after_the_page_opens_is_shown_automatically()
    {
        var page = RenderPage(TestRequests.TraceId);
        Traces.Add("node-1", [TestRequests.Put(1)]);
        page.WaitForAssertion(() => page.Find(".waterfall"));
    }

    [Fact]
    public void Only_the_latest_50_requests_with_one_trace_ID_are_rendered()
    {
        Traces.Add(
            "node-1",
            [
                .. Enumerable.Range(0, 200).Select(
                    later => TestRequests.Put(1) with { Key = $"key-{later}", At = TestRequests.Start.AddSeconds(later) }),
            ]);
        var page = RenderPage(TestRequests.TraceId);
        Assert.Equal(50, page.FindAll(".waterfall").Count);
        Assert.Equal("key-199", page.FindAll(".request a")[^1].TextContent);
        Assert.Contains("200 requests have this ID", page.Find(".several").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Failure_is_shown_even_if_many_later_requests_reuse_its_trace_ID()
    {
        Traces.Add("node-1", [WholeRequests.Of("list", 504)]);
        Traces.Add(
            "node-1", Enumerable.Range(1, 50).Select(at => WholeRequests.Of("list") with { At = TestRequests.Start.AddSeconds(at) }));

        var verdicts = RenderPage(TestRequests.TraceId).FindAll(".verdict");

        Assert.Equal(50, verdicts.Count);
        Assert.Contains("504", verdicts[0].TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_that_end_long_after_the_response_are_cut_off_until_the_user_zooms_out()
    {
        Traces.Add(
            "node-1", [TestRequests.Put(2, TestRequests.Call("node-3", RequestCallKind.Write, 0, 1000, RequestCallOutcome.NoAnswer))]);
        var page = RenderPage(TestRequests.TraceId);
        Assert.Contains("cut off at the right edge", page.Find(".legend").TextContent, StringComparison.Ordinal);
        await page.ClickAsync(".zoom button", index: 1);
        Assert.DoesNotContain("cut off at the right edge", page.Find(".legend").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_has_a_row_per_key_and_says_what_is_omitted()
    {
        var batch = WholeRequests.Batch();
        var failed = batch.Rows![2] with { Status = RequestStatus.Overloaded, IsFailure = true, Calls = [Paxos("accept", 0)] };
        Traces.Add("node-1", [batch with { Rows = [batch.Rows[0], batch.Rows[1], failed], OmittedRows = 7 }]);

        var page = RenderPage(TestRequests.TraceId);

        Assert.StartsWith("10 ms: 1 of 10 operations failed", page.Find(".verdict span").TextContent, StringComparison.Ordinal);
        Assert.Equal(["received by node-1 10 ms", "put a 2 ms", "put b 2 ms", "put c Overloaded 2 ms"], Rows(page));
        Assert.Contains("7 of 10 operations", page.Find(".omitted").TextContent, StringComparison.Ordinal);
        await page.ClickAsync(".fold");
        Assert.Equal("accept on node-2 1 ms", Rows(page).Last());
    }

    [Fact]
    public void Conditional_write_shows_its_wait_and_phases_on_the_critical_path()
    {
        var write = TestRequests.Put(33, Paxos("prepare", 30), Paxos("accept", 31), Paxos("commit", 32));
        Traces.Add("node-1", [write with { QueuedMs = 30, BatchedWith = 2, QuorumMs = 33 }]);

        var page = RenderPage(TestRequests.TraceId);

        Assert.Equal(
            [
                "coordinated by node-1 33 ms", "queued on node-1 30 ms", "prepare on node-2 1 ms", "accept on node-2 1 ms",
                "commit on node-2 1 ms",
            ],
            Rows(page));
        Assert.Equal(5, page.FindAll(".span[data-critical]").Count);
        Assert.Contains("the key is contended", page.Find(".verdict").TextContent, StringComparison.Ordinal);
        Assert.Contains("shared with 2 other operations", page.Find(".columns").TextContent, StringComparison.Ordinal);
        Assert.Equal("not recorded", page.Find(".caller").TextContent.Trim());
    }

    [Fact]
    public void Error_of_the_portal_shows_its_explanation_caller_and_trace_ID()
    {
        var error = WholeRequests.Of("get", 503, "cart") with { Coordinator = RequestTrace.PortalId, Error = "No node is reachable." };
        Traces.Add(RequestTrace.PortalId, [error]);

        var page = RenderPage(TestRequests.TraceId);

        Assert.Equal("10 ms: the portal responded with 503 Service Unavailable", page.Find(".verdict span").TextContent);
        Assert.Contains("No node is reachable.", page.Find(".error").TextContent, StringComparison.Ordinal);
        Assert.Equal("traces?caller=shop", page.Find(".caller a").GetAttribute("href"));
        Assert.Equal(TestRequests.TraceId, page.Find(".trace-id").TextContent);
        Assert.Empty(page.FindAll(".waterfall"));
    }

    private static RequestCall Paxos(string phase, double startMs) =>
        TestRequests.Call("node-2", phase == "prepare" ? RequestCallKind.Read : RequestCallKind.Write, startMs, 1) with { Phase = phase };

    private static IEnumerable<string> Rows(IRenderedComponent<TracePage> page) =>
        page.FindAll(".span").Select(row => string.Join(' ', row.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));

    private IRenderedComponent<TracePage> RenderPage(string traceId)
    {
        var page = Render<TracePage>(parameters => parameters.Add(page => page.TraceId, traceId));
        page.WaitForState(() => !page.Instance.IsSearching);
        return page;
    }
}
