using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests long polling with <c>?wait=</c>, which delays the response to a read until the key changes.</summary>
public abstract class LongPollContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Long_poll_returns_the_next_value()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        var waiting = ReadAsync(key, "?wait=50", created.ETag!);
        var written = (await Api.PutAsync(key, "2", created.Clock)).ShouldBeJson(200);

        Assert.Equal(written.ETag, (await waiting).ShouldHaveValues("2").ETag);
    }

    [Fact]
    public async Task Long_poll_returns_404_when_the_key_is_deleted()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        var byTag = ReadAsync(key, "?wait=50", created.ETag!);
        var byStar = ReadAsync(key, "?wait=50", "*");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await byTag).ShouldBeProblem(404);
        (await byStar).ShouldBeProblem(404);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Long_poll_returns_404_when_the_value_expires()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1", "?ttl=2")).ShouldBeJson(201);

        (await ReadAsync(key, "?wait=50", created.ETag!)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Long_poll_without_an_ETag_waits_for_the_first_value()
    {
        var key = NewKey();

        var waiting = Api.GetAsync(key, "?wait=50");
        (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        (await waiting).ShouldHaveValues("1");
        (await Api.GetAsync(key, "?wait=50&consistency=strong")).ShouldHaveValues("1");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Long_poll_that_times_out_responds_like_an_ordinary_read()
    {
        var key = NewKey();
        (await Api.GetAsync(key, "?wait=1")).ShouldBeProblem(404);
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        Assert.Equal(created.ETag, (await ReadAsync(key, "?wait=1", created.ETag!)).ShouldBe(304).ETag);
    }

    [Theory]
    [InlineData("GET", "wait=0")]
    [InlineData("GET", "wait=51")]
    [InlineData("GET", "wait=-1")]
    [InlineData("GET", "wait=1.5")]
    [InlineData("GET", "wait=soon")]
    [InlineData("GET", "wait=")]
    [InlineData("GET", "wait=1&wait=2")]
    [InlineData("GET", "wait=99999999999")]
    [InlineData("GET", "wait=1&ttl=5")]
    [InlineData("DELETE", "wait=1")]
    public async Task Invalid_wait_parameter_is_rejected(string method, string query) =>
        Assert.Contains(
            "'wait'",
            (await Api.SendAsync(new HttpMethod(method), $"{KeyApi.PathOf(NewKey())}?{query}")).ShouldBeProblem(400).Body,
            StringComparison.Ordinal);

    private Task<ApiTestResponse> ReadAsync(string key, string query, string tag) =>
        Api.SendAsync(HttpMethod.Get, KeyApi.PathOf(key) + query, null, ("If-None-Match", tag));
}
