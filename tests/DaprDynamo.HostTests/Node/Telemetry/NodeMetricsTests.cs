using System.Net;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public sealed class NodeMetricsTests
{
    [Fact]
    public async Task Metrics_token_grants_metrics_and_nothing_else()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:ClusterToken"] = "cluster",
            ["Dynamo:ApiToken"] = "api",
            ["Dynamo:MetricsToken"] = "scrape\n",
        });

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "GET /metrics", "scrape"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(node, "GET /metrics", "cluster"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "GET /metrics", "api"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, "GET /metrics", ""));
        await Assert.AllAsync(
            ["GET /v1/a", "GET /v1", "GET /nodes", "GET /admin/stats", "POST /admin/leave", "GET /telemetry/events"],
            async request => Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(node, request, "scrape")));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Metrics_show_keys_disk_use_and_readiness()
    {
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:NodeId"] = "node-measured",
            ["Dynamo:Storage"] = "Sqlite",
            ["Dynamo:DataDirectory"] = folder.Path,
        });
        await WaitForAsync(node, "node-measured", "dynamo_ready", 1);

        using var created = await node.Http.PostAsync("/v1/a", new StringContent("""{"value":1}""", null, "application/json"));

        var metrics = await WaitForAsync(node, "node-measured", "dynamo_keys", 1);
        Assert.InRange(metrics["dynamo_store_size_bytes"], 1, metrics["dynamo_disk_size_bytes"]);
        Assert.InRange(metrics["dynamo_disk_free_bytes"], 1, metrics["dynamo_disk_size_bytes"]);
        Assert.InRange(metrics["dynamo_cache_size_bytes"], 1, 1024);
        Assert.InRange(metrics["dynamo_cache_hits_total"] + metrics["dynamo_cache_misses_total"], 0, 10);

        // This is the share that df shows. Other programs write to the volume meanwhile, so allow a small difference.
        var drive = new DriveInfo(folder.Path);
        var freeShare = (double)drive.AvailableFreeSpace / (drive.TotalSize - drive.TotalFreeSpace + drive.AvailableFreeSpace);
        Assert.Equal(freeShare, metrics["dynamo_disk_free_bytes"] / metrics["dynamo_disk_size_bytes"], tolerance: 0.02);
    }

    [Fact]
    public async Task In_memory_node_that_cannot_join_reports_not_ready_and_omits_the_disk_metric()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:NodeId"] = "node-waiting",
            ["Dynamo:Seeds:0"] = $"node-1=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
        });

        var metrics = await WaitForAsync(node, "node-waiting", "dynamo_keys", 0);

        Assert.Equal(0, metrics["dynamo_ready"]);
        Assert.DoesNotContain("dynamo_disk_free_bytes", metrics.Keys);
    }

    [Fact]
    public async Task Node_that_is_not_serving_counts_each_operation_of_a_rejected_batch()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:NodeId"] = "node-rejecting",
            ["Dynamo:Seeds:0"] = $"node-1=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
        });
        using var batch = new StringContent("""{"operations":[{"get":"a"},{"get":"b"}]}""", null, "application/json");

        using var response = await node.Http.PostAsync("/v1", batch);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        await WaitForAsync(node, "node-rejecting", "dynamo_request_duration_seconds_count", 2);
    }

    // Polls the metrics until the given node reports the value. It filters by node ID, because every host in the process exports the meters
    // of all nodes.
    private static async Task<Dictionary<string, double>> WaitForAsync(TestNode node, string nodeId, string name, double value)
    {
        Dictionary<string, double> metrics = [];
        await Poll.UntilAsync(
            async () =>
            {
                metrics = PrometheusText.Parse(await node.Http.GetStringAsync("/metrics"))
                    .Where(sample => sample.Labels.ContainsValue(nodeId))
                    .DistinctBy(sample => sample.Name)
                    .ToDictionary(sample => sample.Name, sample => sample.Value);
                return metrics.GetValueOrDefault(name, -1) == value;
            },
            () => string.Join('\n', metrics));
        return metrics;
    }

    private static async Task<HttpStatusCode> StatusAsync(TestNode node, string methodAndPath, string token)
    {
        var parts = methodAndPath.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        request.Headers.Authorization = new("Bearer", token);
        using var response = await node.Http.SendAsync(request);
        return response.StatusCode;
    }
}
