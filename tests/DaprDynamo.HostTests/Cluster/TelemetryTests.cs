using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Cluster;

/// <summary>Tests the telemetry events that nodes publish for the portal.</summary>
public sealed class TelemetryTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Telemetry_reports_requests_and_failed_nodes()
    {
        await using var cluster = await TestCluster.StartAsync(4);
        var trace = Guid.NewGuid().ToString("n");
        var key = $"watched/{trace}";
        var api = new KeyApi(cluster.Http, cluster[1].Address);

        (await api.SendAsync(HttpMethod.Post, KeyApi.PathOf(key), """{"value":1}""", ("traceparent", $"00-{trace}-00f067aa0ba902b7-01")))
            .ShouldBeJson(201);

        // Expect one or two events. With four nodes and three replicas, the receiving node may forward the write to a replica, and both
        // then report it under the client's trace ID.
        var requests = await WaitForEventsAsync<RequestEvent>(
            cluster,
            cluster.Nodes.Values,
            request => request.Key == key,
            all => all.Exists(request =>
                request.IsForwarded ? all.Count == 2 : request.Calls.All(call => call.Kind != RequestCallKind.Coordinate)));
        Assert.All(
            requests,
            request => Assert.Equal(
                (trace, "create", RequestStatus.Created, false), (request.TraceId, request.Verb, request.Status, request.IsFailure)));
        var coordinated = Assert.Single(requests, request => request.Calls.All(call => call.Kind != RequestCallKind.Coordinate));
        Assert.Equal(coordinated.IsForwarded ? 2 : 1, requests.Count);
        Assert.True(
            coordinated.Calls.Count(call => call is { Kind: RequestCallKind.Read, Outcome: RequestCallOutcome.Ok }) >= 2, $"{coordinated}");
        Assert.Equal(3, coordinated.Calls.Count(call => call is { Kind: RequestCallKind.Write, Outcome: RequestCallOutcome.Ok }));
        Assert.InRange(coordinated.QuorumMs!.Value, 0, coordinated.DurationMs);
        Assert.All(coordinated.Calls, call => Assert.True(call.DurationMs >= 0 && call.StartMs >= 0, $"{call}"));

        await cluster.StopAsync("node-4");
        await WaitForEventsAsync<HealthEvent>(
            cluster, [cluster[1]], health => health.IsSuspect && health.NodeId == "node-4", all => all.Count > 0);
    }

    [Fact]
    public async Task Telemetry_requires_the_cluster_token()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ClusterToken"] = "secret" });

        var rejected = await node.Http.GetAsync("/telemetry/events");
        node.Http.DefaultRequestHeaders.Authorization = new("Bearer", "secret");
        var page = (await node.Http.GetFromJsonAsync<TelemetryResponse>("/telemetry/events?after=0"))!;

        Assert.Equal(System.Net.HttpStatusCode.Unauthorized, rejected.StatusCode);
        Assert.Contains(page.Events, telemetryEvent => telemetryEvent is MemberEvent { NodeId: "node-1", State: MemberState.Ready });
    }

    /// <summary>Polls the nodes' events, as the portal does, until enough of them match the filter. Returns the matching events.</summary>
    private static async Task<List<T>> WaitForEventsAsync<T>(
        TestCluster cluster, IEnumerable<TestNode> nodes, Func<T, bool> filter, Func<List<T>, bool> isEnough)
    {
        var found = new List<T>();
        await Poll.UntilAsync(
            async () =>
            {
                found.Clear();
                foreach (var node in nodes)
                {
                    var after = 0L;
                    while (await node.Http.GetFromJsonAsync<TelemetryResponse>($"/telemetry/events?after={after}&wait=0")
                        is { Events.Count: > 0 } page)
                    {
                        found.AddRange(page.Events.OfType<T>().Where(filter));
                        after = page.Next;
                    }
                }

                return isEnough(found);
            },
            () => cluster.Output(40));
        return found;
    }
}
