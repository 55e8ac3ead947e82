using System.Text.Json;
using System.Text.Json.Nodes;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Tests <c>POST /v1</c>, which executes a batch of operations. Each result matches that of the equivalent single request.
/// </summary>
public abstract class BatchContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    /// <summary>Whether a proxy may close the connection during an upload that the node has rejected, as daprd does.</summary>
    protected virtual bool MayResetRejectedUpload => false;

    private const string ProblemPrefix = "urn:daprdynamo:problem:";

    [Fact]
    public async Task Batch_returns_results_in_the_order_of_its_operations()
    {
        var existing = NewKey("here");
        var absent = NewKey("absent");
        var fresh = NewKey("fresh/with a ä");
        var created = (await Api.PostAsync(existing, "{\"a\":[1, 2.0]}", "?quorum=3")).ShouldBeJson(201);

        var results = await BatchAsync(
            $$"""{"get":"{{existing}}","quorum":3}""",
            $$"""{"get":"{{absent}}"}""",
            $$"""{"create":"{{fresh}}","value":"new"}""",
            $$"""{"create":"{{existing}}","value":"second"}""",
            $$"""{"delete":"{{absent}}"}""");

        Assert.Equal([200, 404, 201, 409, 404], results.Select(StatusOf));
        Assert.Equal("{\"a\":[1,2.0]}", ValueOf(results[0]));
        Assert.Equal(
            (created.Clock, created.ETag), (results[0].GetProperty("clock").GetString(), results[0].GetProperty("etag").GetString()));
        Assert.Equal(
            (ProblemPrefix + "not-found", "The key has no value."), (TypeOf(results[1]), results[1].GetProperty("detail").GetString()));
        Assert.Equal(
            (ProblemPrefix + "already-exists", "{\"a\":[1,2.0]}", created.ETag),
            (TypeOf(results[3]), ValueOf(results[3]), results[3].GetProperty("etag").GetString()));
        (await Api.GetAsync(fresh)).ShouldHaveValues("\"new\"");
    }

    [Fact]
    public async Task Batch_put_and_delete_accept_the_causal_context_of_an_earlier_response()
    {
        var put = NewKey();
        var deleted = NewKey();
        var toPut = await CreateKeyAsync(put, "1");
        var toDelete = await CreateKeyAsync(deleted, "1");

        var results = await BatchAsync(
            $$"""{"put":"{{put}}","value":2,"clock":"{{toPut}}"}""", $$"""{"clock":"{{toDelete}}","delete":"{{deleted}}"}""");

        Assert.Equal([200, 200], results.Select(StatusOf));
        (await Api.PutAsync(put, "3", results[0].GetProperty("clock").GetString()!)).ShouldBeJson(200);
        (await Api.GetAsync(put)).ShouldHaveValues("3");
        (await Api.GetAsync(deleted)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Conditions_are_evaluated_for_each_operation_independently()
    {
        var key = NewKey();
        var other = NewKey();
        var tag = JsonSerializer.Serialize((await Api.PostAsync(key, "1")).ShouldBeJson(201).ETag);
        await CreateKeyAsync(other, "1");

        var results = await BatchAsync(
            $$"""{"put":"{{key}}","value":2,"ifMatch":{{tag}}}""",
            $$"""{"put":"{{other}}","value":2,"ifMatch":{{tag}}}""",
            $$"""{"create":"{{other}}","value":2,"ifNoneMatch":"*"}""",
            $$"""{"get":"{{other}}","ifNoneMatch":"*","consistency":"strong"}""",
            $$"""{"put":"{{NewKey()}}","value":2,"overwrite":true}""");

        Assert.Equal([200, 412, 412, 304, 200], results.Select(StatusOf));
        Assert.Equal((ProblemPrefix + "condition-failed", "1"), (TypeOf(results[1]), ValueOf(results[1])));
        (await Api.GetAsync(key, "?consistency=strong")).ShouldHaveValues("2");
        (await Api.GetAsync(other, "?consistency=strong")).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Batch_create_accepts_a_TTL_in_whole_seconds()
    {
        var key = NewKey();

        var results = await BatchAsync(
            $$"""{"create":"{{key}}","value":1,"ttl":600}""", $$"""{"create":"{{NewKey()}}","value":1,"ttl":0.5}""");

        Assert.Equal([201, 400], results.Select(StatusOf));
        Assert.InRange(results[0].GetProperty("expiresIn").GetInt32(), 1, 600);
        Assert.InRange((await BatchAsync($$"""{"get":"{{key}}"}"""))[0].GetProperty("expiresIn").GetInt32(), 1, 600);
    }

    [Fact]
    public async Task Batch_read_extends_the_expiry_by_a_TTL_stored_in_the_value()
    {
        var sliding = NewKey();
        var other = NewKey();
        await Api.PostAsync(sliding, """{"seconds":3600}""", "?ttl=100");
        await Api.PostAsync(other, "1", "?ttl=100");

        var results = await BatchAsync(
            $$"""{"get":"{{other}}","ttl":"/seconds"}""", $$"""{"get":"{{sliding}}","ttl":"/seconds"}""",
            $$"""{"get":"{{sliding}}","ttl":"/a~2"}""", $$"""{"get":"{{sliding}}","ttl":3600}""");

        Assert.Equal([200, 200, 400, 200], results.Select(StatusOf));
        Assert.InRange(results[0].GetProperty("expiresIn").GetInt32(), 1, 100);
        Assert.InRange(results[1].GetProperty("expiresIn").GetInt32(), 3_000, 3_660);
    }

    [Fact]
    public async Task Repeated_batch_with_an_idempotency_key_takes_effect_once()
    {
        var key = NewKey();
        var body = $$"""{"operations":[{"create":"{{key}}","value":1,"ifNoneMatch":"*"}]}""";
        var name = ("Idempotency-Key", NewKey());

        Assert.Equal(201, StatusOf(Assert.Single(ResultsOf(await Api.SendAsync(HttpMethod.Post, "/v1", body, name)))));
        Assert.Equal(201, StatusOf(Assert.Single(ResultsOf(await Api.SendAsync(HttpMethod.Post, "/v1", body, name)))));
        var withOtherKey = await Api.SendAsync(HttpMethod.Post, "/v1", body, ("Idempotency-Key", NewKey()));
        Assert.Equal(412, StatusOf(Assert.Single(ResultsOf(withOtherKey))));
    }

    [Fact]
    public async Task Batch_retry_that_omits_one_of_two_identical_creates_gets_504_outcome_unknown()
    {
        var create = $$"""{"create":"{{NewKey()}}","value":1,"ifNoneMatch":"*"}""";
        var header = ("Idempotency-Key", NewKey());

        var first = await StatusesAsync(create, create);

        Assert.Equal([201, 412], first.Order());
        Assert.Equal(first, await StatusesAsync(create, create));
        Assert.Equal(504, Assert.Single(await StatusesAsync(create)));
        Assert.Equal(412, Assert.Single(await StatusesAsync(create[..^1] + ""","idempotencyKey":"own"}""")));

        async Task<int[]> StatusesAsync(params string[] operations) =>
            [.. ResultsOf(await Api.SendAsync(HttpMethod.Post, "/v1", BodyOf(operations), header)).Select(StatusOf)];
    }

    [Theory]
    [InlineData("""{"get":"a","idempotencyKey":"k"}""", "bad-request", "'idempotencyKey' is not valid")]
    [InlineData("""{"delete":"a","idempotencyKey":"k"}""", "bad-request", "only on conditional writes")]
    [InlineData("""{"delete":"a","ifMatch":"*","idempotencyKey":5}""", "bad-request", "'idempotencyKey' must be")]
    [InlineData("""{"get":5}""", "bad-key", "A key must be a string.")]
    [InlineData("""{"get":""}""", "bad-key", "1 to 1024 bytes")]
    [InlineData("""{"get":"a","quorum":0}""", "bad-quorum", "'quorum'")]
    [InlineData("""{"get":"a","quorum":"2"}""", "bad-quorum", "'quorum'")]
    [InlineData("""{"get":"a","consistency":"weak"}""", "bad-request", "'consistency'")]
    [InlineData("""{"get":"a","traceId":"00000000000000000000000000000000"}""", "bad-request", "'traceId' must be")]
    [InlineData("""{"get":"a","traceId":"0AF7651916CD43DD8448EB211C80319C"}""", "bad-request", "'traceId' must be")]
    [InlineData("""{"get":"a","returnValue":true}""", "bad-request", "'returnValue' is not valid")]
    [InlineData("""{"get":"a","overwrite":true}""", "bad-request", "'overwrite'")]
    [InlineData("""{"get":"a","value":1}""", "bad-request", "'value' is not valid as a JSON property of a batch's 'get'")]
    [InlineData("""{"get":"a","delete":"a"}""", "bad-request", "only one of")]
    [InlineData("""{"get":"a","get":"b"}""", "bad-request", "Duplicate property 'get'")]
    [InlineData("""{"value":1}""", "bad-request", "must have a 'get'")]
    [InlineData("""{}""", "bad-request", "must have a 'get'")]
    [InlineData("5", "bad-request", "must be a JSON object")]
    [InlineData("""{"put":"a","value":1}""", "missing-clock", "'clock'")]
    [InlineData("""{"put":"a","value":1,"clock":"x"}""", "bad-clock", "Invalid clock")]
    [InlineData("""{"put":"a","value":1,"clock":[1]}""", "bad-request", "'clock' must be a string")]
    [InlineData("""{"create":"a"}""", "missing-value", "'value'")]
    [InlineData("""{"create":"a","value":1,"ifMatch":"*"}""", "unknown-precondition", "'ifMatch' is not valid")]
    [InlineData("""{"delete":"a","ifNoneMatch":"*"}""", "unknown-precondition", "No key can meet")]
    [InlineData("""{"delete":"a","ifMatch":null}""", "bad-request", "'ifMatch' must be a string")]
    [InlineData("""{"put":"a","value":1,"ifMatch":"untagged"}""", "unknown-precondition", "ETags")]
    [InlineData("""{"put":"a","value":1,"ifmatch":"*"}""", "unknown-precondition", "'ifMatch'")]
    public async Task Malformed_operation_does_not_fail_the_rest_of_the_batch(string operation, string type, string detail)
    {
        var key = NewKey();

        var results = await BatchAsync(operation, $$"""{"create":"{{key}}","value":1}""");

        Assert.Equal([400, 201], results.Select(StatusOf));
        Assert.Equal(ProblemPrefix + type, TypeOf(results[0]));
        Assert.Contains(detail, results[0].GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "JSON")]
    [InlineData("[]", "must be a JSON object")]
    [InlineData("{}", "Missing property 'operations'")]
    [InlineData("""{"operations":{}}""", "must be an array")]
    [InlineData("""{"operations":[]}""", "is empty")]
    [InlineData("""{"operations":[{"get":"a"}],"operations":[{"get":"a"}]}""", "Duplicate property 'operations'")]
    [InlineData("""{"operations":[{"get":"a"}],"atomic":1}""", "'atomic' must be true or false")]
    [InlineData("""{"operations":[{"get":"a"}],"Atomic":true}""", "'atomic'")]
    [InlineData("""{"operations":[{"get":"a"}""", "Invalid JSON")]
    [InlineData("""{"operations":[{"get":"a"}]} x""", "Invalid JSON")]
    [InlineData("""{"operations":[{"get":"\ud800"}]}""", "unpaired surrogate")]
    public async Task Malformed_batch_is_rejected_with_the_reason(string body, string detail)
    {
        var rejected = (await Api.SendAsync(HttpMethod.Post, "/v1", body)).ShouldBeProblem(400);

        Assert.Equal(ProblemPrefix + "bad-json", rejected.Json.GetProperty("type").GetString());
        Assert.Contains(detail, rejected.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_has_at_most_1000_operations()
    {
        var get = $$"""{"get":"{{NewKey()}}"}""";

        Assert.Equal(1000, (await BatchAsync([.. Enumerable.Repeat(get, 1000)])).Count);

        var rejected = (await Api.SendAsync(HttpMethod.Post, "/v1", BodyOf([.. Enumerable.Repeat(get, 1001)]))).ShouldBeProblem(400);
        Assert.Contains("at most 1000 operations", rejected.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_request_and_response_are_limited_to_4_MiB()
    {
        // Four 1 MB values fit in a request or a response. A fifth is left out of the response and must be read again.
        var value = $"\"{new string('v', 1_000_000)}\"";
        var keys = Enumerable.Range(0, 5).Select(_ => NewKey()).ToList();
        Assert.Equal(
            [201, 201, 201, 201],
            (await BatchAsync([.. keys.Take(4).Select(key => $$"""{"create":"{{key}}","value":{{value}}}""")])).Select(StatusOf));
        await CreateKeyAsync(keys[4], value);

        var results = await BatchAsync([.. keys.Select(key => $$"""{"get":"{{key}}"}""")]);

        Assert.Equal([200, 200, 200, 200, 413], results.Select(StatusOf));
        Assert.Equal(ProblemPrefix + "answer-full", TypeOf(results[4]));
        Assert.Equal(value, ValueOf(Assert.Single(await BatchAsync($$"""{"get":"{{keys[4]}}"}"""))));

        // An oversized value fails only its own operation. An oversized body fails the whole batch.
        var oversized = $$"""{"create":"{{NewKey()}}","value":"{{new string('v', 1024 * 1024)}}"}""";
        Assert.Equal([413, 404], (await BatchAsync(oversized, $$"""{"get":"{{NewKey()}}"}""")).Select(StatusOf));
        var tooLarge = BodyOf([.. keys.Select(_ => $$"""{"create":"{{NewKey()}}","value":{{value}}}""")]);
        try
        {
            var rejected = (await Api.SendAsync(HttpMethod.Post, "/v1", tooLarge, ("Expect", "100-continue"))).ShouldBeProblem(413);
            Assert.Contains("batch is too large", rejected.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
        catch (HttpRequestException reset) when (MayResetRejectedUpload && reset.InnerException is IOException)
        {
            Assert.Equal(404, (await Api.GetAsync(JsonNode.Parse(tooLarge)!["operations"]![0]!["create"]!.ToString())).Status);
        }
    }

    private static string BodyOf(params string[] operations) => $$"""{"operations":[{{string.Join(',', operations)}}]}""";

    private static int StatusOf(JsonElement result) => result.GetProperty("status").GetInt32();

    private static string? TypeOf(JsonElement result) => result.GetProperty("type").GetString();

    private static string ValueOf(JsonElement result) => Assert.Single(result.GetProperty("value").EnumerateArray()).GetRawText();

    private static IReadOnlyList<JsonElement> ResultsOf(ApiTestResponse response) =>
        [.. response.ShouldBeJson(200).Json.GetProperty("results").EnumerateArray()];

    private async Task<IReadOnlyList<JsonElement>> BatchAsync(params string[] operations) =>
        ResultsOf(await Api.SendAsync(HttpMethod.Post, "/v1", BodyOf(operations)));
}
