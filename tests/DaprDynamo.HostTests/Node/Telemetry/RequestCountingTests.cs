using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

/// <summary>Checks the metrics, events and responses for requests that are rejected by overload or fail with an exception.</summary>
public class RequestCountingTests
{
    [Fact]
    public async Task Overload_rejection_counts_as_a_failure()
    {
        await using var node = await StartAsync();
        await node.HoldAllPermitsAsync();
        using var rejected = await node.Http.GetAsync(new Uri("/v1/cart%2F1", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);

        var stats = await node.Http.GetFromJsonAsync<StatsResponse>(new Uri("/admin/stats", UriKind.Relative));
        Assert.Equal(1, stats!.Operations["get"].Failures);
        var telemetry = await node.Http.GetFromJsonAsync<TelemetryResponse>(new Uri("/telemetry/events", UriKind.Relative));
        var failure = telemetry!.Events.OfType<RequestEvent>().Single(request => request.IsFailure);
        Assert.Equal(
            ("get", "cart/1", RequestStatus.Overloaded, false), (failure.Verb, failure.Key, failure.Status, failure.HasCallsNoted));
    }

    [Fact]
    public async Task Overloaded_node_rejects_a_write_before_reading_its_body()
    {
        await using var node = await StartAsync();
        await node.HoldAllPermitsAsync();
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        using var connection = await WireConnection.OpenAsync(node.Address, limit.Token);

        await connection.SendAsync(
            "POST /v1/cart HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n"u8.ToArray(),
            limit.Token);

        var rejected = await connection.ReadAsync(isHeadRequest: false, limit.Token);
        Assert.Equal((503, "1"), (rejected.Status, rejected.Header("Retry-After")));
    }

    [Fact]
    public async Task Request_that_throws_is_counted_as_a_failure_in_the_metrics()
    {
        // With the node's hosted services removed, the engine never starts, so every request throws.
        await using var node = await StartAsync(services =>
        {
            var hostedServices = services
                .Where(service => service.ServiceType == typeof(IHostedService) && service.ImplementationFactory is not null)
                .ToList();
            foreach (var started in hostedServices)
            {
                services.Remove(started);
            }
        });

        Assert.Equal(HttpStatusCode.InternalServerError, (await node.Http.GetAsync(new Uri("/v1/key", UriKind.Relative))).StatusCode);

        var statistics = node.Host.Services.GetRequiredService<RequestStatistics>();
        await Poll.UntilAsync(() => statistics.ReadTotals().Count > 0, () => "The request was not counted.");
        var counted = statistics.ReadTotals().Where(series => series.Verb == "get");
        Assert.Equal((1, 1), (counted.Count, counted.Failures));
    }

    private static Task<TestNode> StartAsync(Action<IServiceCollection>? configure = null) =>
        TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "", ["Dynamo:MaxConcurrentRequests"] = "1" }, configure);
}
