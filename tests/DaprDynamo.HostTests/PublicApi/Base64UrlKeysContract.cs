using System.Buffers.Text;
using System.Text;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>?encoding=base64url</c>, which protects keys from proxies that decode or normalize paths.</summary>
public abstract class Base64UrlKeysContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const string Encoded = "?encoding=base64url";

    [Fact]
    public async Task Base64url_path_without_the_encoding_parameter_is_a_different_key()
    {
        var key = NewKey();
        (await Api.SendAsync(HttpMethod.Post, PathOf(key) + Encoded, """{"value":1}""")).ShouldBeJson(201);

        (await Api.SendAsync(HttpMethod.Get, PathOf(key))).ShouldBeProblem(404);
    }

    [Fact]
    public async Task Key_may_contain_the_zero_character()
    {
        var key = NewKey() + "\0end";

        (await Api.SendAsync(HttpMethod.Post, PathOf(key) + Encoded, """{"value":1}""")).ShouldBeJson(201);

        (await Api.SendAsync(HttpMethod.Get, PathOf(key) + Encoded)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Key_of_1024_bytes_is_accepted_and_a_longer_one_rejected()
    {
        var longest = NewKey().PadRight(1024, 'x');

        (await Api.SendAsync(HttpMethod.Post, PathOf(longest) + Encoded, """{"value":1}""")).ShouldBeJson(201);
        (await Api.SendAsync(HttpMethod.Post, PathOf(longest + "x") + Encoded, """{"value":1}""")).ShouldBeProblem(400);
    }

    [Fact]
    public async Task Unknown_encoding_is_rejected()
    {
        (await Api.GetAsync(NewKey(), "?encoding=rot13")).ShouldBeProblem(400);
        (await Api.PostAsync(NewKey(), "1", "?encoding=rot13")).ShouldBeProblem(400);
    }

    private static string PathOf(string key) => "/v1/" + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key));
}
