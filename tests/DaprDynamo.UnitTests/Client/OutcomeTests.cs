using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Checks that the client reports a write as "not applied" only when that is certain, and does not mistake a proxy's error for the node's.
/// </summary>
public sealed class OutcomeTests
{
    private const string ProblemJson = "application/problem+json";

    [Theory]
    [InlineData(503, ProblemJson, $$"""{"type":"{{ProblemTypes.Overloaded}}"}""", OperationOutcome.NotApplied)]
    [InlineData(503, ProblemJson, """{"type":"urn:daprdynamo:problem:of-a-later-release","count":"many"}""", OperationOutcome.NotApplied)]
    [InlineData(503, ProblemJson, $$"""{"type":"{{ProblemTypes.Overloaded}}","count":3}""", OperationOutcome.Unknown)]
    [InlineData(400, ProblemJson, $$"""{"type":"{{ProblemTypes.BadClock}}"}""", OperationOutcome.NotApplied)]
    [InlineData(504, ProblemJson, $$"""{"type":"{{ProblemTypes.QuorumNotReached}}","needed":null}""", OperationOutcome.Unknown)]
    [InlineData(500, ProblemJson, $$"""{"type":"{{ProblemTypes.Internal}}"}""", OperationOutcome.Unknown)]
    [InlineData(503, ProblemJson, """{"type":"about:blank","detail":"upstream reset"}""", OperationOutcome.Unknown)]
    [InlineData(503, ProblemJson, "", OperationOutcome.Unknown)]
    [InlineData(503, "text/plain", "upstream connect error or disconnect/reset before headers", OperationOutcome.Unknown)]
    [InlineData(502, "text/html", "<html>Bad Gateway</html>", OperationOutcome.Unknown)]
    [InlineData(504, "text/html", "<html>Gateway Time-out</html>", OperationOutcome.Unknown)]
    [InlineData(408, "text/plain", "stream timeout", OperationOutcome.Unknown)]
    [InlineData(200, "text/html", "<html>Sign in</html>", OperationOutcome.Unknown)]
    [InlineData(403, "text/plain", "RBAC: access denied", OperationOutcome.NotApplied)]
    [InlineData(429, "text/plain", "local_rate_limited", OperationOutcome.NotApplied)]
    [InlineData(
        500, "application/json", """{"errorCode":"ERR_DIRECT_INVOKE","message":"connection refused"}""", OperationOutcome.NotApplied)]
    [InlineData(500, "application/json", """{"errorCode":"ERR_DIRECT_INVOKE","message":"EOF"}""", OperationOutcome.Unknown)]
    public async Task Exception_of_a_failed_write_states_whether_the_write_may_have_been_applied(
        int status, string mediaType, string body, OperationOutcome outcome)
    {
        var client = Client(_ => ScriptedNodes.CreateResponse((HttpStatusCode)status, body, mediaType));

        var write = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.PutAsync("cart", 1, "clock"));
        var read = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.GetAsync<int>("cart"));

        Assert.Equal((outcome, (HttpStatusCode)status), (write.Outcome, write.Status));
        Assert.Equal(OperationOutcome.NotApplied, read.Outcome);
    }

    [Theory]
    [InlineData(502)]
    [InlineData(503)]
    [InlineData(504)]
    public async Task Reads_and_conditional_writes_fail_over_after_a_proxy_error(int status)
    {
        var nodes = new ScriptedNodes { Proxies = { ["n1"] = () => ScriptedNodes.ProxyError(status) }, SupportsDiscovery = false };

        Assert.Equal(1, (await Client(nodes).GetAsync<int>("cart")).Value);
        Assert.True((await Client(nodes).TryCreateAsync("cart", 1)).Created);
    }

    [Fact]
    public async Task Unconditional_write_is_not_repeated_after_a_proxy_error()
    {
        var nodes = new ScriptedNodes { Responses = { ["n1"] = () => ScriptedNodes.ProxyError(503) }, SupportsDiscovery = false };

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Client(nodes).CreateAsync("cart", 1));

        Assert.Equal((OperationOutcome.Unknown, false), (failure.Outcome, failure.WasNeverSent));
        Assert.Equal(["n1 POST"], nodes.Sent);
    }

    [Theory]
    [InlineData(400, ProblemTypes.UnknownPrecondition)]
    [InlineData(401, ProblemTypes.Unauthorized)]
    [InlineData(503, ProblemTypes.NotSupportedYet)]
    public async Task Write_outcome_stays_unknown_if_the_retry_after_a_lost_response_fails(int status, string type)
    {
        var nodes = new ScriptedNodes { Responses = { ["n1"] = ScriptedNodes.LoseResponse }, SupportsDiscovery = false };
        nodes.Responses["n2"] = () => ScriptedNodes.Problem(status, type);

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Client(nodes).TryCreateAsync("cart", 1));

        Assert.Equal(OperationOutcome.Unknown, failure.Outcome);
    }

    [Fact]
    public async Task Write_that_needs_a_not_yet_supported_feature_is_not_retried_at_another_node()
    {
        var nodes = new ScriptedNodes { SupportsDiscovery = false };
        nodes.Responses["n1"] = () =>
        {
            var refusal = ScriptedNodes.Problem(503, ProblemTypes.NotSupportedYet);
            refusal.Headers.RetryAfter = new(TimeSpan.FromSeconds(10));
            return refusal;
        };

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(
            () => Client(nodes).TryCreateAsync("lock", 1, ttl: TimeSpan.FromMinutes(1)));

        Assert.Equal(["n1 POST"], nodes.Sent);
    }

    [Fact]
    public async Task Prefix_delete_that_fails_halfway_reports_an_unknown_outcome()
    {
        var client = Client(request => request.RequestUri!.Query.Contains("after", StringComparison.Ordinal)
            ? ScriptedNodes.Rejection()
            : ScriptedNodes.CreateResponse(HttpStatusCode.OK, """{"message":"Deleted.","count":200,"next":"a/200"}"""));

        var delete = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.DeleteAllAsync("a/"));
        var count = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.DeleteAllAsync("a/", isDryRun: true));

        Assert.Equal((OperationOutcome.Unknown, OperationOutcome.NotApplied), (delete.Outcome, count.Outcome));
        Assert.StartsWith("200 keys were deleted", delete.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_outcome_of_a_batch_operation_stays_unknown_if_the_retry_is_rejected()
    {
        var requests = 0;
        var client = Client(_ => ++requests > 1
            ? ScriptedNodes.Rejection()
            : ScriptedNodes.CreateResponse(
                HttpStatusCode.OK, $$"""{"results":[{"status":504,"type":"{{ProblemTypes.QuorumNotReached}}"}]}"""));
        var batch = new KeyBatch();
        var write = batch.TryCreate("cart", 1);

        await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.BatchAsync(batch));

        Assert.Equal(OperationOutcome.Unknown, write.Failure!.Outcome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Operation_rejected_on_retry_after_a_lost_batch_response_has_an_unknown_outcome(bool failsOver)
    {
        var requests = 0;

        // Script the node's responses. The first is lost. The second rejects both operations of the batch with 503. Later responses contain
        // only one such rejection, because from then on the client resends only the write.
        HttpResponseMessage Respond() =>
            ++requests == 1 ? ScriptedNodes.LoseResponse() : BatchOf(503, ProblemTypes.NoMajority, count: requests == 2 ? 2 : 1);
        var nodes = new ScriptedNodes { Responses = { ["n1"] = Respond, ["n2"] = Respond }, SupportsDiscovery = false };
        var batch = new KeyBatch();
        var write = batch.TryCreate("cart", 1);
        var read = batch.Get<int>("other");

        var client = failsOver ? Client(nodes) : Client(_ => Respond());

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => client.BatchAsync(batch));

        Assert.Equal(OperationOutcome.Unknown, failure.Outcome);
        Assert.Equal((OperationOutcome.Unknown, OperationOutcome.NotApplied), (write.Failure!.Outcome, read.Failure!.Outcome));
    }

    [Fact]
    public async Task Failed_batch_of_only_reads_is_reported_as_not_applied()
    {
        var nodes = new ScriptedNodes
        {
            Responses =
            { ["n1"] = ScriptedNodes.LoseResponse, ["n2"] = ScriptedNodes.LoseResponse },
            SupportsDiscovery = false
        };
        var batch = new KeyBatch();
        var read = batch.Get<int>("cart");

        var lost = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => Client(nodes).BatchAsync(batch));
        await Client(_ => BatchOf(504, ProblemTypes.QuorumNotReached, count: 1)).BatchAsync(batch);

        Assert.Equal((OperationOutcome.NotApplied, OperationOutcome.NotApplied), (lost.Outcome, read.Failure!.Outcome));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TTL_renewal_has_an_unknown_outcome_if_its_first_response_was_lost(bool diesAfterRejecting)
    {
        var requests = 0;
        HttpResponseMessage Respond()
        {
            requests++;
            return requests switch
            {
                1 => ScriptedNodes.LoseResponse(),
                > 2 when diesAfterRejecting => throw new HttpRequestException(HttpRequestError.ConnectionError),
                _ => ScriptedNodes.Rejection(),
            };
        }

        var nodes = new ScriptedNodes { Responses = { ["n1"] = Respond, ["n2"] = Respond }, SupportsDiscovery = false };

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => Client(nodes).RenewAsync<int>("cart", TimeSpan.FromHours(1)));

        Assert.Equal(OperationOutcome.Unknown, failure.Outcome);
    }

    private static HttpResponseMessage BatchOf(int status, string type, int count)
    {
        var results = string.Join(',', Enumerable.Repeat($$"""{"status":{{status}},"type":"{{type}}"}""", count));
        return ScriptedNodes.CreateResponse(HttpStatusCode.OK, $$"""{"results":[{{results}}]}""");
    }

    private static DaprDynamoClient Client(Func<HttpRequestMessage, HttpResponseMessage> answer) =>
        new(new HttpClient(new StubHandler(answer)), new() { BaseAddress = new Uri("http://store") }, new ImmediateTimeProvider());

    private static DaprDynamoClient Client(ScriptedNodes nodes) =>
        new(new HttpClient(nodes), new() { Nodes = ["http://n1", "http://n2"] }, new ImmediateTimeProvider());
}
