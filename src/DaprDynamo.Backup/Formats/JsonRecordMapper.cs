using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Turns the records of a JSON file into entries. A value keeps its exact numbers and escapes.</summary>
internal sealed class JsonRecordMapper(ImportOptions options, KeySpellingEvidence keySpelling, ImportNotes notes)
{
    private bool _isFirst = true;

    // Notes quote only this spelling, so that their number is bounded.
    private string? _firstOtherSpelling;

    /// <summary>Maps one valid JSON value.</summary>
    /// <exception cref="ImportException">The first record of an export is no entry, so the file is probably not an export.</exception>
    internal ParsedRecord Map(RecordPosition position, ReadOnlyMemory<byte> json)
    {
        var isFirst = _isFirst;
        _isFirst = false;
        if (options.KeyField is { } keyField)
        {
            return MapRecord(position, json, keyField);
        }

        var parsed = ParsedRecord.OfEntryJson(position, json.Span);
        if (isFirst && parsed.Problem is not null)
        {
            RequireShapeOfExport(position, json.Span);
        }

        return parsed;
    }

    private static List<string> NamesIn(JsonElement record) => [.. record.EnumerateObject().Select(property => property.Name)];

    private static string Describe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "an array",
        _ => ImportMessage.Quote(value.GetRawText()),
    };

    /// <summary>Returns the text of a string or a whole number. 12.0 is rejected, because it would not give the key 12.</summary>
    private static string? ReadKey(JsonElement key) => key.ValueKind switch
    {
        JsonValueKind.String => key.GetString(),
        JsonValueKind.Number when !key.GetRawText().AsSpan().ContainsAny('.', 'e', 'E') => key.GetRawText(),
        _ => null,
    };

    private ParsedRecord MapRecord(RecordPosition position, ReadOnlyMemory<byte> json, string keyField)
    {
        using var document = JsonDocument.Parse(json, ApiJson.DocumentOptions);
        var record = document.RootElement;
        if (record.ValueKind != JsonValueKind.Object)
        {
            return ParsedRecord.Invalid(position, $"A record must be a JSON object, not {Describe(record)}.");
        }

        var names = NamesIn(record);
        var matches = FindKey(position, names, keyField);
        if (matches is not [var index])
        {
            var name = ImportMessage.Quote(keyField);
            var others = names.Count == 0 ? "" : $" It has {ImportMessage.QuoteAll(names)}.{JsonOutline.AdviseOnWrapper(json.Span)}";
            return ParsedRecord.Invalid(
                position, matches.Count == 0 ? $"The record has no property {name}.{others}" : $"The record has {name} more than once.");
        }

        var property = record.EnumerateObject().ElementAt(index);
        return ReadKey(property.Value) is { } key
            ? ParsedRecord.OfValue(position, key, CompactJson.Of(record))
            : ParsedRecord.Invalid(
                position,
                $"The key {ImportMessage.Quote(property.Name)} must be a string or a whole number, not {Describe(property.Value)}.");
    }

    /// <returns>The indexes of the properties that count as the key.</returns>
    private IReadOnlyList<int> FindKey(RecordPosition position, List<string> names, string keyField)
    {
        var matches = FieldNames.FindAll(names, keyField);
        if (matches is not [var index])
        {
            return matches;
        }

        if (names[index] == keyField)
        {
            keySpelling.AddRecord(keyField, names);
            return matches;
        }

        if (!keySpelling.TryAccept(keyField, names[index]))
        {
            return [];
        }

        _firstOtherSpelling ??= names[index];
        notes.Add(
            position.Line,
            $"The record has no property {ImportMessage.Quote(keyField)}, so its key was taken from "
            + $"{ImportMessage.Quote(_firstOtherSpelling)} or a similar name.");
        return matches;
    }

    private void RequireShapeOfExport(RecordPosition position, ReadOnlySpan<byte> json)
    {
        if (!json.StartsWith((byte)'{'))
        {
            return;
        }

        var names = JsonOutline.Of(json).ConvertAll(property => property.Name);
        if (!names.Contains("key") || !(names.Contains("value") || names.Contains("siblings")))
        {
            throw new ImportException(
                position,
                $"The record does not have 'key' and 'value', as an export does. Set {options.Names.Key} to the property that holds the "
                + $"keys. The properties are {ImportMessage.QuoteAll(names)}.{JsonOutline.AdviseOnWrapper(json)}")
            {
                KeyCandidates = names,
            };
        }
    }
}
