using System.Text.Json;

namespace DaprDynamo.Client.Updates;

/// <summary>
/// Notices that an update may have moved an object away from members that its type does not know. JSON has no identities, so that is
/// assumed if the object's text turns up in another place, or if it is gone while one with the same ID, or else the same shape, is new.
/// </summary>
internal sealed class MovedObjects
{
    private readonly List<(string Path, string Sign)> _left = [];
    private readonly List<(JsonElement Before, JsonElement After)> _replacements = [];
    private readonly List<JsonElement> _changed = [];

    /// <summary>Records an object whose members have changed in its place.</summary>
    internal void OnChanged(string path, JsonElement stored, JsonElement before, JsonElement after)
    {
        _changed.Add(after);
        if (ListMatch.HasUnreadData(stored, before))
        {
            _left.Add((path, before.GetRawText()));
        }
    }

    /// <summary>Records a part that is removed, added or replaced as a whole. An absent part is the default element.</summary>
    internal void OnReplaced(string path, JsonElement stored, JsonElement before, JsonElement after)
    {
        _replacements.Add((before, after));
        AddLeft(path, stored, before);
    }

    /// <returns>The former path of an object that may have moved; null if there is none.</returns>
    internal string? FindPath()
    {
        if (_left.Count == 0)
        {
            return null;
        }

        var added = _replacements.SelectMany(static part => ObjectsIn(part.After).ExceptBy(ObjectsIn(part.Before).Select(TextOf), TextOf));
        var arrived = added.SelectMany(SignsOf).Concat(_changed.Select(TextOf)).ToHashSet(StringComparer.Ordinal);
        return _left.Find(left => arrived.Contains(left.Sign)).Path;
    }

    private static string TextOf(JsonElement json) => json.GetRawText();

    private static string[] SignsOf(JsonElement json) =>
        [TextOf(json), ListMatch.IdOf(json) is { } id ? $"id {id}" : $"shape {string.Join(',', JsonParts.Of(json).Keys)}"];

    private static IEnumerable<JsonElement> ObjectsIn(JsonElement json)
    {
        var inner = JsonParts.Of(json).Values.SelectMany(ObjectsIn);
        return json.ValueKind == JsonValueKind.Object ? inner.Prepend(json) : inner;
    }

    private void AddLeft(string path, JsonElement stored, JsonElement before)
    {
        if (!JsonParts.IsContainer(before) || stored.ValueKind != before.ValueKind || !ListMatch.HasUnreadData(stored, before))
        {
            return;
        }

        if (before.ValueKind == JsonValueKind.Object)
        {
            _left.AddRange(SignsOf(before).Select(sign => (path, sign)));
        }

        var storedParts = JsonParts.Of(stored, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, part) in JsonParts.Of(before))
        {
            AddLeft($"{path}/{name}", storedParts.GetValueOrDefault(name), part);
        }
    }
}
