using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

public sealed class JsonInputTests
{
    [Theory]
    [InlineData("[1, ]", 1, 3, "trailing comma")]
    [InlineData("{\r\n  \"é\": 1,\r\n}", 2, 9, "trailing comma")]
    [InlineData("// note\n1", 1, 1, "comments")]
    [InlineData("[1 /* one */]", 1, 4, "comments")]
    [InlineData("{} # note", 1, 4, "comments")]
    [InlineData("{\"a\": NaN}", 1, 7, "NaN and Infinity")]
    [InlineData("[1,-Infinity]", 1, 4, "NaN and Infinity")]
    [InlineData("[True]", 1, 2, "in lowercase")]
    [InlineData("{'a':1}", 1, 2, "single quotes")]
    [InlineData("{\"a\":“b”}", 1, 6, "curly quotes")]
    [InlineData("{\"a\":1,b:2}", 1, 8, "property name in double quotes")]
    [InlineData("{\"a\" 1}", 1, 6, "colon")]
    [InlineData("{\"a\":}", 1, 6, "expected a value")]
    [InlineData("```json\n{}\n```", 1, 1, "Markdown code fence")]
    [InlineData("hello", 1, 1, "enclose it in double quotes")]
    [InlineData("[1 2]", 1, 4, "a comma or ']'")]
    [InlineData("{\"a\":1]", 1, 7, "a comma or '}'")]
    [InlineData("[01]", 1, 2, "number is malformed")]
    [InlineData("[\"C:\\data\"]", 1, 5, "backslash")]
    [InlineData("[\"a\nb\"]", 1, 4, "line break")]
    [InlineData("[\"\\ud800\"]", 1, 2, "unpaired surrogate")]
    [InlineData("[\u00A01]", 1, 2, "U+00A0")]
    [InlineData("[1.5\u00A0]", 1, 5, "U+00A0")]
    [InlineData("[01 ]", 1, 2, "number is malformed")]
    [InlineData("/var/log", 1, 1, "enclose it in double quotes")]
    [InlineData("[#ff0000]", 1, 2, "enclose it in double quotes")]
    [InlineData("{\"a\":[1,\n", 1, 9, "ends before")]
    [InlineData("\"abc", 1, 5, "ends before")]
    [InlineData("{}\n{}", 2, 1, "second value")]
    public void Invalid_JSON_is_reported_with_its_cause_line_and_column(string json, int line, int column, string cause)
    {
        var error = JsonInput.FindError(Encoding.UTF8.GetBytes(json));

        Assert.StartsWith($"Invalid JSON at line {line}, column {column}: ", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
    }

    [Fact]
    public void JSON_nested_deeper_than_127_levels_is_rejected()
    {
        static byte[] Nested(int depth) => Encoding.UTF8.GetBytes(new string('[', depth) + new string(']', depth));

        Assert.Null(JsonInput.FindError(Nested(127)));
        Assert.Contains("column 128: arrays and objects are nested too deeply", JsonInput.FindError(Nested(128)), StringComparison.Ordinal);
    }

    [Fact]
    public void JSON_validation_agrees_with_the_parser_after_single_byte_edits()
    {
        var valid = """{"a":[1,-2.5e3,true,null],"b\n":{"c":"\u00e9"}}"""u8.ToArray();
        var edits =
            from index in Enumerable.Range(0, valid.Length)
            from replacement in "{}[],:\"\\/ 0-ex\n"
            from tail in new[] { valid[(index + 1)..], [] }
            select (byte[])[.. valid[..index], (byte)replacement, .. tail];

        Assert.All(edits, json => Assert.Equal(Record.Exception(() => JsonElement.Parse(json)) is null, JsonInput.FindError(json) is null));
    }

    [Fact]
    public void Truncated_UTF16_is_rejected_with_the_name_of_the_encoding() => Assert.Contains(
        "not valid UTF-16", Assert.Throws<JsonException>(() => JsonInput.ToUtf8(new byte[] { 0xFF, 0xFE, 0x31 })).Message,
        StringComparison.Ordinal);
}
