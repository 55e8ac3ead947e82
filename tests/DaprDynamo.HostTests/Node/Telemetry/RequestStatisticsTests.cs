using System.Diagnostics.Metrics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public sealed class RequestStatisticsTests : IDisposable
{
    private readonly Meter _meter = new("test");
    private readonly RequestStatistics _statistics;

    public RequestStatisticsTests() => _statistics = new(_meter);

    public void Dispose() => _meter.Dispose();

    [Fact]
    [Trait("Tier", "CI")]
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

        var stats = _statistics.ReadResponses();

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

        var errors = _statistics.ReadResponses().Errors;
        Assert.Equal(RequestStatistics.MaxPortals, errors.Count);
        Assert.Contains(new ErrorCountResponse("get", 503, 100, "steady"), errors);
    }

    [Fact]
    public void Failed_operation_of_a_batch_is_not_a_failed_request()
    {
        var read = new ReadKey(Key.FromText("a"), Quorum: null);
        ExecutedOperation[] operations =
        [
            ExecutedOperation.Of(read, RequestOutcome.Of(OperationStatus.NotFound)),
            ExecutedOperation.Of(read, RequestOutcome.Of(OperationStatus.StoreFull)),
        ];

        _statistics.Add(
            new CompletedKeyRequest(new DefaultHttpContext(), KeyOperationNames.Batch, 200, TimeSpan.Zero),
            new RequestExecution(operations, TimeSpan.Zero) { RejectedStatuses = [400, 503] });

        var stats = _statistics.ReadResponses();
        Assert.Equal((4, 2, 0), (stats.BatchOperations, stats.FailedBatchOperations, stats.Errors.Count));
        Assert.Equal((4, 2), (_statistics.ReadTotals().Count, _statistics.ReadTotals().Failures));
    }

    [Fact]
    public async Task Transactions_are_a_part_of_the_batches_and_name_their_contended_key()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var http = cluster[1].Http;
        object[] operations = [new { check = "anchor", ifNoneMatch = "*" }, new { create = "taken", value = 1 }];
        using var batch = await http.PostAsJsonAsync("/v1", new { operations = operations[1..] });
        using var first = await http.PostAsJsonAsync("/v1", new { atomic = true, operations });
        using var second = await http.PostAsJsonAsync("/v1", new { atomic = true, operations });

        var stats = await WaitForStatsAsync(http, stats => stats.Hot!.Contended!.Total == 2 && Describe(stats.Requests!) is ["batch: 3"]);

        var transactions = stats.Requests!.Transactions!;
        Assert.Equal((2, 2), (transactions.Operations["transaction"].CountWithoutErrors, transactions.Aborts["condition"]));
        Assert.Equal([new HotItemResponse("taken", 2, 0)], stats.Hot!.Contended!.Items);
    }

    [Fact]
    public void Errors_of_transactions_are_also_reported_as_those_of_batches()
    {
        var failed = new CompletedKeyRequest(new DefaultHttpContext(), KeyOperationNames.Batch, 504, TimeSpan.Zero);

        _statistics.Add(failed, execution: null);
        _statistics.Add(failed, execution: null, isTransaction: true);

        var stats = _statistics.ReadResponses();
        Assert.Equal([new ErrorCountResponse("batch", 504, 2, null)], stats.Errors);
        Assert.Equal([new("batch", 504, 1, null), new ErrorCountResponse("transaction", 504, 1, null)], stats.Transactions!.Errors);
    }

    [Fact]
    public void Percentiles_of_an_interval_span_its_series_and_omit_earlier_requests()
    {
        _statistics.Add(RequestSeries.Of("list", status: 200), TimeSpan.FromSeconds(9));
        var earlier = _statistics.ReadTotals();
        for (var ms = 1; ms <= 100; ms++)
        {
            _statistics.Add(RequestSeries.Of("list", status: ms % 2 == 0 ? 200 : 504), TimeSpan.FromMilliseconds(ms));
        }

        var interval = _statistics.ReadTotals().Since(earlier);

        Assert.Equal((100, 50), (interval.Count, interval.Failures));
        Assert.InRange(interval.PercentileMs(0.5)!.Value, 50, 50 * 1.07);
        Assert.InRange(interval.PercentileMs(1)!.Value, 100, 100 * 1.07);
        Assert.Null(earlier.Since(earlier).PercentileMs(0.5));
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
        _statistics.Add(new CompletedKeyRequest(context, KeyOperationNames.Get, status, TimeSpan.FromMilliseconds(1)), execution: null);
    }
}
