using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Tests watch streams and long polls through the portal's proxy.</summary>
public sealed class WatchProxyTests
{
    [Fact]
    public async Task EventSource_gets_a_retry_event_instead_of_503_when_the_cluster_is_unreachable()
    {
        await using var portal = await StartAsync($"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}");

        await AssertEventSourceGetsRetryEventAsync(portal, ProblemTypes.Unreachable);
        foreach (var headers in (string[])[WatchResponse.CurrentClientRequestHeaders, WatchResponse.PlainClientRequestHeaders])
        {
            using var other = await WatchResponse.OpenAsync(portal.Http, headers);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, other.Status);
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task EventSource_fails_over_from_a_node_that_rejects_it()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        cluster[1].Host.Lifetime.StopApplication();
        await using var portal = await StartAsync([.. cluster.Nodes.Values.Select(node => node.Address.OriginalString)]);

        using var stream = await WatchResponse.OpenAsync(portal.Http, WatchResponse.BrowserRequestHeaders);
        Assert.Equal("position", (await stream.NextAsync()).EventType);

        cluster[2].Host.Lifetime.StopApplication();
        cluster[3].Host.Lifetime.StopApplication();
        await AssertEventSourceGetsRetryEventAsync(portal, "The node is stopping.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Rate_limited_EventSource_gets_an_event_instead_of_429()
    {
        await using var node = await ScriptedNode.StartAsync(static context => ScriptedNode.WritePositionAsync(context, "p1"));
        await using var portal = await PortalUnderTest.StartAsync(
            $"--Portal:Nodes:0={node.Address}", "--Portal:MaxRequestBurst=1", "--Portal:MaxRequestsPerSecond=1");

        await Poll.UntilAsync(
            async () =>
            {
                using var stream = await WatchResponse.OpenAsync(portal.Http, WatchResponse.BrowserRequestHeaders);
                Assert.Equal(HttpStatusCode.OK, stream.Status);
                return (await stream.NextAsync()).Data.Contains(ProblemTypes.RateLimited, StringComparison.Ordinal);
            },
            () => "The limit is never reached.");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Watch_resumes_on_another_node_after_the_first_node_closes_the_stream(bool isAborted)
    {
        var hasOpened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resumedFrom = new ConcurrentQueue<string?>();
        await using var first = await ScriptedNode.StartAsync(async context =>
        {
            await ScriptedNode.WritePositionAsync(context, "p1");
            await hasOpened.Task.WaitAsync(context.RequestAborted);
            if (isAborted)
            {
                context.Abort();
            }
        });
        await using var second = await ScriptedNode.StartAsync(context =>
        {
            resumedFrom.Enqueue(context.Request.Headers[KeyApi.LastEventIdHeader]);
            return ScriptedNode.WritePositionAsync(context, "p2");
        });
        await using var portal = await StartAsync(first.Address, second.Address);
        using var ended = await WatchResponse.OpenAsync(portal.Http);
        var id = (await ended.NextAsync()).EventId;
        hasOpened.SetResult();
        Assert.Empty(await ended.ReadToEndAsync());

        using var resumed = await WatchResponse.OpenAsync(portal.Http, $"{WatchResponse.CurrentClientRequestHeaders}\nLast-Event-ID: {id}");

        Assert.Equal("p2", (await resumed.NextAsync()).EventId);
        Assert.Equal("p1", Assert.Single(resumedFrom));
    }

    [Fact]
    public async Task Idle_timeout_ends_the_proxied_stream_and_reports_the_node_as_unresponsive()
    {
        var isReported = false;
        await using var silent = new Pipe().Reader.AsStream();
        await using var stream = new RelayedStream(silent, () => isReported = true, CancellationToken.None, CancellationToken.None)
        {
            IdleTimeout = TimeSpan.FromMilliseconds(1),
        };

        var count = await stream.ReadAsync(new byte[1]).AsTask().WithTimeoutAsync();

        Assert.Equal((0, true), (count, isReported));
    }

    [Theory]
    [InlineData("/v1/a?wait=30", 0, "/v1/a?wait=30")]
    [InlineData("/v1/a&wait=30?quorum=1&wait=30&x=%2F", 20, "/v1/a&wait=30?quorum=1&wait=10&x=%2F")]
    [InlineData("/v1/a?wait=30", 33, "/v1/a?wait=1")]
    public void Long_poll_that_fails_over_waits_only_for_its_remaining_time(string sent, int elapsedSeconds, string forwarded)
    {
        var target = KeyTarget.Parse(sent, throughSidecar: false);

        Assert.Equal(forwarded, target.WithRemainingWait(TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(elapsedSeconds)).PathAndQuery);
    }

    [Fact]
    public async Task Stopping_portal_ends_streams_and_long_polls()
    {
        var isPolling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = await ScriptedNode.StartAsync(async context =>
        {
            if (context.Request.Query.ContainsKey(KeyApi.WaitParameter))
            {
                isPolling.SetResult();
            }
            else
            {
                await ScriptedNode.WritePositionAsync(context, "p1");
            }

            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        await using var portal = await StartAsync(node.Address);
        using var stream = await WatchResponse.OpenAsync(portal.Http);
        await stream.NextAsync();
        var poll = portal.Http.GetAsync("/v1/a?wait=50");
        await isPolling.Task.WithTimeoutAsync();

        await portal.Host.StopAsync().WithTimeoutAsync(() => "The portal waits for its watchers.");

        Assert.Empty(await stream.ReadToEndAsync());
        using var interrupted = await poll;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, interrupted.StatusCode);
        Assert.NotNull(interrupted.Headers.RetryAfter);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Watcher_that_does_not_read_does_not_block_shutdown()
    {
        await using var node = await ScriptedNode.StartAsync(static async context =>
        {
            await ScriptedNode.WritePositionAsync(context, "p1");
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        var flood = new ResponseFlood();
        await using var portal = await StartAsync(services => services.AddSingleton<IStartupFilter>(flood), [node.Address]);
        using var stream = await WatchResponse.OpenAsync(portal.Http);
        var write = await flood.StartedWrite.WithTimeoutAsync();
        Assert.False(write.IsCompleted);

        await portal.Host.StopAsync().WithTimeoutAsync(() => "The portal waits for the watcher.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Request_duration_metric_excludes_streams_long_polls_and_WebSockets()
    {
        await using var node = await ScriptedNode.StartAsync(static context => context.Response.WriteAsync("{}"));
        await using var portal = await StartAsync(node.Address);
        using var durations = new RequestDurations(portal.Host.Services);
        using var stream = await WatchResponse.OpenAsync(portal.Http);
        await portal.Http.GetStringAsync("/v1/a?wait=1");
        await portal.Http.GetStringAsync("/v1/a");
        foreach (var path in (string[])[ClusterHubEndpoint.Path, "/_blazor"])
        {
            using var socket = new ClientWebSocket();
            await socket.ConnectAsync(new Uri($"ws://{portal.Http.BaseAddress!.Authority}{path}"), CancellationToken.None);
        }

        await portal.Host.StopAsync();

        Assert.Equal(["/v1/{key}"], durations.Routes);
    }

    private static async Task AssertEventSourceGetsRetryEventAsync(PortalUnderTest portal, string reason)
    {
        using var stream = await WatchResponse.OpenAsync(portal.Http, WatchResponse.BrowserRequestHeaders);
        Assert.Equal(HttpStatusCode.OK, stream.Status);
        Assert.Equal("text/event-stream; charset=utf-8", stream.Message.Content.Headers.ContentType?.ToString());
        var notice = Assert.Single(await stream.ReadToEndAsync());
        Assert.Equal(("unavailable", TimeSpan.FromSeconds(1)), (notice.EventType, notice.ReconnectionInterval));
        Assert.Contains(reason, notice.Data, StringComparison.Ordinal);
    }

    private static Task<PortalUnderTest> StartAsync(params string[] nodes) => StartAsync(static services => services, nodes);

    /// <summary>Starts a portal with very long timeouts, so that a timeout cannot hide a request that blocks shutdown.</summary>
    private static Task<PortalUnderTest> StartAsync(Func<IServiceCollection, IServiceCollection> addServices, string[] nodes) =>
        PortalUnderTest.StartAsync(
            services => addServices(services).Configure<HostOptions>(host => host.ShutdownTimeout = TestTimeout.Max * 2),
            [.. nodes.Select((node, index) => $"--Portal:Nodes:{index}={node}")]);
}
