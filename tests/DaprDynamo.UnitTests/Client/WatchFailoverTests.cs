using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Streams, long polls and lock waits continue at another node when one ends or rejects them.</summary>
public sealed class WatchFailoverTests
{
    private readonly ConcurrentQueue<string> _sent = [];

    [Fact]
    public async Task Watch_resumes_from_its_last_event_ID_at_the_next_node_when_a_stream_ends()
    {
        var client = Client(request =>
        {
            var node = request.RequestUri!.Host;
            var lastId = request.Headers.TryGetValues(KeyApi.LastEventIdHeader, out var ids) ? ids.Single() : "now";
            _sent.Enqueue($"{node} from {lastId}");
            var events = node == "n3"
                ? "event: created\ndata: {\"key\":\"a\"}\n\n"
                : $"id: p-{node}\nevent: position\ndata: {{}}\n\nretry: 1000\nevent: unavailable\ndata: {{}}\n\nid: incomplete\n";
            return ScriptedNodes.CreateResponse(HttpStatusCode.OK, events, "text/event-stream");
        });

        var change = await client.WatchAsync().FirstAsync().AsTask().WithTimeoutAsync(() => string.Join(", ", _sent.Take(9)));

        Assert.Equal(("a", "p-n2"), (change.Key, change.Position));
        Assert.Equal(["n1 from now", "n2 from p-n1", "n3 from p-n2"], _sent);
    }

    [Fact]
    public void Watch_reconnects_first_to_the_node_that_least_recently_closed_its_stream()
    {
        var time = new FakeTimeProvider();
        var routing = new StreamRouting(time);
        NodeAddress[] nodes = [new("n1", new("http://n1")), new("n2", new("http://n2"))];

        routing.RecordStreamEnded(nodes[1]);
        time.Advance(TimeSpan.FromSeconds(1));
        routing.RecordStreamEnded(nodes[0]);
        Assert.Equal([nodes[1], nodes[0]], routing.OrderNodesForReconnect(nodes));

        time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(nodes, routing.OrderNodesForReconnect(nodes));
    }

    [Fact]
    public async Task Interrupted_long_poll_waits_for_the_remaining_time_at_the_next_node()
    {
        var time = new FakeTimeProvider();
        var client = Client(
            request =>
            {
                _sent.Enqueue(request.RequestUri!.Host + request.RequestUri.Query);
                time.Advance(TimeSpan.FromSeconds(20));
                return request.RequestUri.Host == "n1"
                    ? ScriptedNodes.Rejection()
                    : ScriptedNodes.CreateResponse(HttpStatusCode.OK, """{"value":[7],"clock":"c"}""");
            },
            time);

        Assert.Equal(7, (await client.WaitForChangeAsync<int>("a", etag: null)).Value);
        Assert.Equal(["n1?wait=30", "n2?wait=10"], _sent);
    }

    [Fact]
    public async Task Long_poll_for_a_lock_moves_to_the_next_node_when_a_node_rejects_it()
    {
        using var cancellation = new CancellationTokenSource();
        var client = Client(request =>
        {
            if (!request.RequestUri!.Query.Contains("wait=", StringComparison.Ordinal))
            {
                var held =
                    ScriptedNodes.CreateResponse(HttpStatusCode.OK, """{"value":["rival"],"clock":"c","expiresAt":"2100-01-01T00:00Z"}""");
                held.Headers.ETag = new EntityTagHeaderValue("\"1\"");
                return held;
            }

            _sent.Enqueue(request.RequestUri.Host);
            if (_sent.Count == 2)
            {
                cancellation.Cancel();
            }

            return ScriptedNodes.Rejection();
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => client.AcquireLockAsync("a", TimeSpan.FromMinutes(1), cancellation.Token));

        Assert.Equal(["n1", "n2"], _sent);
    }

    private static DaprDynamoClient Client(Func<HttpRequestMessage, HttpResponseMessage> respond, TimeProvider? time = null) => new(
        new HttpClient(new StubHandler(request => request.RequestUri!.AbsolutePath == KeyApi.NodesPath
            ? ScriptedNodes.CreateResponse(HttpStatusCode.NotFound, "no such page", "text/html")
            : respond(request))),
        new DaprDynamoClientOptions { Nodes = ["http://n1", "http://n2", "http://n3"], TimeoutMs = 600_000 },
        time);
}
