using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public sealed class FailoverHandlerTests
{
    private static readonly PortalOptions Options =
        new() { Nodes = ["http://n1:80", "http://n2:80", "http://n3:80"], ProxyTimeoutMs = (int)TestTimeout.Max.TotalMilliseconds };

    private static readonly PortalOptions DaprOptions =
        Options with { Transport = TransportKind.Dapr, Nodes = ["node-1", "node-2", "node-3"] };

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Undelivered_request_fails_over(bool isRead)
    {
        var handler = new ScriptedHandler(_ => throw ConnectionRefused(), Ok);
        var response = await SendAsync(handler, isRead);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, handler.Attempts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connection_timeout_fails_over(bool isRead)
    {
        var handler = new ScriptedHandler(_ => throw new TaskCanceledException("", new TimeoutException()), Ok);
        var response = await SendAsync(handler, isRead);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, handler.Attempts));
    }

    [Fact]
    public async Task Read_with_a_lost_response_fails_over()
    {
        var handler = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        var response = await SendAsync(handler, isRead: true);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, handler.Attempts));
    }

    [Theory]
    [InlineData("Idempotency-Key", 2)]
    [InlineData("X-Any", 1)]
    public async Task Patch_with_a_lost_response_fails_over_only_with_an_idempotency_key(string header, int attempts)
    {
        var nodes = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        using var http = CreateInvoker(nodes, Options);
        using var request = new HttpRequestMessage(HttpMethod.Patch, new Uri(FailoverHandler.PlaceholderBaseAddress, "/v1/cart"));
        request.Headers.Add(header, "1");

        using var response = await http.SendAsync(request, CancellationToken.None);

        Assert.Equal(attempts, nodes.Attempts);
    }

    [Fact]
    public async Task Write_with_a_lost_response_is_not_repeated()
    {
        var handler = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        await AssertProblemAsync(Problem.WriteResponseLost, await SendAsync(handler, isRead: false));
        Assert.Equal(1, handler.Attempts);
    }

    [Theory]
    [InlineData("If-Match", "\"tag\"", "", 2)]
    [InlineData("If-None-Match", "*", "", 2)]
    [InlineData("X-Any", "1", "?overwrite=true", 2)]
    [InlineData("X-Any", "1", "", 1)]
    public async Task Conditional_write_with_an_idempotency_key_is_retried_after_a_lost_response(
        string header, string value, string query, int attempts)
    {
        var handler = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        var response = await SendAsync(handler, isRead: false, query: query, headers: [("Idempotency-Key", "1"), (header, value)]);
        Assert.Equal((attempts, attempts == 2 ? HttpStatusCode.OK : HttpStatusCode.BadGateway), (handler.Attempts, response.StatusCode));
    }

    [Theory]
    [InlineData("""{"atomic":true,"operations":[{"get":"a"}]}""", false, 2)]
    [InlineData("""{"atomic":true,"operations":[{"delete":"a"}]}""", true, 2)]
    [InlineData("""{"atomic":true,"operations":[{"delete":"a"}]}""", false, 1)]
    [InlineData("""{"operations":[{"delete":"a"}]}""", true, 1)]
    public async Task Transaction_fails_over_if_it_only_reads_or_has_an_idempotency_key(string body, bool hasKey, int attempts)
    {
        var nodes = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        using var http = CreateInvoker(nodes, Options);
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(FailoverHandler.PlaceholderBaseAddress, "/v1"));
        request.Options.Set(FailoverHandler.BatchKey, BatchEffects.Of(Encoding.UTF8.GetBytes(body)));
        request.Headers.Add(hasKey ? "Idempotency-Key" : "X-Any", "1");

        using var response = await http.SendAsync(request, CancellationToken.None);

        Assert.Equal(attempts, nodes.Attempts);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Batch_with_an_overwrite_parameter_is_not_retried_after_a_lost_response(string overwrite)
    {
        var nodes = new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), Ok);
        using var http = CreateInvoker(nodes, Options);
        using var request = new HttpRequestMessage(
            HttpMethod.Post, new Uri(FailoverHandler.PlaceholderBaseAddress, $"/v1?overwrite={overwrite}"));
        request.Headers.Add("Idempotency-Key", "1");

        using var response = await http.SendAsync(request, CancellationToken.None);

        Assert.Equal((1, HttpStatusCode.BadGateway), (nodes.Attempts, response.StatusCode));
    }

    [Theory]
    [InlineData("", HttpStatusCode.ServiceUnavailable)]
    [InlineData("?ttl=60", HttpStatusCode.BadGateway)]
    public async Task Lost_response_then_rejected_retries_return_503_for_a_read_and_502_for_a_renewal(string query, HttpStatusCode expected)
    {
        var handler =
            new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), _ => NotServing(), _ => NotServing());

        var response = await SendAsync(handler, isRead: true, query: query);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Outcome_of_a_lost_write_stays_unknown_when_other_nodes_reject_the_retry()
    {
        var handler =
            new ScriptedHandler(_ => throw new HttpRequestException(HttpRequestError.ResponseEnded), _ => NotServing(), _ => NotServing());
        await AssertProblemAsync(
            Problem.WriteResponseLost, await SendAsync(handler, isRead: false, headers: [("Idempotency-Key", "1"), ("If-Match", "*")]));
        Assert.Equal(3, handler.Attempts);
    }

    [Fact]
    public async Task Delete_without_a_response_is_sent_only_once()
    {
        await using var node = new DyingServer("{}");
        await using var other = new DyingServer("{}");
        var options = Options with { Nodes = [node.Address.OriginalString, other.Address.OriginalString] };
        using var http = CreateInvoker(DirectHandler.Create(), options);
        var cart = new Uri(FailoverHandler.PlaceholderBaseAddress, "/v1/cart");
        using var read = await http.SendAsync(new HttpRequestMessage(HttpMethod.Get, cart), CancellationToken.None);
        await read.Content.ReadAsStringAsync();

        await AssertProblemAsync(
            Problem.WriteResponseLost, await http.SendAsync(new HttpRequestMessage(HttpMethod.Delete, cart), CancellationToken.None));

        Assert.Equal("DELETE /v1/cart", Assert.Single(node.NonGetRequests));
        Assert.Empty(other.NonGetRequests);
    }

    [Fact]
    public async Task Timed_out_write_is_not_repeated()
    {
        var handler = new ScriptedHandler(async cancellation =>
        {
            await Task.Delay(Timeout.Infinite, cancellation);
            throw new InvalidOperationException("The infinite delay completed.");
        });
        await AssertProblemAsync(
            Problem.WriteTimedOut, await SendAsync(handler, isRead: false, Options with { ProxyTimeoutMs = 100 }));
        Assert.Equal(1, handler.Attempts);
    }

    [Fact]
    public async Task Rejected_request_is_retried_on_each_node_and_gets_503_if_all_reject_it()
    {
        var one = new ScriptedHandler(_ => NotServing(), Ok);
        var all = new ScriptedHandler(_ => NotServing(), _ => NotServing(), _ => NotServing());
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(one, isRead: false)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await SendAsync(all, isRead: false)).StatusCode);
        Assert.Equal(3, all.Attempts);
    }

    [Fact]
    public async Task Proxy_returns_503_when_no_node_is_reachable()
    {
        var handler = new ScriptedHandler(_ => throw ConnectionRefused(), _ => throw ConnectionRefused(), _ => throw ConnectionRefused());
        await AssertProblemAsync(Problem.NoNodeReachable, await SendAsync(handler, isRead: false));
    }

    [Theory]
    [InlineData("connection refused", true, 2)]
    [InlineData("connection refused", false, 2)]
    [InlineData("connection refused after 3 retries", true, 2)]
    [InlineData("connection refused after 3 retries", false, 1)]
    [InlineData("connection reset by peer", false, 1)]
    public async Task Write_fails_over_after_a_sidecar_error_only_if_it_was_certainly_not_delivered(
        string message, bool isRead, int attempts)
    {
        var handler = new ScriptedHandler(
            _ => CreateResponse(
                HttpStatusCode.InternalServerError, "application/json", $$"""{"errorCode":"ERR_DIRECT_INVOKE","message":"{{message}}"}"""),
            Ok);
        var response = await SendAsync(handler, isRead, DaprOptions);
        Assert.Equal((attempts, attempts == 2 ? HttpStatusCode.OK : HttpStatusCode.BadGateway), (handler.Attempts, response.StatusCode));
    }

    [Fact]
    public async Task Internal_error_of_a_node_is_forwarded_without_failover()
    {
        var handler = new ScriptedHandler(
            _ => CreateResponse(HttpStatusCode.InternalServerError, Problem.ContentType, $$"""{"type":"{{ProblemTypes.Internal}}"}"""), Ok);
        var response = await SendAsync(handler, isRead: true, DaprOptions);
        Assert.Equal((HttpStatusCode.InternalServerError, 1), (response.StatusCode, handler.Attempts));
        Assert.Equal(Problem.ContentType, response.Content.Headers.ContentType?.MediaType);
        Assert.Contains(ProblemTypes.Internal, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(HttpStatusCode.BadGateway)]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    [InlineData(HttpStatusCode.GatewayTimeout)]
    public async Task Proxy_error_causes_failover_for_a_read_and_an_unknown_outcome_for_a_write(HttpStatusCode status)
    {
        var read = new ScriptedHandler(_ => CreateResponse(status, "text/plain", "no healthy upstream"), Ok);
        var write = new ScriptedHandler(_ => CreateResponse(status, "text/plain", "no healthy upstream"), Ok);

        Assert.Equal(HttpStatusCode.OK, (await SendAsync(read, isRead: true)).StatusCode);
        await AssertProblemAsync(Problem.WriteResponseLost, await SendAsync(write, isRead: false));
        Assert.Equal(1, write.Attempts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Read_or_idempotent_write_is_hedged_with_a_separate_request_after_the_delay(bool isRead)
    {
        var handler = new ScriptedHandler(cancellation => new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellation), Ok);
        var sending = SendAsync(handler, isRead, headers: isRead ? [] : [("Idempotency-Key", "1"), ("If-Match", "*")]);

        _time.Advance(HedgeDelay.InitialDelay - TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, handler.Attempts);
        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal(HttpStatusCode.OK, (await sending).StatusCode);
        Assert.Equal(["n1", "n2"], handler.Requests.Select(request => request.RequestUri!.Host));
    }

    [Fact]
    public async Task Renewal_with_an_ETag_is_hedged()
    {
        var handler = new ScriptedHandler(cancellation => new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellation), Ok);
        var sending = SendAsync(handler, isRead: true, query: "?ttl=60", headers: ("If-Match", "\"tag\""));

        _time.Advance(HedgeDelay.InitialDelay);

        Assert.Equal((HttpStatusCode.OK, 2), ((await sending).StatusCode, handler.Attempts));
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "?ttl=60")]
    public async Task Slow_renewal_or_write_without_an_idempotency_key_is_never_hedged(bool isGet, string query)
    {
        var response = new TaskCompletionSource<HttpResponseMessage>();
        var handler = new ScriptedHandler(_ => response.Task, Ok);
        var sending = SendAsync(handler, isGet, query: query);

        _time.Advance(TimeSpan.FromHours(1));
        response.SetResult(await Ok(CancellationToken.None));

        Assert.Equal((HttpStatusCode.OK, 1), ((await sending).StatusCode, handler.Attempts));
    }

    [Theory]
    [InlineData("text/event-stream", "text/event-stream, application/problem+json")]
    [InlineData("text/event-stream; q=0", "text/event-stream; q=0")]
    [InlineData("application/json", "application/json")]
    public async Task Stream_request_is_forwarded_with_problem_JSON_added_to_Accept(string accept, string forwarded)
    {
        var handler = new ScriptedHandler(Ok);

        await SendAsync(handler, isRead: true, headers: ("Accept", accept));

        Assert.Equal(forwarded, Assert.Single(handler.Requests).Headers.NonValidated["Accept"].ToString());
    }

    private HttpMessageInvoker CreateInvoker(HttpMessageHandler nodes, PortalOptions options, LiveCluster? cluster = null) =>
        new(new FailoverHandler(nodes, options, cluster ?? new LiveCluster(), _time, NullLogger<FailoverHandler>.Instance));

    private async Task<HttpResponseMessage> SendAsync(
        ScriptedHandler nodes, bool isRead, PortalOptions? options = null, string query = "", params (string Name, string Value)[] headers)
    {
        using var http = CreateInvoker(nodes, options ?? Options);
        using var request = new HttpRequestMessage(
            isRead ? HttpMethod.Get : HttpMethod.Put, new Uri(FailoverHandler.PlaceholderBaseAddress, "/v1/cart" + query));
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        return await http.SendAsync(request, CancellationToken.None);
    }

    private static async Task AssertProblemAsync(Problem problem, HttpResponseMessage response)
    {
        Assert.Equal((problem.Status, Problem.ContentType), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        var body = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.StartsWith(problem.Detail, body.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal(problem.Status >= 500 && problem != Problem.Stopping, body.TryGetProperty("unresponsive", out _));
    }

    private static HttpRequestException ConnectionRefused() => new(HttpRequestError.ConnectionError);

    private static Task<HttpResponseMessage> Ok(CancellationToken cancellationToken) =>
        CreateResponse(HttpStatusCode.OK, "application/json", "{}");

    private static async Task<HttpResponseMessage> NotServing()
    {
        var response =
            await CreateResponse(HttpStatusCode.ServiceUnavailable, Problem.ContentType, $$"""{"type":"{{ProblemTypes.NotServing}}"}""");
        response.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1));
        return response;
    }

    private static Task<HttpResponseMessage> CreateResponse(HttpStatusCode status, string contentType, string body) =>
        Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body, new MediaTypeHeaderValue(contentType)) });

    private sealed class ScriptedHandler(params Func<CancellationToken, Task<HttpResponseMessage>>[] responses) : HttpMessageHandler
    {
        internal List<HttpRequestMessage> Requests { get; } = [];

        internal int Attempts => Requests.Count;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests.Add(request);
            return responses[Attempts - 1](cancellationToken);
        }
    }
}
