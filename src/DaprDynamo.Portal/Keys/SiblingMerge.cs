using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>Merges the arrays of siblings by union, like the shopping cart in the Dynamo paper (section 6.1).</summary>
internal static class SiblingMerge
{
    /// <summary>Returns the union as JSON. An element keeps its stored text, and occurs as often as in the array with the most.</summary>
    internal static string Unite(IEnumerable<JsonElement> arrays)
    {
        var merged = new List<JsonElement>();
        foreach (var array in arrays)
        {
            var present = merged.ToLookup(static element => element, JsonEquality.Comparer);
            var lacking = array.EnumerateArray().Index().GroupBy(static entry => entry.Item, JsonEquality.Comparer)
                .SelectMany(equal => equal.Skip(present[equal.Key].Count()));
            merged.AddRange(lacking.OrderBy(static entry => entry.Index).Select(static entry => entry.Item));
        }

        return $"[{string.Join(',', merged.Select(static element => Encoding.UTF8.GetString(CompactJson.Of(element).Span)))}]";
    }
}
