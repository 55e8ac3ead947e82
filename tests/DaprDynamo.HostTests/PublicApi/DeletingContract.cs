using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Tests <c>DELETE</c>, which removes the values that the request's causal context (<c>clock</c>) covers, or all values if it has none.
/// </summary>
public abstract class DeletingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Delete_returns_200_and_removes_the_key()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        var response = (await Api.DeleteAsync(key)).ShouldBeJson(200);

        Assert.NotEmpty(response.Json.GetProperty("message").GetString()!);
        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Delete_of_an_unknown_key_returns_404() =>
        (await Api.DeleteAsync(NewKey())).ShouldBeProblem(404);

    [Fact]
    public async Task Delete_of_a_deleted_key_returns_404()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await Api.DeleteAsync(key)).ShouldBeProblem(404);
        (await Api.DeleteAsync(key, $"?clock={clock}")).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Delete_with_the_current_causal_context_removes_the_key()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");

        (await Api.DeleteAsync(key, $"?clock={clock}")).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Delete_without_a_clock_removes_all_siblings()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");

        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Delete_with_the_causal_context_of_all_siblings_removes_them_all()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");
        var merged = await Api.GetAsync(key);

        (await Api.DeleteAsync(key, $"?clock={merged.Clock}")).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Delete_with_the_causal_context_of_one_sibling_keeps_the_other()
    {
        var key = NewKey();
        var clocks = await CreateSiblingsAsync(key, "\"deleted\"", "\"concurrent\"");

        (await Api.DeleteAsync(key, $"?clock={clocks[0]}")).ShouldHaveValues("\"concurrent\"");

        (await Api.GetAsync(key)).ShouldHaveValues("\"concurrent\"");
    }

    [Fact]
    public async Task Delete_with_a_stale_causal_context_keeps_and_returns_the_newer_value()
    {
        var key = NewKey();
        var stale = await CreateKeyAsync(key, "\"old\"");
        (await Api.PutAsync(key, "\"new\"", stale)).ShouldBeJson(200);

        var left = (await Api.DeleteAsync(key, $"?clock={stale}")).ShouldHaveValues("\"new\"");

        (await Api.GetAsync(key)).ShouldHaveValues("\"new\"");
        var deleted = (await Api.DeleteAsync(key, $"?clock={left.Clock}")).ShouldBeJson(200);
        Assert.False(deleted.Json.TryGetProperty("value", out _));
    }

    [Fact]
    public async Task Delete_of_the_last_sibling_removes_the_key()
    {
        var key = NewKey();
        var clocks = await CreateSiblingsAsync(key, "1", "2");

        (await Api.DeleteAsync(key, $"?clock={clocks[0]}")).ShouldBeJson(200);
        (await Api.DeleteAsync(key, $"?clock={clocks[1]}")).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Theory]
    [InlineData("this-is-no-clock")]
    [InlineData("AAAA")]
    [InlineData("")]
    public async Task Delete_with_an_invalid_clock_returns_400(string clock)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        (await Api.DeleteAsync(key, $"?clock={clock}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Delete_with_the_causal_context_of_another_key_returns_400()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        var foreign = await CreateKeyAsync(NewKey("other"), "1");

        (await Api.DeleteAsync(key, $"?clock={foreign}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Deleted_values_do_not_reappear_when_the_key_is_created_again()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        await CreateKeyAsync(key, "3");

        (await Api.GetAsync(key)).ShouldHaveValues("3");
    }
}
