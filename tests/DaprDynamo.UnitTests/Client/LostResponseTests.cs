using System.Net;
using System.Net.Sockets;
using System.Text;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>A conditional write whose response is lost is retried, and is never reported as not applied if it may have been.</summary>
public sealed class LostResponseTests
{
    private readonly List<string> _sent = [];

    [Fact]
    public async Task Conditional_write_without_a_response_is_retried_unchanged()
    {
        var client = Client(
            LoseResponse,
            RespondWithUnknownOutcome,
            _ => CreateResponse(HttpStatusCode.OK, """{"message":"Written.","clock":"c"}""", "\"new\""));

        var replaced = await client.TryReplaceAsync("cart", 1, "\"old\"");

        Assert.Equal((true, 1, "\"new\""), (replaced.Replaced, replaced.Current.Value, replaced.Current.ETag));
        Assert.Equal(3, _sent.Count);
        Assert.StartsWith("PUT /v1/cart?ttl=keep {\"value\":1} \"old\" ", Assert.Single(_sent.Distinct()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_conditional_write_has_its_own_idempotency_key()
    {
        var client = Client(_ => CreateResponse(HttpStatusCode.OK, """{"message":"Written.","clock":"c"}"""));

        await client.OverwriteAsync("cart", 1);
        await client.OverwriteAsync("cart", 1);

        Assert.Equal(2, _sent.Distinct().Count());
        Assert.All(_sent, sent => Assert.StartsWith("PUT /v1/cart?overwrite=true ", sent, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Create_throws_unavailable_when_its_response_is_lost_and_retries_are_rejected()
    {
        var client = Client(LoseResponse, Reject);

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.TryCreateAsync("cart", 1));

        Assert.True(_sent.Count > 2);
    }

    [Fact]
    public async Task Rejected_conditional_write_is_sent_once()
    {
        var client = Client(Reject);

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.TryCreateAsync("cart", 1));

        Assert.Single(_sent);
    }

    [Fact]
    public async Task Conditional_write_to_an_unreachable_store_fails_without_a_retry()
    {
        var client = Client(_ => throw new HttpRequestException(HttpRequestError.ConnectionError));

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.TryDeleteAsync("cart", "*"));

        Assert.Single(_sent);
    }

    [Fact]
    public async Task Connection_that_is_reset_immediately_counts_as_unreachable()
    {
        var client = Client(_ => throw new SocketException((int)SocketError.NotConnected));

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.TryDeleteAsync("cart", "*"));

        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
    }

    [Fact]
    public async Task Malformed_ETag_is_rejected_before_sending()
    {
        var client = Client();

        foreach (var text in (string[])["", "no quotes", "\"a\", \"b\"", "\"a\"\r\nHost: b"])
        {
            await Assert.ThrowsAsync<ArgumentException>(() => client.TryReplaceAsync("cart", 1, text));
            await Assert.ThrowsAsync<ArgumentException>(() => client.TryDeleteAsync("cart", text));
        }
    }

    private static HttpResponseMessage LoseResponse(HttpRequestMessage request) =>
        throw new HttpRequestException(HttpRequestError.ResponseEnded);

    private static HttpResponseMessage RespondWithUnknownOutcome(HttpRequestMessage request) =>
        CreateResponse(
            HttpStatusCode.GatewayTimeout,
            $$"""{"type":"{{ProblemTypes.QuorumNotReached}}","detail":"d","needed":2,"answered":1,"replicas":3}""");

    private static HttpResponseMessage Reject(HttpRequestMessage request) =>
        CreateResponse(HttpStatusCode.ServiceUnavailable, $$"""{"type":"{{ProblemTypes.Overloaded}}","detail":"d"}""");

    private static HttpResponseMessage CreateResponse(HttpStatusCode status, string body, string? tag = null)
    {
        var answer = new HttpResponseMessage(status) { Content = new StringContent(body, Encoding.UTF8, "application/json") };
        if (tag is not null)
        {
            answer.Headers.Add("ETag", tag);
        }

        return answer;
    }

    /// <summary>Creates a client whose requests get these responses in order. The last response repeats.</summary>
    private DaprDynamoClient Client(params Func<HttpRequestMessage, HttpResponseMessage>[] answers) =>
        new(
            new HttpClient(new Script(_sent, answers)),
            new DaprDynamoClientOptions { BaseAddress = new Uri("http://store") },
            new ImmediateTimeProvider());

    private sealed class Script(List<string> sent, Func<HttpRequestMessage, HttpResponseMessage>[] answers) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (ClusterTimeProbe.Matches(request))
            {
                return ClusterTimeProbe.CreateResponse();
            }

            var body = await request.Content!.ReadAsStringAsync(cancellationToken);
            var key = Assert.Single(request.Headers.GetValues(KeyApi.IdempotencyKeyHeader));
            var conditions = $"{request.Headers.IfMatch} {request.Headers.IfNoneMatch}";
            sent.Add($"{request.Method} {request.RequestUri!.PathAndQuery} {body} {conditions} {key}");
            return answers[Math.Min(sent.Count, answers.Length) - 1](request);
        }
    }
}
