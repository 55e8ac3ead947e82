using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>GET</c> and <c>HEAD</c>, which read a key.</summary>
public abstract class ReadingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Read_of_an_unknown_key_returns_404() =>
        (await Api.GetAsync(NewKey())).ShouldBeProblem(404);

    [Fact]
    public async Task Read_of_a_deleted_key_returns_404()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Read_response_has_exactly_the_properties_value_clock_and_etag()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        var response = (await Api.GetAsync(key)).ShouldHaveValues("1");

        Assert.Equal(
            ["clock", "etag", "value"], response.Json.EnumerateObject().Select(member => member.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Read_returns_all_siblings()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2", "3");

        (await Api.GetAsync(key)).ShouldHaveValues("1", "2", "3");
    }

    [Fact]
    public async Task Head_responds_like_a_read_without_the_body()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        var found = (await Api.SendAsync(HttpMethod.Head, KeyApi.PathOf(key))).ShouldBe(200);
        var missing = (await Api.SendAsync(HttpMethod.Head, KeyApi.PathOf(NewKey()))).ShouldBe(404);

        Assert.Equal("application/json", found.ContentType);
        Assert.All([found, missing], response => Assert.Empty(response.Body));
    }

    [Fact]
    public async Task Reading_a_key_does_not_remove_its_siblings()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");

        (await Api.GetAsync(key)).ShouldHaveValues("1", "2");
        (await Api.GetAsync(key)).ShouldHaveValues("1", "2");
    }
}
