using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class NodeFeedTests : IDisposable
{
    private readonly LiveCluster _cluster = new();
    private readonly TraceLog _traces = new();
    private readonly EventLog _events = new();
    private readonly FakeNode _node = new();
    private readonly DaprDynamoAdminClient _api;
    private readonly NodeFeed _feed;

    public NodeFeedTests()
    {
        _cluster.Update(_ => TestSnapshots.Of(1));
        _api = new DaprDynamoAdminClient(_node, timeout: TestTimeout.Max);
        var stores = new LiveStores(_cluster, _traces, _events, new ActivityLog());
        _feed = new NodeFeed(new PortalOptions(), _api, stores, new FakeTimeProvider());
    }

    public void Dispose()
    {
        _api.Dispose();
        _node.Dispose();
    }

    [Fact]
    public async Task Restarted_event_feed_resumes_after_its_last_event_without_duplicates()
    {
        for (var start = 1; start <= 2; start++)
        {
            var longPollStarted = new TaskCompletionSource();
            await RunFeedAsync(
                async (path, cancellation) =>
                {
                    if (path.Contains("after=0", StringComparison.Ordinal))
                    {
                        return Json(EventPage("s", 1, TestRequests.Put(1) with { Sequence = 1 }));
                    }

                    longPollStarted.TrySetResult();
                    await Task.Delay(Timeout.Infinite, cancellation);
                    return Json("");
                },
                longPollStarted.Task);
        }

        Assert.Single(_traces.Read(_ => true));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Failing_events_endpoint_is_reported_without_marking_the_node_as_down()
    {
        var statsPolls = 0;
        var failed = false;
        var polledTwice = new TaskCompletionSource();
        await RunFeedAsync(
            (_, _) =>
            {
                failed = true;
                return Task.FromResult(new HttpResponseMessage(HttpStatusCode.InternalServerError));
            },
            polledTwice.Task,
            onStats: () =>
            {
                // Wait for two more polls of the statistics. The portal must keep polling them after the request for events has failed.
                if (failed)
                {
                    statsPolls++;
                }

                if (statsPolls == 2)
                {
                    polledTwice.TrySetResult();
                }
            });
        var node = _cluster.Current.Nodes["node-1"];
        Assert.Equal(FeedState.Live, node.Feed);
        Assert.NotNull(node.EventsError);
    }

    [Fact]
    public async Task Feed_tolerates_unknown_event_kinds_and_enum_values_from_newer_nodes()
    {
        const string Newer = """
            {"nodeId":"node-1","session":"s","next":3,"dropped":0,"sampledOut":0,"events":[
                {"kind":"newer","sequence":1,"at":"2026-01-02T03:04:05Z","what":[1]},
                {"kind":"health","sequence":2,"at":"2026-01-02T03:04:05Z","nodeId":"node-2","isSuspect":true},
                {"kind":"request","sequence":3,"at":"2026-01-02T03:04:05Z","verb":"put","key":"cart","status":"Postponed",
                 "isFailure":false,"durationMs":1,
                 "coordinator":"node-1","isForwarded":false,"needed":2,"replicas":3,"answered":["node-1"],"siblings":1,
                 "calls":[{"nodeId":"node-2","kind":"Promise","servesId":null,"isHedge":false,"startMs":0,"durationMs":1,
                           "outcome":"Promised","siblings":null}]}]}
            """;
        var longPollStarted = new TaskCompletionSource();
        await RunFeedAsync(
            async (path, cancellation) =>
            {
                if (path.Contains("after=0", StringComparison.Ordinal))
                {
                    return Json(Newer);
                }

                longPollStarted.TrySetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
                return Json("");
            },
            longPollStarted.Task);
        Assert.IsType<HealthEvent>(Assert.Single(_events.Current).Payload);
        var request = Assert.Single(_traces.Read(_ => true)).Request;
        Assert.Equal(
            (RequestStatus.Unknown, RequestCallKind.Unknown, RequestCallOutcome.Unknown),
            (request.Status, request.Calls[0].Kind, request.Calls[0].Outcome));
        Assert.Null(_cluster.Current.Nodes["node-1"].EventsError);
    }

    [Fact]
    public async Task Feed_polls_again_without_a_pause_after_a_full_page_of_events()
    {
        var page = EventPage("s", 500, [.. Enumerable.Range(1, 500).Select(number => TestRequests.Put(1) with { Sequence = number })]);
        _node.GetEvents = (_, _) => Task.FromResult(Json(page));

        var pause = await _feed.ListJobs().Single(job => job.Name == "read the events of node-1").RunAsync(CancellationToken.None);

        Assert.Equal((TimeSpan.Zero, 500), (pause, _traces.Read(_ => true).Count));
    }

    private async Task RunFeedAsync(
        Func<string, CancellationToken, Task<HttpResponseMessage>> getEvents, Task until, Action? onStats = null)
    {
        _node.GetEvents = getEvents;
        _node.OnStats = onStats;
        await using var polls = await RunningPolls.StartAsync(_feed);
        await until.WithTimeoutAsync();
    }

    private static TelemetryResponse EventPage(string session, long next, params TelemetryEvent[] events) =>
        new() { NodeId = "node-1", Session = session, Next = next, Dropped = 0, SampledOut = 0, Events = events };

    private static HttpResponseMessage Json<T>(T body) => new(HttpStatusCode.OK)
    {
        Content = body is string text ? new StringContent(text, System.Text.Encoding.UTF8, "application/json") : JsonContent.Create(body),
    };

    private sealed class FakeNode : HttpMessageHandler
    {
        internal Func<string, CancellationToken, Task<HttpResponseMessage>>? GetEvents { get; set; }

        internal Action? OnStats { get; set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.PathAndQuery;
            if (path.StartsWith("/telemetry", StringComparison.Ordinal))
            {
                return GetEvents!(path, cancellationToken);
            }

            OnStats?.Invoke();
            return Task.FromResult(Json(TestStats.Of(1)));
        }
    }
}
