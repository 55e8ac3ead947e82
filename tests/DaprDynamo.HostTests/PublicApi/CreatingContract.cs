using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>POST</c>, which creates a key.</summary>
public abstract class CreatingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Create_returns_201_with_a_message_and_a_causal_context()
    {
        var response = (await Api.PostAsync(NewKey(), "1")).ShouldBeJson(201);

        Assert.NotEmpty(response.Json.GetProperty("message").GetString()!);
        Assert.Matches("^[A-Za-z0-9._~-]+$", response.Clock);
    }

    [Fact]
    public async Task Created_value_can_be_read()
    {
        var key = NewKey();
        await CreateKeyAsync(key, """{"name":"dynamo"}""");

        (await Api.GetAsync(key)).ShouldHaveValues("""{"name":"dynamo"}""");
    }

    [Fact]
    public async Task Create_of_an_existing_key_returns_409_with_its_value_and_causal_context()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "\"first\"");

        var conflict = (await Api.PostAsync(key, "\"second\"")).ShouldBeProblem(409);

        Assert.Equal(["\"first\""], conflict.Values);
        (await Api.PutAsync(key, "\"third\"", conflict.Clock)).ShouldBeJson(200);
        (await Api.GetAsync(key)).ShouldHaveValues("\"third\"");
    }

    [Fact]
    public async Task Rejected_create_changes_nothing()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "\"first\"");

        (await Api.PostAsync(key, "\"second\"")).ShouldBeProblem(409);

        (await Api.GetAsync(key)).ShouldHaveValues("\"first\"");
    }

    [Fact]
    public async Task Create_of_a_key_with_siblings_returns_409_with_all_of_them()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2");

        var conflict = (await Api.PostAsync(key, "3")).ShouldBeProblem(409);

        Assert.Equal(["1", "2"], conflict.Values.Order(StringComparer.Ordinal));
        (await Api.PutAsync(key, "4", conflict.Clock)).ShouldBeJson(200);
        (await Api.GetAsync(key)).ShouldHaveValues("4");
    }

    [Fact]
    public async Task Deleted_key_can_be_created_again()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "\"first life\"");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await Api.PostAsync(key, "\"second life\"")).ShouldBeJson(201);

        (await Api.GetAsync(key)).ShouldHaveValues("\"second life\"");
    }

    [Fact]
    public async Task Causal_context_returned_by_a_create_is_valid_for_the_next_write()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");

        (await Api.PutAsync(key, "2", clock)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("2");
    }

    [Fact]
    public async Task Concurrent_creates_lose_no_acknowledged_value()
    {
        var key = NewKey();

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(async number => (number, answer: await Api.PostAsync(key, $"{number}"))));

        Assert.All(responses, each => Assert.True(each.answer.Status is 201 or 409, each.answer.ToString()));
        var created = responses.Where(each => each.answer.Status == 201).Select(each => $"{each.number}").ToArray();
        Assert.NotEmpty(created);
        (await Api.GetAsync(key)).ShouldHaveValues(created);
    }
}
