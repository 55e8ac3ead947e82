using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Tests <c>PUT</c>, which replaces the values that the request's causal context (<c>clock</c>) covers, and keeps concurrent values as
/// siblings.
/// </summary>
public abstract class WritingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Write_with_the_causal_context_of_a_read_replaces_the_value()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        var clock = (await Api.GetAsync(key)).Clock;

        var response = (await Api.PutAsync(key, "2", clock)).ShouldBeJson(200);

        Assert.NotEmpty(response.Json.GetProperty("message").GetString()!);
        (await Api.GetAsync(key)).ShouldHaveValues("2");
    }

    [Fact]
    public async Task Causal_context_returned_by_a_write_is_valid_for_the_next_write()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "0");

        for (var number = 1; number <= 5; number++)
        {
            clock = (await Api.PutAsync(key, $"{number}", clock)).ShouldBeJson(200).Clock;
        }

        (await Api.GetAsync(key)).ShouldHaveValues("5");
    }

    [Fact]
    public async Task Write_with_a_stale_causal_context_creates_a_sibling()
    {
        var key = NewKey();
        var stale = await CreateKeyAsync(key, "\"base\"");
        (await Api.PutAsync(key, "\"first\"", stale)).ShouldBeJson(200);

        (await Api.PutAsync(key, "\"second\"", stale)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("\"first\"", "\"second\"");
    }

    [Fact]
    public async Task Writes_with_the_same_causal_context_replace_the_old_value_and_become_siblings()
    {
        var key = NewKey();
        var values = Enumerable.Range(1, 9).Select(number => $"{number}").ToArray();

        await CreateSiblingsAsync(key, values);

        (await Api.GetAsync(key)).ShouldHaveValues(values);
    }

    [Fact]
    public async Task Repeated_write_creates_no_sibling()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");
        await Api.PutAsync(key, "2", clock);

        var again = (await Api.PutAsync(key, "2", clock)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("2");
        (await Api.PutAsync(key, "3", again.Clock)).ShouldBeJson(200);
        (await Api.GetAsync(key)).ShouldHaveValues("3");
    }

    [Fact]
    public async Task Write_with_a_wildcard_If_None_Match_succeeds_only_if_the_key_is_absent()
    {
        var key = NewKey();

        (await PutAsync(key, "1", ("If-None-Match", "*"))).ShouldBeJson(201);
        var rejected = (await PutAsync(key, "2", ("If-None-Match", "*"))).ShouldBeProblem(412);

        Assert.Equal(["1"], rejected.Values);
        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Write_with_the_causal_context_of_all_siblings_replaces_them_all()
    {
        var key = NewKey();
        await CreateSiblingsAsync(key, "1", "2", "3");
        var merged = (await Api.GetAsync(key)).ShouldHaveValues("1", "2", "3");

        (await Api.PutAsync(key, "\"resolved\"", merged.Clock)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("\"resolved\"");
    }

    [Fact]
    public async Task Causal_context_returned_by_a_write_does_not_cover_unseen_siblings()
    {
        var key = NewKey();
        var clocks = await CreateSiblingsAsync(key, "\"first\"", "\"second\"");

        (await Api.PutAsync(key, "\"second again\"", clocks[1])).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("\"first\"", "\"second again\"");
    }

    [Fact]
    public async Task Two_clients_that_never_read_create_two_siblings_at_most()
    {
        var key = NewKey();
        var clocks = (await CreateSiblingsAsync(key, "\"a\"", "\"b\"")).ToArray();

        for (var round = 0; round < 10; round++)
        {
            clocks[0] = (await Api.PutAsync(key, $"\"a{round}\"", clocks[0])).ShouldBeJson(200).Clock;
            clocks[1] = (await Api.PutAsync(key, $"\"b{round}\"", clocks[1])).ShouldBeJson(200).Clock;
        }

        (await Api.GetAsync(key)).ShouldHaveValues("\"a9\"", "\"b9\"");
    }

    [Fact]
    public async Task Write_concurrent_with_a_delete_survives()
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");
        (await Api.DeleteAsync(key)).ShouldBeJson(200);

        (await Api.PutAsync(key, "2", clock)).ShouldBeJson(200);

        (await Api.GetAsync(key)).ShouldHaveValues("2");
    }

    [Fact]
    public async Task Write_without_a_clock_returns_400()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        (await Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key), """{"value":2}""")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Put_without_a_causal_context_returns_400_and_does_not_create_the_key()
    {
        var key = NewKey();

        (await Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key), """{"value":2}""")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Write_with_a_malformed_causal_context_returns_400()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        (await Api.PutAsync(key, "2", "this-is-no-clock")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Causal_contexts_stay_short_when_two_clients_write_alternately()
    {
        var key = NewKey();
        var clocks = (await CreateSiblingsAsync(key, "\"a\"", "\"b\"")).ToArray();

        for (var round = 0; round < 100; round++)
        {
            clocks[round % 2] = (await Api.PutAsync(key, $"{round}", clocks[round % 2])).ShouldBeJson(200).Clock;
        }

        Assert.InRange(clocks[0].Length, 1, 300);
        Assert.InRange(clocks[1].Length, 1, 300);
    }

    [Fact]
    public async Task Write_with_the_causal_context_of_another_key_returns_400()
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");
        var foreign = await CreateKeyAsync(NewKey("other"), "1");

        (await Api.PutAsync(key, "2", foreign)).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    private Task<ApiTestResponse> PutAsync(string key, string valueJson, params (string Name, string Value)[] headers) =>
        Api.SendAsync(HttpMethod.Put, KeyApi.PathOf(key), $$"""{"value":{{valueJson}}}""", headers);
}
