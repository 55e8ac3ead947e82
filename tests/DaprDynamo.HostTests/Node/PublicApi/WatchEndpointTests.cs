using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>Tests the format of watch streams, and how a node rejects and ends streams and long polls.</summary>
public sealed class WatchEndpointTests
{
    [Fact]
    public async Task Stream_starts_with_a_position_event_from_which_a_client_resumes_without_loss()
    {
        await using var node = await StartAsync();
        using var first = await WatchResponse.OpenAsync(node.Http, WatchResponse.BrowserRequestHeaders);
        Assert.Equal("text/event-stream; charset=utf-8", first.Message.Content.Headers.ContentType?.ToString());
        var position = await first.NextAsync();
        using var created = await node.Http.PostAsJsonAsync("/v1/town/Århus", new { value = 1 });

        using var second =
            await WatchResponse.OpenAsync(node.Http, $"{WatchResponse.BrowserRequestHeaders}\nLast-Event-ID: {position.EventId}");
        var opening = await second.NextAsync();
        var change = await second.NextAsync();
        while (change.EventType == "position")
        {
            change = await second.NextAsync();
        }

        Assert.Equal(("position", position.EventId), (position.EventType, Text(position.Data, "position")));
        Assert.Equal("position", opening.EventType);
        Assert.NotNull(opening.EventId);
        Assert.Equal("town/Århus", Text(change.Data, "key"));
    }

    [Theory]
    [InlineData("starting", ProblemTypes.NotServing)]
    [InlineData("stopping", ProblemTypes.NotServing)]
    [InlineData("overloaded", ProblemTypes.Overloaded)]
    public async Task EventSource_gets_a_retry_event_instead_of_503_when_the_node_is_unavailable(string state, string type)
    {
        var absentSeed = $"a=http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";
        await using var node = state switch
        {
            "starting" => await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:Seeds:0"] = absentSeed }),
            "overloaded" => await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:MaxConcurrentRequests"] = "1" }),
            _ => await StartAsync(),
        };
        if (state == "overloaded")
        {
            await node.HoldAllPermitsAsync();
        }

        if (state == "stopping")
        {
            node.Host.Lifetime.StopApplication();
        }

        using var browser = await WatchResponse.OpenAsync(node.Http, WatchResponse.BrowserRequestHeaders + "\nLast-Event-ID: p1");

        Assert.Equal(HttpStatusCode.OK, browser.Status);
        var notice = Assert.Single(await browser.ReadToEndAsync());
        Assert.Equal(("unavailable", type, "p1"), (notice.EventType, Text(notice.Data, "type"), notice.EventId));
        Assert.Equal(TimeSpan.FromSeconds(1), notice.ReconnectionInterval);
        foreach (var headers in (string[])[WatchResponse.CurrentClientRequestHeaders, WatchResponse.PlainClientRequestHeaders])
        {
            using var other = await WatchResponse.OpenAsync(node.Http, headers);
            AssertAsksForFailover(other.Message);
        }
    }

    [Fact]
    public async Task EventSource_request_with_an_invalid_Last_Event_ID_gets_400()
    {
        await using var node = await StartAsync();

        using var browser = await WatchResponse.OpenAsync(node.Http, WatchResponse.BrowserRequestHeaders + "\nLast-Event-ID: invalid");

        Assert.Equal(HttpStatusCode.BadRequest, browser.Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stopping_node_ends_streams_and_long_polls()
    {
        await using var node = await StartAsync();

        await AssertWatchesEndAsync(node, () => Task.Run(node.Host.Lifetime.StopApplication));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_that_has_left_ends_streams_and_long_polls()
    {
        await using var cluster = await TestCluster.StartAsync(4);

        await AssertWatchesEndAsync(cluster[4], async () =>
        {
            using var leave = await cluster[4].Http.PostAsync("/admin/leave", content: null);
            Assert.Equal(HttpStatusCode.Accepted, leave.StatusCode);
            await cluster.WaitUntilLeftAsync("node-4");
        });
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_that_cannot_reach_its_peers_ends_streams_and_long_polls()
    {
        await using var cluster = await TestCluster.StartAsync(3);

        await AssertWatchesEndAsync(cluster[1], async () =>
        {
            await cluster.StopAsync("node-2");
            await cluster.StopAsync("node-3");
        });
    }

    [Fact]
    public async Task Request_duration_metric_excludes_streams_and_long_polls()
    {
        await using var node = await StartAsync();
        using var durations = new RequestDurations(node.Host.Services);
        using var stream = await WatchResponse.OpenAsync(node.Http);
        await node.Http.GetStringAsync("/telemetry/events?wait=0.01");
        await node.Http.GetStringAsync("/v1?prefix=listed");

        await node.Host.StopAsync();

        Assert.StartsWith("/v1", Assert.Single(durations.Routes), StringComparison.Ordinal);
    }

    private static async Task AssertWatchesEndAsync(TestNode node, Func<Task> cause)
    {
        var poll = node.Http.GetAsync("/v1/absent?wait=50");
        using var stream = await WatchResponse.OpenAsync(node.Http);
        await stream.NextAsync();

        // Wait one second with another long poll, so that the long poll sent earlier has time to complete its initial read.
        using var shortPoll = await node.Http.GetAsync("/v1/absent?wait=1");
        Assert.Equal(HttpStatusCode.NotFound, shortPoll.StatusCode);
        await cause();

        var events = await stream.ReadToEndAsync();
        Assert.Equal(["unavailable"], events.Select(item => item.EventType).Where(type => type != "position"));
        using var interrupted = await poll;
        AssertAsksForFailover(interrupted);
        using var nextStream = await WatchResponse.OpenAsync(node.Http);
        AssertAsksForFailover(nextStream.Message);
        using var nextPoll = await node.Http.GetAsync("/v1/absent?wait=50");
        AssertAsksForFailover(nextPoll);
    }

    private static void AssertAsksForFailover(HttpResponseMessage response)
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.NotNull(response.Headers.RetryAfter);
    }

    private static string? Text(string json, string name) => JsonElement.Parse(json).GetProperty(name).GetString();

    private static async Task<TestNode> StartAsync()
    {
        var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        return node;
    }
}
