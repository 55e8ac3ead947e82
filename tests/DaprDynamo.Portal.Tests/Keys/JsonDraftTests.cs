using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class JsonDraftTests
{
    [Fact]
    public void Syntax_error_is_reported_with_its_cause_line_and_column()
    {
        var draft = JsonDraft.Of("{\n  \"é\": 1,\n}");

        Assert.Equal("Invalid JSON at line 2, column 9: a trailing comma is not allowed.", draft.Error);
        Assert.Equal(2, draft.ErrorLine);
    }

    [Fact]
    public void Value_nested_deeper_than_the_store_allows_is_rejected_before_sending() =>
        Assert.Contains("nested too deeply", JsonDraft.Of(new string('[', 128) + new string(']', 128)).Error, StringComparison.Ordinal);

    [Fact]
    public void Blank_text_is_rejected() => Assert.Equal("Enter a JSON value.", JsonDraft.Of("  ").Error);

    [Fact]
    public void Deeply_nested_value_is_accepted()
    {
        var draft = JsonDraft.Of(new string('[', 120) + new string(']', 120));
        Assert.Null(draft.Error);
        Assert.Null(JsonDraft.Of(JsonIndenter.Indent(draft.Value!.Value)).Error);
        Assert.Null(JsonDraft.Of(new SiblingChoice([draft.Value.Value]).ResolvedJson).Error);
    }

    [Fact]
    public void Size_excludes_insignificant_white_space() =>
        Assert.Equal((null, 9), (JsonDraft.Of("{ \"a\" : [ 1 ] }").Error, JsonDraft.Of("{ \"a\" : [ 1 ] }").SizeBytes));

    [Fact]
    public void Oversized_value_is_rejected_before_sending() =>
        Assert.Equal(
            "The value has 1,048,577 bytes; the limit is 1,048,576.", JsonDraft.Of($"\"{new string('x', 1024 * 1024 - 1)}\"").Error);

    [Fact]
    public void Size_is_measured_in_UTF8_bytes() =>
        Assert.Equal(
            (null, 1_000_002),
            (JsonDraft.Of($"\"{new string('ж', 500_000)}\"").Error, JsonDraft.Of($"\"{new string('ж', 500_000)}\"").SizeBytes));

    [Fact]
    public void Unpaired_surrogate_is_rejected_before_sending() =>
        Assert.Equal("Invalid JSON at line 1, column 2: the string contains an unpaired surrogate.", JsonDraft.Of("""["\ud83d"]""").Error);
}
