using System.Text;
using System.Text.Json;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class MemberFilterTests
{
    [Theory]
    [InlineData("7", 0, "@ == 7")]
    [InlineData("""{"a":{"x":[1]},"site":"berlin"}""", 6, """@.site == "berlin" """)]
    [InlineData("""{"address":{"first name":null}}""", 2, """@.address["first name"] == null""")]
    [InlineData("""{"tags":["us","eu"]}""", 3, """@.tags[?@ == "eu"]""")]
    [InlineData("""[{"sku":[1.50]}]""", 3, "@[?@.sku[?@ == 1.50]]")]
    [InlineData("""{"a\"] || @":"\" || @ != \""}""", 1, """@["a\"] || @"] == "\" || @ != \"" """)]
    public void Filter_of_a_line_matches_its_value_and_not_an_empty_one(string json, int line, string expected)
    {
        var filter = MemberFilter.Of(JsonLines.Of(JsonElement.Parse(json)), line);

        Assert.Equal(expected.TrimEnd(), filter);
        Assert.True(ValueFilter.Parse(filter!).Matches(Encoding.UTF8.GetBytes(json)));
        Assert.False(ValueFilter.Parse(filter!).Matches("{}"u8));
    }

    [Theory]
    [InlineData(2000, true)]
    [InlineData(5000, false)]
    public void Long_text_is_compared_whole_or_not_offered(int length, bool isOffered)
    {
        var text = $"\"{new string('x', length)}\"";

        Assert.Equal(isOffered ? $"@ == {text}" : null, MemberFilter.Of(JsonLines.Of(JsonElement.Parse(text)), 0));
    }
}
