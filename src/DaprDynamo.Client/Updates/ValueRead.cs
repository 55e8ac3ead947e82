using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>A key's values as they are stored, and as a type has read them. It turns a changed value into the JSON to store.</summary>
/// <param name="Key">The key.</param>
/// <param name="Type">The type that has read the values.</param>
/// <param name="Stored">The values as they are stored.</param>
/// <param name="Before">The values as the type serializes them, before the application could change them.</param>
/// <param name="Values">The serializer.</param>
internal sealed record ValueRead(string Key, Type Type, IReadOnlyList<RawJson> Stored, IReadOnlyList<RawJson> Before, ValueJson Values)
{
    internal static ValueRead Of<T>(string key, IReadOnlyList<T> read, IReadOnlyList<RawJson> stored, ValueJson values) =>
        new(key, typeof(T), stored, [.. read.Select(values.Serialize)], values);

    /// <summary>Returns the stored JSON with the changes that lead to a value. Of siblings, it keeps what the type knows of none.</summary>
    /// <exception cref="NotSupportedException">The result would lose stored data, or would not be read as the value.</exception>
    internal RawJson Apply(object? value)
    {
        var after = Values.SerializeAs(value, Type);
        if (Before is [var before] && before == after)
        {
            return Stored[0];
        }

        var difference = new JsonDifference(Key, Values.Options.PropertyNameCaseInsensitive);
        var result = Stored.Zip(Before, (stored, old) => difference.Apply(stored, old, after)).DefaultIfEmpty(after)
            .Aggregate(difference.Unite);
        var readBack = Values.ReadBack(Key, result, value, Type);
        if (readBack != after && FindUnread(result, after, readBack, again: Values.SerializeAs(value, Type)) is { } path)
        {
            throw difference.CreateException(
                path, $"{Type} would not read it back. It needs a setter, and no initial value if its default is omitted");
        }

        return result;
    }

    private static string? FindUnread(RawJson result, RawJson after, RawJson readBack, RawJson again) => FindUnread(
        "", JsonParts.Parse(result), JsonParts.Parse(after), JsonParts.Parse(readBack), JsonParts.Parse(again));

    /// <param name="path">The JSON Pointer of the parts.</param>
    /// <param name="result">What would be stored. An unchanged member that it lacks gets its initial value, which may be random.</param>
    /// <param name="after">The changed value.</param>
    /// <param name="readBack">The result, after it was read and serialized.</param>
    /// <param name="again">The changed value, serialized last. What differs from the first time is computed from the clock.</param>
    /// <returns>The path of a part that is not read back; null if there is none.</returns>
    private static string? FindUnread(string path, JsonElement result, JsonElement after, JsonElement readBack, JsonElement again)
    {
        var isNotStored = result.ValueKind == JsonValueKind.Undefined && after.ValueKind != JsonValueKind.Undefined;
        if (isNotStored || JsonParts.AreEqual(after, readBack))
        {
            return null;
        }

        if (!JsonParts.IsContainer(after) || after.ValueKind != readBack.ValueKind)
        {
            return JsonParts.AreEqual(after, again) ? path : null;
        }

        var (stored, changed) = (JsonParts.Of(result, StringComparer.OrdinalIgnoreCase), JsonParts.Of(after));
        var (read, repeated) = (JsonParts.Of(readBack), JsonParts.Of(again));
        return changed.Keys.Union(read.Keys)
            .Select(name => FindUnread(
                $"{path}/{name}",
                stored.GetValueOrDefault(name),
                changed.GetValueOrDefault(name),
                read.GetValueOrDefault(name),
                repeated.GetValueOrDefault(name)))
            .FirstOrDefault(static unread => unread is not null);
    }
}
