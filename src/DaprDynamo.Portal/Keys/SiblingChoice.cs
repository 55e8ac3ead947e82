using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using DaprDynamo.Backup.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A path at which siblings differ.</summary>
/// <param name="Path">The path, such as <c>customer.city</c>; empty for the whole value.</param>
/// <param name="Values">Each sibling's JSON at the path; null for a sibling that lacks the property.</param>
/// <param name="Merged">
/// The union of the siblings' arrays as JSON; null unless two or more siblings have a value there and all are arrays.
/// </param>
public sealed record SiblingField(string Path, IReadOnlyList<string?> Values, string? Merged)
{
    private const int MaxExcerptLength = 300;
    private const int ExcerptContextLength = 40;

    /// <summary>Shortens one of the field's values around its first difference from the most similar sibling.</summary>
    public string ExcerptOf(string value)
    {
        var others = Values.OfType<string>().Where(other => other != value);
        var firstDifference = others.Select(other => value.AsSpan().CommonPrefixLength(other)).DefaultIfEmpty().Max();
        var start = firstDifference < MaxExcerptLength - ExcerptContextLength ? 0 : firstDifference - ExcerptContextLength;
        return TextExcerpt.Of(value, start, MaxExcerptLength).ToString();
    }
}

/// <summary>
/// Lets a user resolve siblings field by field. Parts that are equal in all siblings keep their stored text. For each other part, the user
/// selects one sibling's version. Arrays default to their union, like the shopping cart in the Dynamo paper (section 6.1), so that no added
/// item is lost.
/// </summary>
public sealed class SiblingChoice
{
    /// <summary>
    /// The value in <see cref="ChosenSiblingByField"/> that selects the union of the siblings' arrays instead of one sibling's version.
    /// </summary>
    public const int ArrayUnionIndex = -1;

    private readonly List<SiblingField> _fields = [];
    private readonly List<int> _chosenSiblingByField = [];
    private readonly Part _comparisonTreeRoot;

    /// <summary>Compares the siblings, and selects a default for each field in which they differ.</summary>
    /// <param name="siblings">The values, one or more.</param>
    public SiblingChoice(IReadOnlyList<JsonElement> siblings)
    {
        _comparisonTreeRoot = Compare("", [.. siblings.Select(sibling => (JsonElement?)sibling)]);
    }

    /// <summary>The fields in which the siblings differ.</summary>
    public IReadOnlyList<SiblingField> Fields => _fields;

    /// <summary>
    /// For each of <see cref="Fields"/>, the index of the sibling whose value is selected, or <see cref="ArrayUnionIndex"/> for the union
    /// of the siblings' arrays.
    /// </summary>
    public IReadOnlyList<int> ChosenSiblingByField => _chosenSiblingByField;

    /// <summary>The resolved value as JSON, according to the current selections.</summary>
    public string ResolvedJson
    {
        get
        {
            var json = new StringBuilder();
            TryAppendJson(json, _comparisonTreeRoot);
            return json.ToString();
        }
    }

    /// <summary>Selects a sibling's version of a field.</summary>
    /// <param name="field">The field's index in <see cref="Fields"/>.</param>
    /// <param name="sibling">The sibling's index, or <see cref="ArrayUnionIndex"/> if the field has a union.</param>
    public void Pick(int field, int sibling)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(sibling, _fields[field].Merged is null ? 0 : ArrayUnionIndex);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(sibling, _fields[field].Values.Count);
        _chosenSiblingByField[field] = sibling;
    }

    private Part Compare(string path, IReadOnlyList<JsonElement?> values)
    {
        if (values.All(value => value is { } present && values[0] is { } first && JsonEquality.AreEqual(present, first)))
        {
            return new Same(TextOf(values[0]!.Value));
        }

        if (values.All(value => value is { ValueKind: JsonValueKind.Object }))
        {
            // If an object has duplicate property names, the last one wins, as in most JSON parsers.
            var members = values.Select(value => value!.Value.EnumerateObject().GroupBy(member => member.Name, StringComparer.Ordinal)
                .ToDictionary(same => same.Key, same => same.Last(), StringComparer.Ordinal)).ToList();
            var parts = new List<(string Name, Part Value)>();
            foreach (var member in members.SelectMany(known => known.Values).DistinctBy(member => member.Name, StringComparer.Ordinal))
            {
                var versions = members.Select(known => known.TryGetValue(member.Name, out var found) ? found.Value : (JsonElement?)null);
                var rawName = Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(member));
                parts.Add((rawName, Compare(ValuePath.OfProperty(path, member.Name), [.. versions])));
            }

            return new Members(parts);
        }

        var present = values.OfType<JsonElement>().ToList();
        var merged = present.Count > 1 && present.TrueForAll(value => value.ValueKind == JsonValueKind.Array)
            ? SiblingMerge.Unite(present)
            : null;
        _fields.Add(new(path, [.. values.Select(value => value is { } element ? TextOf(element) : null)], merged));
        _chosenSiblingByField.Add(merged is null ? values.Index().First(value => value.Item is not null).Index : ArrayUnionIndex);
        return new Differing(_fields.Count - 1);
    }

    /// <summary>
    /// Appends a part's JSON. Returns false if the selected sibling lacks the part, so that the property must be omitted.
    /// </summary>
    private bool TryAppendJson(StringBuilder json, Part part) => part switch
    {
        Same same => TryAppendText(json, same.Json),
        Differing differing => TryAppendText(json, FindChosenJson(differing.Field)),
        Members members => TryAppendObject(json, members),
    };

    private static bool TryAppendText(StringBuilder json, string? text)
    {
        json.Append(text);
        return text is not null;
    }

    private string? FindChosenJson(int fieldIndex)
    {
        var field = _fields[fieldIndex];
        var pick = _chosenSiblingByField[fieldIndex];
        return pick == ArrayUnionIndex ? field.Merged : field.Values[pick];
    }

    private bool TryAppendObject(StringBuilder json, Members members)
    {
        json.Append('{');
        var isFirst = true;
        foreach (var (name, value) in members.Parts)
        {
            var before = json.Length;
            json.Append(isFirst ? "\"" : ",\"").Append(name).Append("\":");
            var isWritten = TryAppendJson(json, value);
            if (isWritten)
            {
                isFirst = false;
            }
            else
            {
                json.Length = before;
            }
        }

        json.Append('}');
        return true;
    }

    private static string TextOf(JsonElement value) => Encoding.UTF8.GetString(CompactJson.Of(value).Span);

    private closed record Part;

    private sealed record Same(string Json) : Part;

    private sealed record Differing(int Field) : Part;

    private sealed record Members(IReadOnlyList<(string Name, Part Value)> Parts) : Part;
}
