using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class JsonIndenterTests
{
    [Fact]
    public void Value_is_indented_with_one_element_per_line() => Assert.Equal(
        """
        {
          "a": [
            1,
            {},
            []
          ],
          "b": "{,:"
        }
        """,
        JsonIndenter.Indent(JsonElement.Parse("""{"a":[1,{}, [ ]],"b":"{,:"}""")),
        ignoreLineEndingDifferences: true);

    [Theory]
    [InlineData("""{"ключ":"\u0416 ж 😀 \/ \" \\","n":[1.0,1e2,-0],"n":null}""")]
    [InlineData("\"\\\\\"")]
    [InlineData("12345678901234567890.10")]
    public void Value_indented_for_editing_serializes_back_to_its_original_bytes(string stored)
    {
        var draft = JsonDraft.Of(JsonIndenter.Indent(JsonElement.Parse(stored)));

        Assert.Equal(stored, JsonSerializer.Serialize(draft.Value!.Value, ApiJson.Options));
    }
}
