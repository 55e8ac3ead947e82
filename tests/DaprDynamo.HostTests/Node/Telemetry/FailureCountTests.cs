using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

/// <summary>Checks that metrics, statistics and traces agree on which requests have failed.</summary>
public sealed class FailureCountTests
{
    [Theory]
    [InlineData("GET", "/v1/a", false, "get NotServing")]
    [InlineData("GET", "/v1/a", true, "get Unavailable")]
    [InlineData("GET", "/v1/a?wait=1", false, "get Unavailable")]
    [InlineData("GET", "/v1?prefix=a", false, "list Unavailable")]
    [InlineData("DELETE", "/v1?prefix=a", false, "deletePrefix Unavailable")]
    [Trait("Tier", "CI")]
    public async Task Each_503_of_a_node_that_is_not_serving_reaches_the_alerts_metric(
        string method, string path, bool namesCluster, string expected)
    {
        var nodeId = NewNodeId();
        await using var node = await StartWithoutClusterAsync(nodeId);
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Headers.Add(KeyApi.ClusterIdHeader, namesCluster ? ["cluster-1"] : Array.Empty<string>());

        using var response = await node.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        await WaitForCountsAsync(node, nodeId, $"{expected} failed=true: 1");
    }

    [Fact]
    public async Task Results_and_client_errors_are_counted_but_not_as_failures()
    {
        var nodeId = NewNodeId();
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:NodeId"] = nodeId });
        await node.WaitUntilReadyAsync();

        using var absent = await node.Http.GetAsync("/v1/a");
        using var invalid = await node.Http.GetAsync("/v1/a?quorum=x");
        using var list = await node.Http.GetAsync("/v1");

        await WaitForCountsAsync(
            node, nodeId, "get NotFound failed=false: 1, get Rejected failed=false: 1, list Succeeded failed=false: 1");
    }

    [Fact]
    public async Task Failed_transaction_counts_for_each_of_its_operations()
    {
        var nodeId = NewNodeId();
        await using var node = await StartWithoutClusterAsync(nodeId);
        var operations = Enumerable.Range(0, 3).Select(number => new { put = $"key-{number}", value = number });

        using var response = await node.Http.PostAsJsonAsync("/v1", new { atomic = true, operations });

        await WaitForCountsAsync(node, nodeId, "put NotServing failed=true: 3");
    }

    [Fact]
    public async Task Not_serving_is_a_failure_in_the_statistics_and_the_trace()
    {
        await using var node = await StartWithoutClusterAsync(NewNodeId());

        using var response = await node.Http.GetAsync("/v1/a");

        await Poll.UntilAsync(async () => (await ReadEventsAsync()).Count > 0, () => "The request has no event.");
        var stats = await node.Http.GetFromJsonAsync<StatsResponse>("/admin/stats");
        Assert.Equal((1, 1), (stats!.Operations["get"].Count, stats.Operations["get"].Failures));
        Assert.True(Assert.Single(await ReadEventsAsync()).IsFailure);

        async Task<List<RequestEvent>> ReadEventsAsync() =>
            [.. (await node.Http.GetFromJsonAsync<TelemetryResponse>("/telemetry/events?requests=true"))!.Events.OfType<RequestEvent>()];
    }

    // Every host in the process exports the meters of all nodes, so each test needs its own ID.
    private static string NewNodeId() => $"node-{Guid.NewGuid():N}";

    private static Task<TestNode> StartWithoutClusterAsync(string nodeId) => TestNode.StartAsync(new Dictionary<string, string?>
    {
        ["Dynamo:NodeId"] = nodeId,
        ["Dynamo:Seeds:0"] = $"node-1=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
    });

    private static async Task WaitForCountsAsync(TestNode node, string nodeId, string expected)
    {
        var actual = "";
        await Poll.UntilAsync(
            async () =>
            {
                var counts =
                    from sample in PrometheusText.Parse(await node.Http.GetStringAsync("/metrics"))
                    let labels = sample.Labels
                    where sample.Name == "dynamo_requests_total" && labels.ContainsValue(nodeId)
                    select $"{labels["dynamo_operation"]} {labels["dynamo_outcome"]} failed={labels["dynamo_failed"]}: {sample.Value}";
                actual = string.Join(", ", counts.Order(StringComparer.Ordinal));
                return actual == expected;
            },
            () => $"Expected '{expected}', but the metric has '{actual}'.");
    }
}
