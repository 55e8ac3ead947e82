using System.Globalization;
using System.Text.Json;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>PATCH /v1/{key}</c>, and patches in batches and transactions.</summary>
public abstract class PatchContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const string AddOne = """[{"op":"increment","path":"","value":1}]""";
    private const string TakeTwo = """[{"op":"increment","path":"","value":-2,"min":0}]""";

    private readonly string _key = NewKey();
    private readonly string _other = NewKey();
    private readonly (string, string) _id = ("Idempotency-Key", NewKey());

    [Fact]
    public async Task Patch_returns_the_key_as_a_get_does()
    {
        await CreateKeyAsync(_key, """{"a":1.0,"b":2}""");

        var patched = await PatchAsync("""{ "b": null, "ttl": [ 3 ] }""", "", ("Content-Type", "application/merge-patch+json"));

        var read = (await Api.GetAsync(_key)).ShouldHaveValues("""{"a":1.0,"ttl":[3]}""");
        Assert.Equal((read.Values[0], read.ETag, "[]"), (patched.Values[0], patched.ETag, IncrementedOf(patched.Json)));
    }

    [Fact]
    public async Task Concurrent_increments_each_get_their_own_number_and_value()
    {
        var responses = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PatchAsync(AddOne, "?create=true")));

        Assert.All(responses, response => Assert.Equal($"[{response.Values[0]}]", IncrementedOf(response.Json)));
        Assert.Equal(Enumerable.Range(1, 20), responses.Select(each => int.Parse(each.Values[0], CultureInfo.InvariantCulture)).Order());
    }

    [Fact]
    public async Task Retry_gets_the_original_result_after_the_key_has_changed()
    {
        var first = await PatchAsync(AddOne, "?create=true&initialTtl=600", _id);
        (await PatchAsync(AddOne)).ShouldHaveValues("2");

        var retry = (await PatchAsync(AddOne, "?create=true&initialTtl=600", _id)).ShouldBeJson(200);

        Assert.Equal((first.ETag, "[1]", false), (retry.ETag, IncrementedOf(retry.Json), retry.Json.TryGetProperty("value", out _)));
        (await PatchAsync(AddOne, "?create=true", _id)).ShouldBeProblem(422);
        (await Api.GetAsync(_key)).ShouldHaveValues("2");
    }

    [Theory]
    [InlineData("", 404)]
    [InlineData("?create=true", 409)]
    public async Task Retry_of_a_rejected_patch_is_rejected_although_it_would_apply_now(string query, int status)
    {
        (await PatchAsync(TakeTwo, query, _id)).ShouldBeProblem(status);
        await CreateKeyAsync(_key, "5");

        (await PatchAsync(TakeTwo, query, _id)).ShouldBeProblem(status);
        (await Api.GetAsync(_key)).ShouldHaveValues("5");
    }

    [Fact]
    public async Task Expiry_is_set_initially_then_kept_until_a_ttl_replaces_it()
    {
        var initial = await ExpiryAfterAsync("?create=true&initialTtl=600");

        Assert.Equal(initial, await ExpiryAfterAsync("?create=true&initialTtl=9000"));
        Assert.Equal(initial, await ExpiryAfterAsync(""));
        Assert.True(await ExpiryAfterAsync("?ttl=9000") > initial.AddHours(1));

        async Task<DateTimeOffset> ExpiryAfterAsync(string query) =>
            (await PatchAsync(AddOne, query)).ShouldBeJson(200).Json.GetProperty("expiresAt").GetDateTimeOffset();
    }

    [Theory]
    [InlineData("""{"op":"test","path":"","value":1}""", 409, "test-failed")]
    [InlineData("""{"op":"increment","path":"","value":1,"max":2}""", 409, "above-max")]
    [InlineData("""{"op":"increment","path":"/n","value":1}""", 409, "wrong-type")]
    [InlineData("""{"op":"increment","path":"","value":1e-38}""", 413, "too-many-digits")]
    public async Task Rejection_names_its_operation_and_reason_and_changes_nothing(string operation, int status, string reason)
    {
        await CreateKeyAsync(_key, "1");

        var problem = (await PatchAsync($"{AddOne[..^1]},{operation}]")).ShouldBeProblem(status).Json;

        Assert.Equal((reason, 1), (problem.GetProperty("reason").GetString(), problem.GetProperty("patchOperation").GetInt32()));
        (await Api.GetAsync(_key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Siblings_a_stale_ETag_and_a_passed_limit_reject_a_patch()
    {
        await CreateSiblingsAsync(_key, "1", "2");

        Assert.Equal("siblings", (await PatchAsync(AddOne)).ShouldBeProblem(409).Json.GetProperty("reason").GetString());
        (await PatchAsync(AddOne, "", ("If-Match", "\"stale\""))).ShouldBeProblem(412);
        (await PatchAsync(AddOne, "", ("X-Dynamo-Not-After", "1700000000000"))).ShouldBeProblem(503);
    }

    [Theory]
    [InlineData("{}", "?create=true")]
    [InlineData("[] []", "?create=true")]
    [InlineData(AddOne, "?create=yes")]
    [InlineData(AddOne, "?create=true&max=0")]
    [InlineData(AddOne, "?createIfMissing=true")]
    [InlineData(AddOne, "?initialTtl=60")]
    [InlineData(AddOne, "?create=true&initialTtl=keep")]
    [InlineData(AddOne, "?create=true&initial_ttl=60")]
    [InlineData(AddOne, "?create=true&overwrite=true")]
    public async Task Malformed_patch_or_option_gets_400(string patch, string query) =>
        (await PatchAsync(patch, query)).ShouldBeProblem(400);

    [Fact]
    public async Task Batch_applies_identical_patches_once_each_however_often_it_is_sent()
    {
        string[] operations = [Item(_key, AddOne), Item(_key, AddOne), $$"""{"patch":"{{_other}}"}"""];
        await SendAsync(isAtomic: false, operations);

        var results = ResultsOf(await SendAsync(isAtomic: false, operations));

        Assert.Equal(["[1]", "[2]"], results[..2].Select(IncrementedOf).Order(StringComparer.Ordinal));
        Assert.Equal(400, results[2].GetProperty("status").GetInt32());
    }

    [Fact]
    public async Task Transaction_and_its_retry_report_the_increments_of_each_patch()
    {
        await CreateKeyAsync(_key, "5");
        string[] operations = [Item(_key, TakeTwo), Item(_other, AddOne), Item(_key, "[]"), Item(_other, AddOne), Item(_key, TakeTwo)];

        ApiTestResponse[] responses = [await SendAsync(isAtomic: true, operations), await SendAsync(isAtomic: true, operations)];

        Assert.All(responses, each => Assert.Equal(["[3]", "[1]", "[]", "[2]", "[1]"], ResultsOf(each).Select(IncrementedOf)));
        (await Api.GetAsync(_key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Transfer_below_its_bound_and_its_retry_change_neither_key()
    {
        string[] operations = [Item(_other, AddOne), Item(_key, TakeTwo)];
        (await SendAsync(isAtomic: true, operations)).ShouldBeProblem(409);
        await CreateKeyAsync(_key, "5");

        var problem = (await SendAsync(isAtomic: true, operations)).ShouldBeProblem(409).Json;

        Assert.Equal((1, "below-min"), (problem.GetProperty("operation").GetInt32(), problem.GetProperty("reason").GetString()));
        (await Api.GetAsync(_other)).ShouldBeProblem(404);
        (await Api.GetAsync(_key)).ShouldHaveValues("5");
    }

    [Fact]
    public async Task Transaction_with_too_many_increments_of_one_key_gets_400() =>
        (await SendAsync(isAtomic: true, [.. Enumerable.Repeat(Item(_key, AddOne), 101)])).ShouldBeProblem(400);

    private static string IncrementedOf(JsonElement result) => result.GetProperty("incremented").GetRawText();

    private static JsonElement[] ResultsOf(ApiTestResponse response) =>
        [.. response.ShouldBeJson(200).Json.GetProperty("results").EnumerateArray()];

    private static string Item(string key, string patch) => $$"""{"patch":"{{key}}","createIfMissing":true,"jsonPatch":{{patch}}}""";

    private Task<ApiTestResponse> PatchAsync(string patch, string query = "", params (string, string)[] headers) =>
        Api.SendAsync(HttpMethod.Patch, KeyApi.PathOf(_key) + query, patch, [.. headers, ("Content-Type", "application/json-patch+json")]);

    private Task<ApiTestResponse> SendAsync(bool isAtomic, string[] operations) => Api.SendAsync(
        HttpMethod.Post, "/v1", $$"""{"atomic":{{(isAtomic ? "true" : "false")}},"operations":[{{string.Join(',', operations)}}]}""", _id);
}
