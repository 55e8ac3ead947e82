using System.Globalization;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests values that expire after a time to live (TTL), and how reads and writes change their expiry.</summary>
public abstract class TimeToLiveContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Value_with_a_TTL_expires_and_the_key_can_be_created_again()
    {
        var key = NewKey();
        (await Api.PostAsync(key, "1", "?ttl=1")).ShouldBeJson(201);

        await Poll.ForValueAsync(async () => (await Api.GetAsync(key)).Status, status => status == 404, "The value did not expire.");

        (await Api.GetAsync(key)).ShouldBeProblem(404);
        Assert.False((await Api.PostAsync(key, "2")).ShouldBeJson(201).Json.TryGetProperty("expiresAt", out _));
    }

    [Theory]
    [InlineData("?ttl=3600")]
    [InlineData("?ttl=3600&consistency=strong")]
    [InlineData("?ttl=/seconds")]
    public async Task Renewal_with_if_match_extends_the_expiry_only_if_the_etag_matches(string query)
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, """{"seconds":3600}""", "?ttl=100")).ShouldBeJson(201);
        var path = KeyApi.PathOf(key) + query;

        var rejected = (await Api.SendAsync(HttpMethod.Get, path, null, [("If-Match", "\"stale\"")])).ShouldBeProblem(412);
        Assert.Equal(ExpiryOf(created), ExpiryOf(rejected));
        Assert.Equal(ExpiryOf(created), ExpiryOf(await Api.GetAsync(key)));

        var renewed = (await Api.SendAsync(HttpMethod.Get, path, null, [("If-Match", created.ETag!)])).ShouldBeJson(200);
        Assert.Equal(created.ETag, renewed.ETag);
        Assert.InRange(int.Parse(renewed.Headers["X-Dynamo-Expires-In"], CultureInfo.InvariantCulture), 3_000, 3_661);
    }

    [Fact]
    public async Task Write_and_read_return_the_expiry_of_a_value()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1", "?ttl=3600")).ShouldBeJson(201);
        var read = (await Api.GetAsync(key)).ShouldHaveValues("1");

        Assert.Equal(ExpiryOf(created), ExpiryOf(read));
        Assert.Equal(DateTimeKind.Utc, read.Json.GetProperty("expiresAt").GetDateTime().Kind);
        Assert.InRange(int.Parse(created.Headers["X-Dynamo-Expires-In"], CultureInfo.InvariantCulture), 3_500, 3600);
        Assert.InRange(int.Parse(read.Headers["X-Dynamo-Expires-In"], CultureInfo.InvariantCulture), 1, 3600);
    }

    [Fact]
    public async Task Write_clears_the_expiry_unless_the_ttl_parameter_is_set_to_keep()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1", "?ttl=3600")).ShouldBeJson(201);

        var kept = (await Api.PutAsync(key, "2", created.Clock, "?ttl=keep")).ShouldBeJson(200);
        Assert.Equal(ExpiryOf(created), ExpiryOf(kept));
        var path = KeyApi.PathOf(key) + "?ttl=keep";
        var conditional = (await Api.SendAsync(HttpMethod.Put, path, """{"value":3}""", ("If-Match", kept.ETag!))).ShouldBeJson(200);
        Assert.Equal(ExpiryOf(created), ExpiryOf(conditional));

        (await Api.PutAsync(key, "4", conditional.Clock)).ShouldBeJson(200);
        Assert.False((await Api.GetAsync(key)).ShouldHaveValues("4").Json.TryGetProperty("expiresAt", out _));
    }

    [Fact]
    public async Task Read_with_a_TTL_extends_the_expiry_but_never_shortens_it()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1", "?ttl=100")).ShouldBeJson(201);

        var renewed = (await Api.GetAsync(key, "?ttl=3600")).ShouldHaveValues("1");

        Assert.True(ExpiryOf(renewed) > ExpiryOf(created).AddSeconds(3_000), renewed.ToString());
        Assert.Equal(created.ETag, renewed.ETag);
        Assert.Equal(ExpiryOf(renewed), ExpiryOf((await Api.GetAsync(key, "?ttl=1")).ShouldHaveValues("1")));
        (await Api.GetAsync(NewKey(), "?ttl=100")).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Read_with_a_JSON_pointer_renews_by_the_TTL_stored_in_the_value()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, """{"user":"ann","for":{"seconds":3600}}""", "?ttl=100")).ShouldBeJson(201);

        // If the pointer does not refer to a number, the expiry is unchanged.
        Assert.Equal(ExpiryOf(created), ExpiryOf((await Api.GetAsync(key, "?ttl=/user")).ShouldBeJson(200)));
        var renewed = (await Api.GetAsync(key, "?ttl=/for/seconds")).ShouldBeJson(200);

        Assert.InRange(int.Parse(renewed.Headers["X-Dynamo-Expires-In"], CultureInfo.InvariantCulture), 3_000, 3_660);
        Assert.Equal(created.ETag, renewed.ETag);
        (await Api.GetAsync(NewKey(), "?ttl=/for/seconds")).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Repeated_write_with_a_longer_TTL_extends_the_expiry()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "0");
        var first = (await Api.PutAsync(key, "1", clock, "?ttl=100")).ShouldBeJson(200);

        var second = (await Api.PutAsync(key, "1", clock, "?ttl=3600")).ShouldBeJson(200);

        Assert.True(ExpiryOf(second) > ExpiryOf(first).AddSeconds(3_000), second.ToString());
        Assert.Equal(ExpiryOf(second), ExpiryOf((await Api.GetAsync(key)).ShouldHaveValues("1")));
    }

    [Theory]
    [InlineData("POST", "?ttl=0")]
    [InlineData("POST", "?ttl=-1")]
    [InlineData("POST", "?ttl=1.5")]
    [InlineData("POST", "?ttl=")]
    [InlineData("POST", "?ttl=315360001")]
    [InlineData("POST", "?ttl=99999999999999999999")]
    [InlineData("POST", "?ttl=keep")]
    [InlineData("PUT", "?ttl=forever")]
    [InlineData("PUT", "?ttl=1&ttl=2")]
    [InlineData("PUT", "?ttl=/seconds")]
    [InlineData("GET", "?ttl=keep")]
    [InlineData("GET", "?ttl=/a~2")]
    [InlineData("DELETE", "?ttl=10")]
    public async Task Malformed_time_to_live_returns_400(string method, string query)
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");

        var rejected = await Api.SendAsync(
            new HttpMethod(method), KeyApi.PathOf(key) + query,
            method is "GET" or "DELETE" ? null : $$"""{"value":2,"clock":"{{clock}}"}""");

        Assert.Contains("'ttl'", rejected.ShouldBeProblem(400).Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Create_is_rejected_with_a_reason_when_it_asks_to_keep_the_existing_TTL()
    {
        var key = NewKey();

        var rejected = await Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key) + "?ttl=keep", """{"value":1}""", ("If-None-Match", "*"));

        var detail = rejected.ShouldBeProblem(400).Json.GetProperty("detail").GetString();
        Assert.Contains("a new key has no expiry to keep", detail, StringComparison.Ordinal);
        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Retry_of_an_overwrite_that_got_404_gets_404_even_after_the_key_is_created()
    {
        var key = NewKey();
        (await OverwriteAsync()).ShouldBeProblem(404);
        await CreateKeyAsync(key, "1");

        (await OverwriteAsync()).ShouldBeProblem(404);

        Task<ApiTestResponse> OverwriteAsync() =>
            Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key) + "?overwrite=true&ttl=keep", """{"value":2}""", ("Idempotency-Key", "once"));
    }

    private static DateTime ExpiryOf(ApiTestResponse response) => response.Json.GetProperty("expiresAt").GetDateTime();
}
