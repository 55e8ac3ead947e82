using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>Applies the difference between two serializations of a value to its stored JSON, whose other parts keep their text.</summary>
/// <param name="key">The key, for error messages.</param>
/// <param name="ignoresCase">Whether the serializer reads a member whose stored name has another case.</param>
internal sealed class JsonDifference(string key, bool ignoresCase)
{
    private const string Remedy = "Give such objects a unique member 'Id', or a [JsonExtensionData] property";

    // Of the current call of Apply.
    private MovedObjects _moves = new();

    /// <exception cref="NotSupportedException">It is ambiguous which stored part a change refers to.</exception>
    internal RawJson Apply(RawJson stored, RawJson before, RawJson after)
    {
        if (stored == before)
        {
            return after;
        }

        _moves = new();
        var result = JsonParts.Write(
            writer => WriteChanged(writer, "", JsonParts.Parse(stored), JsonParts.Parse(before), JsonParts.Parse(after)));
        return _moves.FindPath() is { } path
            ? throw CreateException(path, $"the object has members that the type does not read, and may have been moved. {Remedy}")
            : result;
    }

    /// <summary>Unites two siblings that were changed into the same value, and so differ only in what the type does not know.</summary>
    /// <exception cref="NotSupportedException">They have different values for such a member.</exception>
    internal RawJson Unite(RawJson first, RawJson second) =>
        first == second ? first : JsonParts.Write(writer => WriteUnion(writer, "", JsonParts.Parse(first), JsonParts.Parse(second)));

    internal NotSupportedException CreateException(string path, string reason) =>
        new($"The key '{key}' was not updated, because that would lose data at '{path}': {reason}.");

    private static void Copy(Utf8JsonWriter writer, JsonElement json) =>
        writer.WriteRawValue(JsonParts.TextOf(json), skipInputValidation: true);

    private static void Copy(Utf8JsonWriter writer, IEnumerable<KeyValuePair<string, JsonElement>> members)
    {
        foreach (var (name, value) in members)
        {
            writer.WritePropertyName(name);
            Copy(writer, value);
        }
    }

    private static int? LengthOf(JsonElement json) => json.ValueKind == JsonValueKind.Array ? json.GetArrayLength() : null;

    /// <summary>Whether an object has names that differ only in case, as a dictionary can.</summary>
    private static bool IsCaseSensitive(JsonElement json) =>
        JsonParts.Of(json, StringComparer.OrdinalIgnoreCase).Count < JsonParts.Of(json).Count;

    private void WriteChanged(Utf8JsonWriter writer, string path, JsonElement stored, JsonElement before, JsonElement after)
    {
        switch (stored.ValueKind, before.ValueKind, after.ValueKind)
        {
            case var _ when JsonParts.AreEqual(before, after):
                Copy(writer, stored);
                break;
            case (JsonValueKind.Object, JsonValueKind.Object, JsonValueKind.Object):
                WriteChangedObject(writer, path, stored, before, after);
                break;
            case (JsonValueKind.Array, JsonValueKind.Array, JsonValueKind.Array) when ListMatch.HasUnreadData(stored, before):
                WriteChangedList(writer, path, [.. stored.EnumerateArray()], [.. before.EnumerateArray()], [.. after.EnumerateArray()]);
                break;
            default:
                _moves.OnReplaced(path, stored, before, after);
                Copy(writer, after);
                break;
        }
    }

    private void WriteChangedObject(Utf8JsonWriter writer, string path, JsonElement stored, JsonElement oldValue, JsonElement newValue)
    {
        var (before, after) = (JsonParts.Of(oldValue), JsonParts.Of(newValue));
        var known = before.Keys.Concat(after.Keys).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var members = stored.EnumerateObject().Select(member => (Stored: member, Name: KnownNameOf(member.Name))).ToList();
        var spellings = members.ToLookup(static member => member.Name, StringComparer.Ordinal);
        var added = after.Where(member => !spellings.Contains(member.Key) && IsChanged(member.Key))
            .ToLookup(member => member.Key.StartsWith('$') || member.Key == after.Keys.First());
        _moves.OnChanged(path, stored, oldValue, newValue);
        foreach (var (name, value) in added.SelectMany(static group => group))
        {
            _moves.OnReplaced($"{path}/{name}", stored: default, before.GetValueOrDefault(name), value);
        }

        // The serializer expects its metadata, such as a type discriminator, before the other members.
        writer.WriteStartObject();
        Copy(writer, added[true]);
        foreach (var (member, name) in members)
        {
            var isAmbiguous = spellings[name].Count() > 1 || (!ignoresCase && !member.NameEquals(name));
            if (isAmbiguous && IsChanged(name))
            {
                throw CreateException($"{path}/{name}", "it is stored in another spelling too. Remove that one with a patch");
            }

            // The function has seen an empty list, so whatever it has changed may be wrong.
            if (LengthOf(member.Value) > 0 && LengthOf(before.GetValueOrDefault(name)) == 0)
            {
                throw CreateException($"{path}/{name}", "the type does not read its elements. Give it a setter, or [JsonIgnore]");
            }

            if (before.TryGetValue(name, out var removed) && !after.ContainsKey(name))
            {
                _moves.OnReplaced($"{path}/{name}", member.Value, removed, after: default);
            }
            else
            {
                writer.WritePropertyName(member.Name);
                WriteChanged(writer, $"{path}/{name}", member.Value, before.GetValueOrDefault(name), after.GetValueOrDefault(name));
            }
        }

        Copy(writer, added[false]);
        writer.WriteEndObject();

        bool IsChanged(string name) => !JsonParts.AreEqual(before.GetValueOrDefault(name), after.GetValueOrDefault(name));

        string KnownNameOf(string name) =>
            !before.ContainsKey(name) && !after.ContainsKey(name) && known.TryGetValue(name, out var inOtherCase) ? inOtherCase : name;
    }

    private void WriteChangedList(Utf8JsonWriter writer, string path, JsonElement[] stored, JsonElement[] before, JsonElement[] after)
    {
        var origins = ListMatch.FindOrigins(stored, before, after) ?? throw CreateException(
            path, $"the list has data that the type does not read, and its elements cannot be matched with the stored ones. {Remedy}");
        foreach (var index in Enumerable.Range(0, before.Length).Except(origins.OfType<int>()))
        {
            _moves.OnReplaced($"{path}/{index}", stored[index], before[index], after: default);
        }

        writer.WriteStartArray();
        foreach (var (element, origin) in after.Zip(origins))
        {
            if (origin is { } index)
            {
                WriteChanged(writer, $"{path}/{index}", stored[index], before[index], element);
            }
            else
            {
                _moves.OnReplaced($"{path}/-", stored: default, before: default, element);
                Copy(writer, element);
            }
        }

        writer.WriteEndArray();
    }

    private void WriteUnion(Utf8JsonWriter writer, string path, JsonElement first, JsonElement second)
    {
        switch (first.ValueKind, second.ValueKind)
        {
            case (JsonValueKind.Undefined, _):
                Copy(writer, second);
                break;
            case (JsonValueKind.Object, JsonValueKind.Object):
                var names = ignoresCase && !IsCaseSensitive(first) && !IsCaseSensitive(second) ? StringComparer.OrdinalIgnoreCase : null;
                var (own, others) = (JsonParts.Of(first, names), JsonParts.Of(second, names));
                writer.WriteStartObject();
                foreach (var name in own.Keys.Union(others.Keys, names))
                {
                    writer.WritePropertyName(name);
                    WriteUnion(writer, $"{path}/{name}", own.GetValueOrDefault(name), others.GetValueOrDefault(name));
                }

                writer.WriteEndObject();
                break;
            case (JsonValueKind.Array, JsonValueKind.Array) when first.GetArrayLength() == second.GetArrayLength():
                writer.WriteStartArray();
                foreach (var (one, other) in first.EnumerateArray().Zip(second.EnumerateArray()))
                {
                    WriteUnion(writer, $"{path}/-", one, other);
                }

                writer.WriteEndArray();
                break;
            case var (_, kind) when kind == JsonValueKind.Undefined || JsonElement.DeepEquals(first, second):
                Copy(writer, first);
                break;
            default:
                throw CreateException(path, "the siblings differ there, and the type does not read it. Merge them with a type that does");
        }
    }
}
