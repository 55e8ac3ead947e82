using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests ETags, which identify the current values of a key, and the conditional reads that use them.</summary>
public abstract class ETagContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task ETag_is_stable_between_writes_and_changes_with_each_write()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        Assert.Matches("^\"[A-Za-z0-9_-]+\"$", created.ETag);
        Assert.Equal(created.ETag, (await Api.GetAsync(key, "?quorum=3")).ETag);
        Assert.Equal(created.ETag, (await Api.SendAsync(HttpMethod.Head, KeyApi.PathOf(key))).ETag);
        Assert.Equal(created.ETag, (await Api.PostAsync(key, "2")).ShouldBeProblem(409).ETag);

        var written = (await Api.PutAsync(key, "1", created.Clock)).ShouldBeJson(200);
        Assert.NotEqual(created.ETag, written.ETag);
        Assert.Equal(written.ETag, (await Api.GetAsync(key)).ETag);
    }

    [Fact]
    public async Task Key_without_a_value_has_no_ETag()
    {
        var key = NewKey();
        Assert.Null((await Api.GetAsync(key)).ShouldBeProblem(404).ETag);
        await CreateKeyAsync(key, "1");

        Assert.Null((await Api.DeleteAsync(key)).ShouldBeJson(200).ETag);
        Assert.Null((await Api.GetAsync(key)).ShouldBeProblem(404).ETag);
    }

    [Fact]
    public async Task Write_that_creates_a_sibling_returns_no_ETag()
    {
        var key = NewKey();
        var stale = await CreateKeyAsync(key, "1");
        (await Api.PutAsync(key, "2", stale)).ShouldBeJson(200);

        Assert.Null((await Api.PutAsync(key, "3", stale)).ShouldBeJson(200).ETag);

        Assert.NotNull((await Api.GetAsync(key)).ShouldHaveValues("2", "3").ETag);
    }

    [Fact]
    public async Task Delete_with_a_stale_causal_context_returns_the_ETag_of_the_remaining_value()
    {
        var key = NewKey();
        var stale = await CreateKeyAsync(key, "1");
        var written = (await Api.PutAsync(key, "2", stale)).ShouldBeJson(200);

        Assert.Equal(written.ETag, (await Api.DeleteAsync(key, $"?clock={stale}")).ShouldHaveValues("2").ETag);
    }

    [Theory]
    [InlineData("GET", "TAG")]
    [InlineData("HEAD", "TAG")]
    [InlineData("GET", "W/TAG")]
    [InlineData("GET", "\"other\", TAG")]
    [InlineData("GET", "*")]
    public async Task Read_with_If_None_Match_returns_304_while_nothing_changed(string method, string tags)
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        var unchanged = (await ReadAsync(key, "If-None-Match", tags.Replace("TAG", created.ETag, StringComparison.Ordinal), method))
            .ShouldBe(304);

        Assert.Equal(created.ETag, unchanged.ETag);
        Assert.Empty(unchanged.Body);
    }

    [Fact]
    public async Task Read_with_If_None_Match_returns_the_new_value_after_a_change()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        (await Api.PutAsync(key, "2", created.Clock)).ShouldBeJson(200);

        (await ReadAsync(key, "If-None-Match", created.ETag!)).ShouldHaveValues("2");
        (await ReadAsync(NewKey(), "If-None-Match", "*")).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Read_with_If_Match_returns_412_when_the_value_changed()
    {
        var key = NewKey();
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        (await ReadAsync(key, "If-Match", created.ETag!)).ShouldHaveValues("1");
        (await ReadAsync(key, "If-Match", "*")).ShouldHaveValues("1");
        var written = (await Api.PutAsync(key, "2", created.Clock)).ShouldBeJson(200);

        var rejected = (await ReadAsync(key, "If-Match", created.ETag!)).ShouldBeProblem(412);

        Assert.Equal((written.ETag, "2"), (rejected.ETag, Assert.Single(rejected.Values)));
        (await ReadAsync(key, "If-Match", $"W/{written.ETag}")).ShouldBeProblem(412);
        (await ReadAsync(NewKey(), "If-Match", "*")).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Strong_read_returns_the_same_value_and_ETag_as_a_quorum_read()
    {
        var key = NewKey();
        (await Api.GetAsync(key, "?consistency=strong")).ShouldBeProblem(404);
        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        Assert.Equal(created.ETag, (await Api.GetAsync(key, "?consistency=strong")).ShouldHaveValues("1").ETag);
        Assert.Equal(created.ETag, (await Api.SendAsync(HttpMethod.Head, KeyApi.PathOf(key) + "?consistency=strong")).ShouldBe(200).ETag);
    }

    private Task<ApiTestResponse> ReadAsync(string key, string header, string tags, string method = "GET") =>
        Api.SendAsync(new HttpMethod(method), KeyApi.PathOf(key), null, (header, tags));
}
