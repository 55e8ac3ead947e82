using System.Text.Json;
using System.Text.Json.Nodes;

namespace DaprDynamo.Portal.Keys;

/// <summary>The result of merging siblings.</summary>
/// <param name="Conflicts">
/// The paths, such as <c>$.price</c>, at which the siblings cannot be merged. The first sibling's version is used there.
/// </param>
public sealed record MergedValue(JsonNode? Value, IReadOnlyList<string> Conflicts);

/// <summary>
/// Suggests a merge of siblings: objects are merged property by property, and arrays by union, like the shopping cart in the Dynamo paper
/// (section 6.1). Any other difference is reported as a conflict for the user to resolve.
/// </summary>
public static class SiblingMerge
{
    /// <summary>The path of the root value.</summary>
    internal const string RootPath = "$";

    /// <summary>Merges siblings into one value.</summary>
    /// <param name="siblings">The values, one or more.</param>
    public static MergedValue Of(IReadOnlyList<JsonElement> siblings)
    {
        ArgumentNullException.ThrowIfNull(siblings);
        var conflicts = new List<string>();
        return new(Merge(RootPath, [.. siblings.Select(ToNode)], conflicts), conflicts);
    }

    private static JsonNode? Merge(string path, IReadOnlyList<JsonNode?> values, List<string> conflicts)
    {
        var first = values[0];
        if (values.All(value => JsonEquality.AreEqual(value, first)))
        {
            return first?.DeepClone();
        }

        if (values.All(value => value is JsonObject))
        {
            var merged = new JsonObject();
            var names = values.SelectMany(value => value!.AsObject().Select(member => member.Key));
            foreach (var name in names.Distinct(StringComparer.Ordinal))
            {
                merged[name] = Merge(
                    $"{path}.{name}",
                    [.. values.Where(value => value!.AsObject().ContainsKey(name)).Select(value => value![name])],
                    conflicts);
            }

            return merged;
        }

        if (values.All(value => value is JsonArray))
        {
            var union = values.Aggregate(new List<JsonNode?>(), static (merged, value) => Unite(merged, value!.AsArray()));
            return new JsonArray([.. union.Select(element => element?.DeepClone())]);
        }

        conflicts.Add(path);
        return first?.DeepClone();
    }

    /// <summary>Appends what <paramref name="merged"/> lacks, so that an element occurs as often as in the array with the most.</summary>
    private static List<JsonNode?> Unite(List<JsonNode?> merged, JsonArray other)
    {
        var present = merged.ToLookup(static element => element, JsonEquality.NodeComparer);
        var lacking = other.Index().GroupBy(static entry => entry.Item, JsonEquality.NodeComparer)
            .SelectMany(equal => equal.Skip(present[equal.Key].Count()));
        return [.. merged, .. lacking.OrderBy(static entry => entry.Index).Select(static entry => entry.Item)];
    }

    // Converts a value by hand, because JsonNode's parser fails on duplicate property names, which stored values can contain. The last
    // duplicate wins, as in most JSON parsers.
    private static JsonNode? ToNode(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                return null;
            case JsonValueKind.Array:
                return new JsonArray([.. value.EnumerateArray().Select(ToNode)]);
            case JsonValueKind.Object:
                var members = new JsonObject();
                foreach (var member in value.EnumerateObject())
                {
                    members[member.Name] = ToNode(member.Value);
                }

                return members;
            default:
                return JsonValue.Create(value);
        }
    }
}
