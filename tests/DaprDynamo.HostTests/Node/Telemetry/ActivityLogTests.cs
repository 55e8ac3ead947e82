using System.Diagnostics.Metrics;
using System.Text.Json;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Serilog;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

/// <summary>The summaries and audit events that a node sends to Seq.</summary>
public sealed class ActivityLogTests
{
    private const string TraceId = "4bf92f3577b34da6a3ce929d0e0e4736";

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Summary_counts_requests_by_operation_and_outcome()
    {
        var seq = await RunAsync(async node =>
        {
            await SendAsync(node, "POST /v1/a", "POST /v1/b", "POST /v1/a", "GET /v1/a", "GET /v1/absent", "GET /v1/a?quorum=x");
            await SendAsync(node, "GET /v1?prefix=a", "GET /v1?limit=0", "DELETE /v1?prefix=none", "GET /admin/stats");
            await node.Host.Services.GetRequiredService<StoreMetrics>().SampleAsync();
        });

        var summaries = seq.EventsOf("DaprDynamo.Summary");
        Assert.All(
            new (string Path, double Count)[]
            {
                ("Requests", 9), ("Failures", 0), ("Outcomes.Rejected", 2), ("Outcomes.NotFound", 1),
                ("Operations.create.Outcomes.Created", 2), ("Operations.create.Outcomes.AlreadyExists", 1),
                ("Operations.get.Requests", 3), ("Operations.list.Requests", 2), ("Operations.deletePrefix.Outcomes.Succeeded", 1),
            },
            expected => Assert.Equal(expected, (expected.Path, summaries.Sum(summary => NumberAt(summary, expected.Path)))));
        Assert.Equal((2, 2), (NumberAt(summaries[^1], "Keys"), NumberAt(summaries[^1], "ClusterKeys")));
        Assert.All(
            ["P50Ms", "P95Ms", "P99Ms", "Operations.get.P99Ms", "StoreSizeBytes"],
            path => Assert.Contains(summaries, summary => NumberAt(summary, path) > 0));
    }

    [Fact]
    public async Task Summary_counts_overload_under_the_operation_that_was_rejected()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:MaxConcurrentRequests"] = "1" });
        await node.HoldAllPermitsAsync();

        await SendAsync(node, "GET /nodes", "GET /v1/a", "GET /v1?prefix=a", "DELETE /v1?prefix=a", "POST /v1");

        Assert.Equal(
            "4 failures, 0 timed: batch Overloaded 1, deletePrefix Overloaded 1, get Overloaded 1, list Overloaded 1",
            await StopAndDescribeAsync(node));
    }

    [Fact]
    public async Task Summary_counts_each_503_of_a_node_that_has_not_joined_as_a_failure()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:Seeds:0"] = $"node-9=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
        });

        await SendAsync(node, "GET /v1/a", "GET /v1/a?wait=1", "GET /v1?prefix=a");
        using var stream = await WatchResponse.OpenAsync(node.Http, WatchResponse.BrowserRequestHeaders);
        await stream.ReadToEndAsync();

        Assert.Equal(
            "4 failures, 0 timed: get NotServing 1, get Unavailable 1, list Unavailable 1, watch Unavailable 1",
            await StopAndDescribeAsync(node));
    }

    [Fact]
    public async Task Summary_counts_the_invalid_operations_of_a_batch()
    {
        await using var node = await TestNode.StartAsync();
        const string Json = """{"operations":[{"get":"a"},{"get":"b","x":1},{"get":"c","x":1}]}""";
        using var batch = new StringContent(Json, null, "application/json");

        using var response = await node.Http.PostAsync("/v1", batch);

        Assert.Equal("0 failures, 1 timed: batch Rejected 2, get NotFound 1", await StopAndDescribeAsync(node));
    }

    [Fact]
    public async Task Long_poll_that_is_interrupted_after_its_read_counts_as_one_failure()
    {
        await using var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        var events = node.Host.Services.GetRequiredService<EventViews>().Operations;
        var poll = SendAsync(node, "GET /v1/absent?wait=50");
        await Poll.UntilAsync(() => events.Read(0, 500).Events.OfType<RequestEvent>().Any(), () => "The key was not read.");

        node.Host.Lifetime.StopApplication();
        await poll;

        Assert.Equal("1 failures, 0 timed: get Unavailable 1", await StopAndDescribeAsync(node));
    }

    [Fact]
    public async Task Summary_is_logged_for_each_active_minute_only()
    {
        await using var node = await TestNode.StartAsync();
        var services = node.Host.Services;
        using var meter = new Meter("test");
        var statistics = new RequestStatistics(meter);
        var time = new FakeTimeProvider();
        var log = new CapturedLog();
        await using var logger = new LoggerConfiguration().WriteTo.Sink(log).CreateLogger();
        using var summary = new ActivitySummary(
            statistics, services.GetRequiredService<StoreMetrics>(), services.GetRequiredService<RunningNode>(), time, logger);
        await summary.StartAsync(CancellationToken.None);

        foreach (var requests in new[] { 0, 2, 0, 0, 1, 0 })
        {
            for (var i = 0; i < requests; i++)
            {
                statistics.Add(RequestSeries.Of("put", status: 500), TimeSpan.FromMilliseconds(1));
            }

            time.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Collection(
            log.Output.ToString().Split('\n'),
            line => Assert.Contains("Served 2 requests in 60 s: 2 failed", line, StringComparison.Ordinal),
            line => Assert.Contains("Served 1 requests in 60 s: 1 failed", line, StringComparison.Ordinal));

        // None of these requests was timed.
        Assert.DoesNotContain("p50", log.Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_for_a_missing_key_is_not_logged_but_an_invalid_request_is_logged()
    {
        var seq = await RunAsync(node => SendAsync(node, "GET /v1/absent", "DELETE /v1/absent", "GET /v1/a?quorum=x"));

        Assert.Equal(400, NumberAt(Assert.Single(seq.Events, logged => logged.TryGetProperty("Route", out _)), "StatusCode"));
    }

    [Fact]
    public async Task Request_is_logged_with_its_route_status_and_trace_ID()
    {
        var seq = await RunAsync(node => SendAsync(node, "GET /v1/a?quorum=x"));

        var logged = Assert.Single(seq.EventsOf("DaprDynamo.HttpApi.Requests.RequestLog"));
        Assert.Equal($"GET /v1/{{key}} 400 {TraceId}", TextOf(logged, "RequestMethod", "Route", "StatusCode", "@tr"));
    }

    [Fact]
    public async Task Prefix_delete_is_logged_with_its_trace_ID_unless_it_is_a_dry_run()
    {
        var seq = await RunAsync(node =>
            SendAsync(node, "POST /v1/tmp/1", "POST /v1/tmp/2", "DELETE /v1?prefix=tmp/&dryRun=true", "DELETE /v1?prefix=tmp/"));

        var logged = Assert.Single(seq.EventsOf("DaprDynamo.Audit"));
        Assert.Equal($"deletePrefix tmp/ 2 Complete {TraceId}", TextOf(logged, "Action", "Prefix", "Count", "Outcome", "@tr"));
    }

    [Fact]
    public async Task Range_delete_is_logged_with_its_bounds()
    {
        var seq = await RunAsync(node => SendAsync(node, "POST /v1/t/1", "POST /v1/t/2", "DELETE /v1?prefix=t/&start=t/0&end=t/2"));

        Assert.Equal("t/ t/0 t/2 1", TextOf(Assert.Single(seq.EventsOf("DaprDynamo.Audit")), "Prefix", "Start", "End", "Count"));
    }

    [Fact]
    public async Task Admin_actions_are_logged_with_their_trace_ID_and_status()
    {
        var seq = await RunAsync(node => SendAsync(
            node, "GET /admin/ring", "POST /admin/leave", "POST /admin/members/node-9/remove?force=true", "POST /admin/rebalance"));

        Assert.Equal(
            [$"leave node-1 False 409 {TraceId}", $"removeMember node-9 True 404 {TraceId}", $"rebalance the cluster False 200 {TraceId}"],
            seq.EventsOf("DaprDynamo.Audit").Select(logged => TextOf(logged, "Action", "Member", "IsForced", "StatusCode", "@tr")));
    }

    [Theory]
    [InlineData("Information", false)]
    [InlineData("Debug", true)]
    [Trait("Tier", "CI")]
    public async Task IsLogged_of_a_request_event_reflects_the_configured_log_level(string level, bool isLogged)
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?>
        {
            ["Serilog:MinimumLevel:Default"] = level,
        });
        var events = cluster[1].Host.Services.GetRequiredService<EventViews>().Operations;
        RequestEvent? request = null;

        await SendAsync(cluster[1], "GET /v1/absent");

        await Poll.UntilAsync(
            () =>
            {
                var (found, _, _) = events.Read(0, 500);
                request = found.OfType<RequestEvent>().FirstOrDefault();
                return request is not null;
            },
            () => "The request has no event.");
        Assert.Equal(isLogged, request!.IsLogged);
    }

    /// <summary>Runs a node and then stops it, which flushes all its log events to the returned fake Seq.</summary>
    private static async Task<FakeSeq> RunAsync(Func<TestNode, Task> use)
    {
        await using var seq = await FakeSeq.StartAsync();
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Seq:ServerUrl"] = seq.Url });
        await use(cluster[1]);
        return seq;
    }

    /// <summary>Returns the request counts as text. Requests are counted after their responses, so the web server stops first.</summary>
    private static async Task<string> StopAndDescribeAsync(TestNode node)
    {
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        await node.Host.Services.GetRequiredService<IServer>().StopAsync(limit.Token);
        var all = node.Host.Services.GetRequiredService<RequestStatistics>().ReadTotals();
        var counts = all.Operations.SelectMany(operation => all.Where(series => series.Operation == operation).Outcomes
            .Select(outcome => $"{operation} {outcome.Key} {outcome.Value}"));
        var timed = all.Where(series => series.HasLatency);
        return $"{all.Failures} failures, {timed.Count} timed: {string.Join(", ", counts.Order(StringComparer.Ordinal))}";
    }

    private static async Task SendAsync(TestNode node, params string[] requests)
    {
        foreach (var parts in requests.Select(request => request.Split(' ')))
        {
            using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
            var isCreate = parts[0] == "POST" && parts[1].StartsWith("/v1", StringComparison.Ordinal);
            request.Content = isCreate ? new StringContent("""{"value":1}""", null, "application/json") : null;
            request.Headers.Add("traceparent", $"00-{TraceId}-00f067aa0ba902b7-01");
            using var response = await node.Http.SendAsync(request);
        }
    }

    private static string TextOf(JsonElement logged, params string[] properties) =>
        string.Join(' ', properties.Select(property => logged.GetProperty(property)));

    private static double NumberAt(JsonElement logged, string path)
    {
        foreach (var name in path.Split('.'))
        {
            if (!logged.TryGetProperty(name, out logged))
            {
                return 0;
            }
        }

        return logged.ValueKind == JsonValueKind.Null ? 0 : logged.GetDouble();
    }
}
