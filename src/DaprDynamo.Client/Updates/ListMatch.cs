using System.Text.Json;

namespace DaprDynamo.Client.Updates;

/// <summary>
/// Finds the stored element from which each element of a changed list comes. An element is recognized if it is unchanged, or else by a
/// unique <c>id</c>. Positions and other members prove nothing, because the function may have sorted, renumbered or replaced elements.
/// </summary>
internal static class ListMatch
{
    /// <summary>Whether stored JSON has anything that is missing from, or different in, what a type has read from it.</summary>
    internal static bool HasUnreadData(JsonElement stored, JsonElement read)
    {
        if (JsonParts.AreEqual(stored, read))
        {
            return false;
        }

        if (stored.ValueKind != read.ValueKind || !JsonParts.IsContainer(stored))
        {
            return read.ValueKind == JsonValueKind.Undefined || !JsonElement.DeepEquals(stored, read);
        }

        // A set may have another order, and no duplicates.
        if (stored.ValueKind == JsonValueKind.Array
            && read.EnumerateArray().Select(TextOf).ToHashSet().IsSupersetOf(stored.EnumerateArray().Select(TextOf)))
        {
            return false;
        }

        var (exact, inAnyCase) = (JsonParts.Of(read), JsonParts.Of(read, StringComparer.OrdinalIgnoreCase));
        return JsonParts.Of(stored)
            .Any(part => HasUnreadData(part.Value, exact.GetValueOrDefault(part.Key, inAnyCase.GetValueOrDefault(part.Key))));
    }

    /// <returns>For each element after the change, its earlier index, or null if it is new; null if that is ambiguous.</returns>
    internal static int?[]? FindOrigins(JsonElement[] stored, JsonElement[] before, JsonElement[] after)
    {
        if (stored.Length != before.Length)
        {
            return null;
        }

        var origins = new int?[after.Length];
        var unchanged = IndexesBy(after, TextOf);
        foreach (var equal in IndexesBy(before, TextOf))
        {
            var remaining = unchanged[equal.Key].ToList();
            var areInterchangeable = equal.All(index => JsonParts.AreEqual(stored[index], stored[equal.First()]));
            if (!areInterchangeable && remaining.Count > 0 && remaining.Count < equal.Count())
            {
                return null;
            }

            foreach (var (origin, index) in equal.Zip(remaining))
            {
                origins[index] = origin;
            }
        }

        var identified = IndexesBy(after, IdOf);
        foreach (var same in IndexesBy(before, IdOf).Where(static same => same.Key is not null))
        {
            if (same.ToList() is [var origin] && identified[same.Key].ToList() is [var index])
            {
                origins[index] = origin;
            }
        }

        return origins;
    }

    /// <returns>The text of an object's member <c>id</c>; null if it has none.</returns>
    internal static string? IdOf(JsonElement element) => element.ValueKind == JsonValueKind.Object
        ? element.EnumerateObject().Where(static member => member.Name.Equals("id", StringComparison.OrdinalIgnoreCase))
            .Select(static member => TextOf(member.Value)).FirstOrDefault()
        : null;

    private static ILookup<string?, int> IndexesBy(JsonElement[] elements, Func<JsonElement, string?> keyOf) =>
        Enumerable.Range(0, elements.Length).ToLookup(index => keyOf(elements[index]), StringComparer.Ordinal);

    private static string TextOf(JsonElement element) => element.GetRawText();
}
