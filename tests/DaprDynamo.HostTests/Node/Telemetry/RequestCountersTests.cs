using System.Net.Http.Json;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Requests;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public sealed class RequestCountersTests
{
    private readonly RequestCounters _counters = new();

    [Fact]
    public async Task Node_counts_a_batch_a_listing_and_a_watch_as_what_they_are()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var http = cluster[1].Http;
        http.DefaultRequestHeaders.Add("dapr-caller-app-id", "shop");
        var reads = Enumerable.Repeat(new { get = "cart/1" }, 5);
        using var batch = await http.PostAsJsonAsync("/v1", new { operations = reads });
        using var list = await http.GetAsync("/v1");
        using var watchRequest = new HttpRequestMessage(HttpMethod.Get, "/v1") { Headers = { { "Accept", "text/event-stream" } } };
        using var watch = await http.SendAsync(watchRequest, HttpCompletionOption.ResponseHeadersRead);

        var stats = await WaitForStatsAsync(http, stats => stats.Hot!.Callers.Total == 2);

        Assert.Equal(["batch: 1", "list: 1"], Describe(stats.Requests!));
        Assert.Equal((5, 0, 1), (stats.Requests!.BatchOperations, stats.Requests.FailedBatchOperations, stats.Requests.OpenWatches));
        Assert.Equal(5, stats.Operations["get"].Count);
        Assert.Equal([new HotItemResponse("cart/1", 5, 0)], stats.Hot!.Keys.Items);
        Assert.Equal([new HotItemResponse("shop", 2, 0)], stats.Hot.Callers.Items);
        Assert.DoesNotContain("cart/", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        watch.Dispose();
        stats = await WaitForStatsAsync(
            http, stats => stats.Requests is { OpenWatches: 0 } && Describe(stats.Requests).Contains("watch: 1"));
        Assert.Empty(stats.Requests!.Operations["watch"].Latencies);
    }

    [Fact]
    public void Errors_are_counted_by_portal_and_only_real_work_is_timed()
    {
        Complete(404);
        Complete(401);
        Complete(503, "portal-1");
        Complete(504, "portal-1");
        Complete(499, "portal-1");

        var stats = _counters.Read();

        Assert.Equal(["get: 1"], Describe(stats));
        Assert.Equal(
            [new("get", 401, 1, null), new("get", 503, 1, "portal-1"), new ErrorCountResponse("get", 504, 1, "portal-1")],
            stats.Errors);
        Assert.Equal(2, stats.Operations["get"].Latencies.Sum(bucket => bucket.Count));
    }

    [Fact]
    public void Only_the_portals_with_the_latest_errors_are_retained()
    {
        for (var number = 0; number < 100; number++)
        {
            Complete(503, "steady");
            Complete(503, $"portal-{number}");
        }

        var errors = _counters.Read().Errors;
        Assert.Equal(ErrorCounters.MaxPortals, errors.Count);
        Assert.Contains(new ErrorCountResponse("get", 503, 100, "steady"), errors);
    }

    [Fact]
    public void Failed_operation_of_a_batch_is_not_a_failed_request()
    {
        _counters.RecordBatchOperation(404);
        _counters.RecordBatchOperation(507);
        var stats = _counters.Read();
        Assert.Equal((2, 1, 0), (stats.BatchOperations, stats.FailedBatchOperations, stats.Errors.Count));
    }

    private static List<string> Describe(RequestStatsResponse stats) =>
        [.. stats.Operations.Select(operation => $"{operation.Key}: {operation.Value.CountWithoutErrors}").Order(StringComparer.Ordinal)];

    private static async Task<StatsResponse> WaitForStatsAsync(HttpClient http, Func<StatsResponse, bool> condition)
    {
        StatsResponse? stats = null;
        await Poll.UntilAsync(
            async () =>
            {
                stats = await http.GetFromJsonAsync<StatsResponse>("/admin/stats");
                return condition(stats!);
            },
            () => string.Join(", ", Describe(stats!.Requests!)));
        return stats!;
    }

    private void Complete(int status, string? portalId = null)
    {
        var context = new DefaultHttpContext();
        context.Request.Headers[ForwardingPortal.HeaderName] = portalId;
        _counters.OnCompleted(new CompletedKeyRequest(context, KeyOperationNames.Get, status, TimeSpan.FromMilliseconds(1)));
    }
}
