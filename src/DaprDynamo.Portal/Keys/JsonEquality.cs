using System.Text.Json;
using System.Text.Json.Nodes;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Compares stored JSON values by their meaning. .NET's own comparison throws for a number whose exponent exceeds 32 bits, which the store
/// accepts. Values with such a number are compared by their text.
/// </summary>
internal static class JsonEquality
{
    internal static bool AreEqual(JsonElement one, JsonElement other)
    {
        try
        {
            return JsonElement.DeepEquals(one, other);
        }
        catch (ArgumentOutOfRangeException)
        {
            return one.GetRawText() == other.GetRawText();
        }
    }

    internal static bool AreEqual(JsonNode? one, JsonNode? other)
    {
        try
        {
            return JsonNode.DeepEquals(one, other);
        }
        catch (ArgumentOutOfRangeException)
        {
            return one?.ToJsonString() == other?.ToJsonString();
        }
    }
}
