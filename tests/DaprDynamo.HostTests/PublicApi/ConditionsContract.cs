using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests conditional writes (<c>If-Match</c>, <c>If-None-Match</c>) and overwrites, which replace all values of a key.</summary>
public abstract class ConditionsContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Write_with_If_Match_replaces_just_the_values_that_were_read()
    {
        var key = NewKey();
        var first = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        var second = (await PutAsync(key, "2", ("If-Match", first.ETag!))).ShouldBeJson(200);
        var rejected = (await PutAsync(key, "3", ("If-Match", first.ETag!))).ShouldBeProblem(412);

        Assert.Equal((second.ETag, "2"), (rejected.ETag, Assert.Single(rejected.Values)));
        (await PutAsync(key, "4", ("If-Match", $"\"other\", {rejected.ETag}"))).ShouldBeJson(200);
        (await Api.GetAsync(key)).ShouldHaveValues("4");
    }

    [Fact]
    public async Task Multiple_If_Match_headers_are_treated_as_one_list()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        (await PutAsync(key, "2", ("If-Match", "\"other\""), ("If-Match", created.ETag!))).ShouldBeJson(200);
    }

    [Theory]
    [InlineData("W/TAG", "weak ETag")]
    [InlineData("\"other\"", "current values")]
    public async Task Weak_and_unknown_ETags_never_match(string tag, string reason)
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        var condition = ("If-Match", tag.Replace("TAG", created.ETag, StringComparison.Ordinal));

        Assert.Contains(
            reason,
            (await PutAsync(key, "2", condition)).ShouldBeProblem(412).Json.GetProperty("detail").GetString(),
            StringComparison.Ordinal);
        (await DeleteAsync(key, condition)).ShouldBeProblem(412);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Write_with_a_wildcard_If_Match_replaces_all_values()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");

        (await PutAsync(key, "3", ("If-Match", "*"))).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("3");
    }

    [Fact]
    public async Task If_Match_on_a_key_without_a_value_returns_412_with_no_values()
    {
        var key = NewKey();
        var unknown = (await PutAsync(key, "1", ("If-Match", "*"))).ShouldBeProblem(412);
        var clock = await CreateKeyAsync(key, "1");
        (await Api.DeleteAsync(key, $"?clock={clock}")).ShouldBeJson(200);
        var deleted = (await DeleteAsync(key, ("If-Match", "*"))).ShouldBeProblem(412);

        Assert.All([unknown, deleted], response => Assert.Empty(response.Values));
        Assert.All([unknown, deleted], response => Assert.Null(response.ETag));
        (await Api.PutAsync(key, "2", deleted.Clock)).ShouldBeJson(200);
    }

    [Fact]
    public async Task Delete_with_If_Match_deletes_only_what_was_read()
    {
        var key = NewKey();
        var first = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        var second = (await Api.PutAsync(key, "2", first.Clock)).ShouldBeJson(200);

        (await DeleteAsync(key, ("If-Match", first.ETag!))).ShouldBeProblem(412);
        (await Api.GetAsync(key)).ShouldHaveValues("2");
        (await DeleteAsync(key, ("If-Match", second.ETag!))).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Exactly_one_of_concurrent_creates_with_If_None_Match_succeeds()
    {
        var key = NewKey();

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(number => SendAsync(number % 2 == 0 ? "POST" : "PUT", key, $"{number}", ("If-None-Match", "*"))));

        Assert.All(responses, response => Assert.True(response.Status is 201 or 412, response.ToString()));
        var created = Assert.Single(responses, response => response.Status == 201);
        Assert.All(
            responses.Where(response => response != created), response => Assert.Equal(created.ETag, response.ShouldBeProblem(412).ETag));
    }

    [Fact]
    public async Task Write_with_If_None_Match_fails_if_the_current_ETag_is_listed()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        (await PutAsync(key, "2", ("If-None-Match", created.ETag!))).ShouldBeProblem(412);
        (await PutAsync(key, "3", ("If-None-Match", "\"other\""))).ShouldBeJson(200);

        // POST only creates, so it fails on an existing key even though its If-None-Match condition holds.
        (await SendAsync("POST", key, "4", ("If-None-Match", "\"other\""))).ShouldBeProblem(409);
        (await Api.GetAsync(key)).ShouldHaveValues("3");
    }

    [Fact]
    public async Task Overwrite_creates_a_key_or_replaces_all_its_siblings()
    {
        var key = NewKey();
        (await OverwriteAsync(key, "0")).ShouldBeJson(200);
        await CreateSiblingsAsync(key + "siblings", "1", "2");

        var written = (await OverwriteAsync(key + "siblings", "3")).ShouldBeJson(200);

        var read = (await Api.GetAsync(key + "siblings")).ShouldHaveValues("3");
        Assert.Equal(read.ETag, written.ETag);
        (await Api.GetAsync(key)).ShouldHaveValues("0");
    }

    [Fact]
    public async Task Repeated_write_with_an_idempotency_key_is_applied_once()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        (string, string)[] headers = [("If-Match", created.ETag!), ("Idempotency-Key", "9a0c1f")];

        var first = (await PutAsync(key, "2", headers)).ShouldBeJson(200);
        var again = (await PutAsync(key, "2", headers)).ShouldBeJson(200);

        Assert.Equal(first.ETag, (await Api.GetAsync(key)).ShouldHaveValues("2").ETag);
        Assert.Equal(first.Json.GetProperty("message").GetString(), again.Json.GetProperty("message").GetString());
        (await PutAsync(key, "3", headers)).ShouldBeProblem(422);
        (await PutAsync(key, "2", ("If-Match", created.ETag!))).ShouldBeProblem(412);
    }

    [Theory]
    [InlineData("POST")]
    [InlineData("PUT")]
    public async Task Retry_of_a_rejected_write_with_an_idempotency_key_is_rejected_again(string method)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        (string, string)[] headers = [("If-None-Match", "*"), ("Idempotency-Key", "9a0c1f")];
        (await SendAsync(method, key, "2", headers)).ShouldBeProblem(412);
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        Assert.Empty((await SendAsync(method, key, "2", headers)).ShouldBeProblem(412).Values);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Conditional_write_with_an_invalid_clock_returns_400()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        (string, string)[] headers = [("If-Match", created.ETag!)];

        (await PutAsync(key, "2,\"clock\":\"this-is-no-clock\"", headers)).ShouldBeProblem(400);
        (await Api.SendAsync(HttpMethod.Delete, KeyApi.PathOf(key) + "?clock=this-is-no-clock", null, headers)).ShouldBeProblem(400);

        (await PutAsync(key, $"2,\"clock\":\"{created.Clock}\"", headers)).ShouldBeJson(200);
    }

    [Theory]
    [InlineData("PUT", "", "If-Match", "not quoted")]
    [InlineData("PUT", "", "If-Match", "\"open")]
    [InlineData("PUT", "", "If-Match", "*, \"tag\"")]
    [InlineData("GET", "", "If-None-Match", "*, *")]
    [InlineData("DELETE", "", "If-Match", "\"a\" \"b\"")]
    [InlineData("POST", "", "If-Match", "*")]
    [InlineData("DELETE", "", "If-None-Match", "*")]
    [InlineData("PUT", "?overwrite=true", "Idempotency-Key", "two words")]
    [InlineData("PUT", "?overwrite=false", "X-Any", "1")]
    [InlineData("PUT", "?overwrite=true&overwrite=true", "X-Any", "1")]
    [InlineData("POST", "?overwrite=true", "X-Any", "1")]
    [InlineData("GET", "?consistency=weak", "X-Any", "1")]
    [InlineData("GET", "?consistency=", "X-Any", "1")]
    [InlineData("PUT", "?consistency=strong&overwrite=true", "X-Any", "1")]
    public async Task Malformed_and_impossible_conditions_return_400(string method, string query, string header, string value)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        var body = method is "GET" or "DELETE" ? null : """{"value":2}""";
        (await Api.SendAsync(new HttpMethod(method), KeyApi.PathOf(key) + query, body, (header, value))).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    private Task<ApiTestResponse> PutAsync(string key, string valueJson, params (string Name, string Value)[] headers) =>
        SendAsync("PUT", key, valueJson, headers);

    private Task<ApiTestResponse> SendAsync(string method, string key, string valueJson, params (string Name, string Value)[] headers) =>
        Api.SendAsync(new HttpMethod(method), KeyApi.PathOf(key), $$"""{"value":{{valueJson}}}""", headers);

    private Task<ApiTestResponse> OverwriteAsync(string key, string valueJson) =>
        Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key) + "?overwrite=true", $$"""{"value":{{valueJson}}}""");

    private Task<ApiTestResponse> DeleteAsync(string key, params (string Name, string Value)[] headers) =>
        Api.SendAsync(HttpMethod.Delete, KeyApi.PathOf(key), null, headers);
}
