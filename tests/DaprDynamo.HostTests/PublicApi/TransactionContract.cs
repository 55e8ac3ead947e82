using System.Text.Json;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>POST /v1</c> with <c>"atomic": true</c>.</summary>
public abstract class TransactionContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const string ProblemPrefix = "urn:daprdynamo:problem:";

    private readonly string _a = NewKey("a");
    private readonly string _b = NewKey("b");
    private readonly string _c = NewKey("c");

    [Fact]
    public async Task Transaction_applies_every_kind_of_operation()
    {
        var overwritten = NewKey();
        var fresh = NewKey();
        var replacedTag = await CreateAndGetTagAsync(_a, "1");
        var checkedTag = await CreateAndGetTagAsync(_b, "2");
        await CreateKeyAsync(_c, "3");
        await CreateSiblingsAsync(overwritten, "4", "5");

        var results = ResultsOf(await SendAsync(
            $$"""{"put":"{{_a}}","value":10,"ifMatch":{{replacedTag}}}""",
            $$"""{"check":"{{_b}}","ifMatch":{{checkedTag}}}""",
            $$"""{"delete":"{{_c}}"}""",
            $$"""{"put":"{{overwritten}}","value":40,"overwrite":true}""",
            $$"""{"create":"{{fresh}}","value":50,"ttl":3600}""",
            $$"""{"delete":"{{NewKey()}}"}""",
            $$"""{"check":"{{NewKey()}}","ifNoneMatch":"*"}"""));

        Assert.Equal([200, 200, 200, 200, 201, 200, 200], results.Select(StatusOf));
        Assert.Equal((await Api.GetAsync(_a)).ShouldHaveValues("10").ETag, results[0].GetProperty("etag").GetString());
        Assert.Equal(checkedTag, JsonSerializer.Serialize((await Api.GetAsync(_b)).ShouldHaveValues("2").ETag));
        (await Api.GetAsync(_c)).ShouldBeProblem(404);
        (await Api.GetAsync(overwritten)).ShouldHaveValues("40");
        var expiring = (await Api.GetAsync(fresh)).ShouldHaveValues("50");
        Assert.Equal(expiring.Json.GetProperty("expiresAt").GetString(), results[4].GetProperty("expiresAt").GetString());
    }

    [Theory]
    [InlineData("""{"create":"KEY","value":9}""", 409, "already-exists")]
    [InlineData("""{"put":"KEY","value":9,"ifNoneMatch":"*"}""", 412, "already-exists")]
    [InlineData("""{"put":"KEY","value":9,"ifMatch":"\"other\""}""", 412, "condition-failed")]
    [InlineData("""{"delete":"KEY","ifMatch":"\"other\""}""", 412, "condition-failed")]
    [InlineData("""{"check":"KEY","ifMatch":"\"other\""}""", 412, "condition-failed")]
    [InlineData("""{"check":"KEY","ifNoneMatch":"*"}""", 412, "already-exists")]
    public async Task Unmet_condition_changes_nothing_and_names_its_operation(string operation, int status, string type)
    {
        await CreateKeyAsync(_b, "2");

        var rejected = await SendAsync(
            $$"""{"create":"{{_a}}","value":1}""", operation.Replace("KEY", _b, StringComparison.Ordinal), Put(_c, "3"));

        AssertRejects(rejected, status, index: 1, type);
        Assert.Equal(_b, rejected.Json.GetProperty("key").GetString());
        Assert.Equal([null, "2", null], await ReadAsync(_a, _b, _c));
    }

    [Theory]
    [InlineData("""{"get":"KEY"}""", 400)]
    [InlineData("""{"check":"KEY"}""", 400)]
    [InlineData("""{"check":"KEY","ifMatch":"*","value":1}""", 400)]
    [InlineData("""{"check":"KEY","ifMatch":"*","ifNoneMatch":"*"}""", 400)]
    [InlineData("""{"put":"KEY"}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"clock":"AAAA"}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"overwrite":false}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"quorum":3}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"idempotencyKey":"k"}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"ttl":-1}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"traceId":"0af7651916cd43dd8448eb211c80319c"}""", 400)]
    [InlineData("""{"patch":"KEY","mergePatch":{},"createIfMissing":true,"returnValue":true}""", 400)]
    [InlineData("""{"delete":"KEY","clock":"AAAA"}""", 400)]
    [InlineData("""{"put":"KEY","value":1,"ttl":"keep"}""", 412)]
    [InlineData("5", 400)]
    public async Task Invalid_operation_rejects_the_whole_transaction(string operation, int status)
    {
        var rejected = await SendAsync(Put(_a, "1"), operation.Replace("KEY", _b, StringComparison.Ordinal));

        AssertRejects(rejected, status, index: 1);
        Assert.Equal([null, null], await ReadAsync(_a, _b));
    }

    [Fact]
    public async Task Operations_on_one_key_apply_in_order()
    {
        var results = ResultsOf(await SendAsync(
            Put(_a, "1"), $$"""{"delete":"{{_a}}"}""", $$"""{"create":"{{_a}}","value":2}""", Put(_b, "3"), $$"""{"delete":"{{_b}}"}"""));
        var rejected = await SendAsync(Put(_c, "1"), $$"""{"create":"{{_c}}","value":2}""");

        Assert.Equal([false, false, true, false, false], results.Select(static result => result.TryGetProperty("etag", out _)));
        AssertRejects(rejected, 409, index: 1);
        Assert.Equal(["2", null, null], await ReadAsync(_a, _b, _c));
    }

    [Fact]
    public async Task Gets_have_the_results_of_single_reads()
    {
        var tag = await CreateAndGetTagAsync(_a, "1");

        var results = ResultsOf(await SendAsync(Get(_a), Get(_b), $$"""{"get":"{{_a}}","ifNoneMatch":{{tag}}}"""));

        Assert.Equal([200, 404, 304], results.Select(StatusOf));
        Assert.Equal(tag, JsonSerializer.Serialize(results[0].GetProperty("etag").GetString()));
        AssertRejects(await SendAsync(Get(_a), $$"""{"get":"{{_b}}","ifMatch":"*"}"""), 412, index: 1);
        AssertRejects(await SendAsync(Get(_a), $$"""{"get":"{{_b}}","ttl":5}"""), 400, index: 1);
    }

    [Fact]
    public async Task Retry_with_the_idempotency_key_gets_the_first_outcome()
    {
        string[] creates = [$$"""{"create":"{{_a}}","value":1}""", $$"""{"create":"{{_b}}","value":2}"""];
        var first = ResultsOf(await SendAsync(creates, "first"));
        AssertRejects(await SendAsync(creates, "second"), 409, index: 1);
        ResultsOf(await SendAsync($$"""{"delete":"{{_a}}"}""", $$"""{"delete":"{{_b}}"}"""));

        var retried = ResultsOf(await SendAsync(creates, "first"));

        Assert.Equal(first.Select(TagOf), retried.Select(TagOf));
        AssertRejects(await SendAsync(creates, "second"), 409, index: 1);
        (await SendAsync([creates[0], Put(_c, "3")], "first")).ShouldBeProblem(422);
        Assert.Equal([null, null, null], await ReadAsync(_a, _b, _c));

        static string? TagOf(JsonElement result) => result.GetProperty("etag").GetString();
    }

    [Fact]
    public async Task Transaction_has_at_most_10000_operations_wherever_atomic_stands()
    {
        Assert.Equal(10_000, ResultsOf(await SendAsync([.. Enumerable.Repeat(Put(_a, "1"), 10_000)])).Count);

        var operations = string.Join(',', Enumerable.Repeat(Put(_b, "1"), 10_001));
        (await Api.SendAsync(HttpMethod.Post, "/v1", $$"""{"operations":[{{operations}}],"atomic":true}""")).ShouldBeProblem(413);
        Assert.Equal(["1", null], await ReadAsync(_a, _b));
    }

    [Fact]
    public async Task Gets_whose_values_exceed_4_MiB_are_rejected()
    {
        var keys = Enumerable.Range(0, 5).Select(_ => NewKey()).ToList();
        var value = $"\"{new string('v', 1_000_000)}\"";
        ResultsOf(await SendAsync([.. keys.Take(4).Select(key => Put(key, value))]));
        await CreateKeyAsync(keys[4], value);

        Assert.Equal([value, value, value, value], await ReadAsync([.. keys.Take(4)]));
        (await SendAsync([.. keys.Select(Get)])).ShouldBeProblem(413);
        (await SendAsync([.. Enumerable.Repeat(Get(keys[0]), 5)])).ShouldBeProblem(413);
    }

    [Fact]
    public async Task Request_that_only_resembles_a_transaction_changes_nothing()
    {
        var operations = $$"""
            "operations":[{{Put(_a, "1")}}]
            """;

        (await Api.SendAsync(HttpMethod.Post, "/v1?atomic=true&overwrite=true", $"{{{operations}}}")).ShouldBeProblem(400);
        (await Api.SendAsync(HttpMethod.Post, "/v1?overwrite=true", $$"""{"atomic":"true",{{operations}}}""")).ShouldBeProblem(400);
        (await Api.SendAsync(HttpMethod.Post, "/v1?overwrite=true", $$"""{"atomic":true,{{operations}},"atomic":false}"""))
            .ShouldBeProblem(400);
        var check = await Api.SendAsync(HttpMethod.Post, "/v1", $$"""{"operations":[{"check":"{{_a}}","ifNoneMatch":"*"}]}""");
        Assert.Equal([400], ResultsOf(check).Select(StatusOf));
        Assert.Equal([null], await ReadAsync(_a));
    }

    [Fact]
    public async Task Query_that_asks_to_keep_siblings_rejects_an_unconditional_put()
    {
        var body = $$"""{"atomic":true,"operations":[{{Put(_a, "1")}}]}""";

        (await Api.SendAsync(HttpMethod.Post, "/v1?overwrite=false", body)).ShouldBeProblem(400);

        Assert.Equal([null], await ReadAsync(_a));
    }

    private static string Put(string key, string value) => $$"""{"put":"{{key}}","value":{{value}}}""";

    private static string Get(string key) => $$"""{"get":"{{key}}"}""";

    private static int StatusOf(JsonElement result) => result.GetProperty("status").GetInt32();

    private static string BodyOf(string[] operations) => $$"""{"atomic":true,"operations":[{{string.Join(',', operations)}}]}""";

    private static IReadOnlyList<JsonElement> ResultsOf(ApiTestResponse response) =>
        [.. response.ShouldBeJson(200).Json.GetProperty("results").EnumerateArray()];

    private static void AssertRejects(ApiTestResponse response, int status, int index, string? type = null)
    {
        var problem = response.ShouldBeProblem(status).Json;
        Assert.Equal(index, problem.GetProperty("operation").GetInt32());
        Assert.StartsWith(ProblemPrefix + type, problem.GetProperty("type").GetString(), StringComparison.Ordinal);
    }

    private Task<ApiTestResponse> SendAsync(params string[] operations) => Api.SendAsync(HttpMethod.Post, "/v1", BodyOf(operations));

    private Task<ApiTestResponse> SendAsync(string[] operations, string idempotencyKey) =>
        Api.SendAsync(HttpMethod.Post, "/v1", BodyOf(operations), ("Idempotency-Key", idempotencyKey));

    /// <returns>The ETag as a JSON string.</returns>
    private async Task<string> CreateAndGetTagAsync(string key, string value) =>
        JsonSerializer.Serialize((await Api.PostAsync(key, value, "?quorum=3")).ShouldBeJson(201).ETag);

    /// <returns>The JSON of each key's value; null for a missing key.</returns>
    private async Task<IEnumerable<string?>> ReadAsync(params string[] keys) => ResultsOf(await SendAsync([.. keys.Select(Get)]))
        .Select(static result => StatusOf(result) == 404 ? null : result.GetProperty("value")[0].GetRawText());
}
