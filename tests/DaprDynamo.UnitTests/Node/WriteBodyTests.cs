using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Requests;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

public class WriteBodyTests
{
    [Theory]
    [InlineData("1")]
    [InlineData("-0")]
    [InlineData("1.0")]
    [InlineData("1e5")]
    [InlineData("12345678901234567890123")]
    [InlineData("null")]
    [InlineData("\"\"")]
    [InlineData("\"a\\u0041\\/\\n\"")]
    [InlineData("\"\\uD83D\\uDE00\"")]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("[[],{},[{}],{\"a\":[]}]")]
    [InlineData("{\"a\":1,\"b\":[true,false,null],\"a\":2}")]
    public void Parsing_a_write_body_preserves_the_JSON_value_byte_for_byte(string value)
    {
        var body = Parse(Encoding.UTF8.GetBytes($$"""{"value":{{value}},"clock":"c"}"""));

        Assert.Equal(value, Encoding.UTF8.GetString(body.Value!.Value.Span));
        Assert.Equal("c", body.CausalContextToken);
    }

    [Fact]
    public void White_space_is_removed_only_outside_strings()
    {
        var body = Parse("\r\n { \"value\" : { \"a b\" : [ 1 ,\t2 ] , \"c\" : \" d \" } } "u8);

        Assert.Equal("""{"a b":[1,2],"c":" d "}""", Encoding.UTF8.GetString(body.Value!.Value.Span));
        Assert.Null(body.CausalContextToken);
    }

    [Fact]
    public void First_unknown_property_is_reported() =>
        Assert.Contains("'x'", Parse("""{"x":{"value":2},"value":1,"y":[]}"""u8).Problem?.Detail, StringComparison.Ordinal);

    [Fact]
    public void Property_name_may_contain_escapes() =>
        Assert.NotNull(Parse("""{"\u0076alue":1}"""u8).Value);

    [Fact]
    public void Parser_distinguishes_a_missing_value_property_from_a_null_value()
    {
        Assert.Null(Parse("{}"u8).Value);
        Assert.NotNull(Parse("""{"value":null}"""u8).Value);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("1")]
    [InlineData("[]")]
    [InlineData("\"value\"")]
    [InlineData("{")]
    [InlineData("{\"value\":")]
    [InlineData("{\"value\":1")]
    [InlineData("{\"value\":[1}")]
    [InlineData("{\"value\":1,}")]
    [InlineData("{\"value\":1} {}")]
    [InlineData("{\"value\":1}x")]
    [InlineData("{\"value\":/*c*/1}")]
    [InlineData("{\"value\":NaN}")]
    [InlineData("{\"value\":01}")]
    [InlineData("{\"value\":1,\"value\":1}")]
    [InlineData("{\"value\":1,\"\\u0076alue\":1}")]
    [InlineData("{\"clock\":\"a\",\"clock\":\"a\"}")]
    [InlineData("{\"value\":1,\"clock\":1}")]
    [InlineData("{\"value\":\"\\uD800\"}")]
    [InlineData("{\"value\":{\"\\uDC00\":1}}")]
    [InlineData("{\"\\uDC00\":1}")]
    [InlineData("{'value':1}")]
    public void Invalid_body_is_rejected(string body) => Assert.ThrowsAny<JsonException>(() => Parse(Encoding.UTF8.GetBytes(body)));

    [Fact]
    public void Invalid_UTF8_is_rejected() =>
        Assert.Throws<JsonException>(() => Parse([.. "{\"value\":\""u8, 0xC3, 0x28, .. "\"}"u8]));

    [Theory]
    [InlineData(KeyApi.MaxValueDepth, true)]
    [InlineData(KeyApi.MaxValueDepth + 1, false)]
    [InlineData(10_000, false)]
    public void JSON_value_nested_beyond_the_depth_limit_is_rejected(int depth, bool accepted)
    {
        var body = Encoding.UTF8.GetBytes($$"""{"value":{{new string('[', depth)}}{{new string(']', depth)}}}""");

        Assert.Equal(accepted, Record.Exception(() => Parse(body)) is null);
    }

    private static WriteBody Parse(ReadOnlySpan<byte> body) => WriteBody.Parse(body.ToArray(), KeyEndpoint.Put);
}
