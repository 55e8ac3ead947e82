using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests the header with which the state store and restores write more than the default limits allow.</summary>
public abstract class ExtendedLimitsContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const int MiB = 1024 * 1024;

    private static readonly (string, string) Extended = ("X-Dynamo-Limits", "extended");

    private readonly string _key = NewKey();

    [Fact]
    public async Task Value_of_up_to_4_MiB_needs_the_header_to_be_written_but_not_to_be_read()
    {
        var path = KeyApi.PathOf(_key) + "?overwrite=true";
        (await Api.SendAsync(HttpMethod.Put, path, BodyOf(MiB + 1))).ShouldBeProblem(413);
        (await Api.SendAsync(HttpMethod.Put, path, BodyOf((4 * MiB) + 1), Extended)).ShouldBeProblem(413);

        (await Api.SendAsync(HttpMethod.Put, path, BodyOf(4 * MiB), Extended)).ShouldBeJson(200);

        Assert.Equal(4 * MiB, Assert.Single((await Api.GetAsync(_key)).Values).Length);

        static string BodyOf(int sizeBytes) => $$"""{"value":{{ValueOf(sizeBytes)}}}""";
    }

    [Fact]
    public async Task Transaction_can_exceed_4_MiB()
    {
        var puts = Enumerable.Range(1, 2).Select(number => $$"""{"put":"{{_key}}-{{number}}","value":{{ValueOf(3 * MiB)}}}""");

        (await Api.SendAsync(HttpMethod.Post, "/v1", TransactionOf(puts), Extended)).ShouldBeJson(200);

        Assert.Equal(3 * MiB, Assert.Single((await Api.GetAsync($"{_key}-2")).Values).Length);
    }

    [Fact]
    public async Task Any_other_value_of_the_header_gets_400()
    {
        (await Api.SendAsync(HttpMethod.Post, KeyApi.PathOf(_key), """{"value":1}""", ("X-Dynamo-Limits", "large"))).ShouldBeProblem(400);

        (await Api.GetAsync(_key)).ShouldBeProblem(404);
    }

    private static string ValueOf(int sizeBytes) => '"' + new string('v', sizeBytes - 2) + '"';

    private static string TransactionOf(IEnumerable<string> operations) =>
        $$"""{"atomic":true,"operations":[{{string.Join(',', operations)}}]}""";
}
