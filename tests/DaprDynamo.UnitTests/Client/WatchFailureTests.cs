using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Watches throw on rejections, and retry during outages.</summary>
public sealed class WatchFailureTests
{
    private const string Events = "event: of-a-later-release\ndata: no JSON\n\nid: p\nevent: created\ndata: {\"key\":\"a\",\"more\":1}\n\n";

    private readonly FakeLogger<DaprDynamoClient> _logger = new();

    [Fact]
    public async Task Watch_accepts_event_streams_and_problem_JSON_and_skips_unknown_events()
    {
        string? accept = null;
        var client = Client(new StubHandler(request =>
        {
            accept = request.Headers.NonValidated["Accept"].ToString();
            return Stream();
        }));

        Assert.Equal("a", (await client.WatchAsync().FirstAsync()).Key);
        Assert.Equal("text/event-stream, application/problem+json", accept);
    }

    [Theory]
    [InlineData(400, "application/problem+json", $$"""{"type":"{{ProblemTypes.BadRequest}}"}""")]
    [InlineData(401, "application/problem+json", $$"""{"type":"{{ProblemTypes.Unauthorized}}"}""")]
    [InlineData(400, "text/html", "<html>Header too large</html>")]
    [InlineData(401, "text/plain", "invalid api token")]
    [InlineData(403, "application/json", """{"errorCode":"ERR_DIRECT_INVOKE","message":"access control policy has denied access"}""")]
    [InlineData(200, "text/html", "<html>Sign in</html>")]
    public async Task Watch_throws_on_a_permanent_error_response_instead_of_retrying(int status, string mediaType, string body)
    {
        var client = Client(new StubHandler(_ => ScriptedNodes.CreateResponse((HttpStatusCode)status, body, mediaType)));

        var watch = client.WatchAsync().FirstAsync().AsTask();
        foreach (var call in (Task[])[watch, client.GetWatchPositionAsync(), client.WaitForChangeAsync<int>("a", null)])
        {
            var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => call.WithTimeoutAsync(() => "It is retried."));
            Assert.Equal((HttpStatusCode)status, failure.Status);
        }
    }

    [Fact]
    public async Task Watch_retries_during_an_outage_and_logs_one_warning()
    {
        var responses = new Queue<HttpResponseMessage>(
            [ScriptedNodes.ProxyError(502), ScriptedNodes.Problem(504, ProblemTypes.Unreachable), ScriptedNodes.Rejection(), Stream()]);

        Assert.Equal("a", (await Client(new StubHandler(_ => responses.Dequeue())).WatchAsync().FirstAsync()).Key);
        Assert.Contains("502", Assert.Single(_logger.Warnings()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task GetWatchPositionAsync_throws_at_the_timeout_if_the_store_does_not_respond(bool isFrozen)
    {
        var nodes = new ScriptedNodes();
        (isFrozen ? nodes.Frozen : nodes.Dead)["store"] = true;

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => Client(nodes, timeoutMs: 100).GetWatchPositionAsync().WithTimeoutAsync(() => "The timeout is ignored."));
    }

    [Theory]
    [InlineData("id: p\nevent: position\ndata: {}\n\n")]
    [InlineData("\uFEFFid:p\r\nevent:position\r\ndata:{}\r\n\r\n")]
    public async Task Keep_alive_gives_the_position(string events) =>
        Assert.Equal("p", await Client(new StubHandler(_ => Stream(events))).GetWatchPositionAsync().WithTimeoutAsync(() => "No ID."));

    [Fact]
    public async Task Watch_resumes_after_the_last_complete_event()
    {
        var streams = new Queue<string>(
            ["id: complete\nevent: position\ndata: {}\n\nid: truncated\nevent: created\ndata: {\"key\":\"lost\"}\n", Events]);
        string? resumedFrom = null;
        var client = Client(new StubHandler(request =>
        {
            resumedFrom = request.Headers.TryGetValues(KeyApi.LastEventIdHeader, out var ids) ? ids.Single() : null;
            return Stream(streams.Dequeue());
        }));

        Assert.Equal("a", (await client.WatchAsync().FirstAsync()).Key);
        Assert.Equal("complete", resumedFrom);
    }

    private static HttpResponseMessage Stream(string events = Events) =>
        ScriptedNodes.CreateResponse(HttpStatusCode.OK, events, "text/event-stream");

    private DaprDynamoClient Client(HttpMessageHandler handler, int timeoutMs = 600_000) =>
        new(new HttpClient(handler), new() { BaseAddress = new Uri("http://store"), TimeoutMs = timeoutMs }, time: null, _logger);
}
