using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Turns the records of a JSON file into entries. A value keeps its exact numbers and escapes.</summary>
internal sealed class JsonRecordMapper(
    ImportOptions options, KnownFormat? format, KeySpellingEvidence keySpelling, ImportNotes notes, DateTimeOffset now)
{
    private readonly EntryBuilder _builder = new(options, notes)
    {
        AllowsMissingValue = format is { OmitsEmptyProperties: true },
        ItemTtl = format is { IsDynamoDb: true } ? new(now, notes) : null,
    };

    private readonly KeyPattern _keyPattern = KeyPattern.Parse(options.KeyField ?? "");
    private bool _isFirst = true;

    // Notes quote only this spelling, so that their number is bounded.
    private string? _firstOtherSpelling;

    /// <exception cref="ImportException">The first record of an export is no entry, so the file is probably not an export.</exception>
    internal ParsedRecord Map(JsonRecord record)
    {
        var isFirst = _isFirst;
        _isFirst = false;
        var (position, json) = record;
        try
        {
            json = format is { IsDynamoDb: true } ? DynamoDbJson.ToPlain(json) : json;
        }
        catch (FormatException untyped)
        {
            return ParsedRecord.Invalid(position, untyped.Message);
        }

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

    /// <inheritdoc cref="EntryBuilder.Complete"/>
    internal void Complete() => _builder.Complete();

    /// <summary>Returns the text of a string or a whole number. 12.0 is rejected, because it would not give the key 12.</summary>
    /// <remarks>DynamoDB allows every number as a key, and defines which ones are equal.</remarks>
    private KeyText ReadKey(string name, JsonElement found) => JsonPath.Unwrap(found) switch
    {
        { ValueKind: JsonValueKind.String } text => new(text.GetString(), null),
        { ValueKind: JsonValueKind.Number } number
            when format is { IsDynamoDb: true } && DynamoDbJson.ToKey(number.GetRawText()) is { } key => new(key, null),
        { ValueKind: JsonValueKind.Number } number when !number.GetRawText().AsSpan().ContainsAny('.', 'e', 'E') =>
            new(number.GetRawText(), null),
        _ => new(null, $"The key {ImportMessage.Quote(name)} must be a string or a whole number, not {ImportMessage.Describe(found)}."),
    };

    private ParsedRecord MapRecord(RecordPosition position, ReadOnlyMemory<byte> json, string keyField)
    {
        using var document = JsonDocument.Parse(json, ApiJson.DocumentOptions);
        var record = document.RootElement;
        if (record.ValueKind != JsonValueKind.Object)
        {
            return ParsedRecord.Invalid(position, $"A record must be a JSON object, not {ImportMessage.Describe(record)}.");
        }

        if (format?.LostProperty is var (lost, note) && record.TryGetProperty(lost, out var content) && content.GetRawText() != "0")
        {
            notes.AddLoss(position.Line, note);
        }

        List<string> names = [.. record.EnumerateObject().Select(property => property.Name)];
        var key = FindKey(position, names, keyField) switch
        {
            [var index] => ReadKey(names[index], record.EnumerateObject().ElementAt(index).Value),
            [] => JoinKeyParts(record, json.Span),
            _ => new KeyText(null, $"The record has {ImportMessage.Quote(keyField)} more than once."),
        };
        return key.Text is null ? ParsedRecord.Invalid(position, key.Problem!) : _builder.Build(position, key.Text, record);
    }

    /// <summary>Reads a key that is not one property of the record itself: a path, or a <see cref="KeyPattern"/>.</summary>
    private KeyText JoinKeyParts(JsonElement record, ReadOnlySpan<byte> json)
    {
        var parts = new List<string>();
        foreach (var path in _keyPattern.Paths)
        {
            var part = JsonPath.Find(record, path) is { } found
                ? ReadKey(path, found)
                : new KeyText(null, ImportMessage.DescribeMissingProperty(path, record) + JsonOutline.AdviseOnWrapper(json, options));
            if (part.Text is null)
            {
                return part;
            }

            parts.Add(part.Text);
        }

        return new KeyText(_keyPattern.Join(parts), null);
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
        if (names.Contains("key") && names.Contains(EntryJson.DecodedValueName))
        {
            throw new ImportException(
                position, "The file was exported with --decode, so it lacks the stored values. Export the keys again without that option.");
        }

        if (!names.Contains("key") || !(names.Contains("value") || names.Contains("siblings")))
        {
            throw new ImportException(
                position,
                $"The record does not have 'key' and 'value', as an export does. Set {options.Names.Key} to the property that holds the "
                + $"keys. The properties are {ImportMessage.QuoteAll(names)}.{JsonOutline.AdviseOnWrapper(json, options)}")
            {
                KeyCandidates = names,
            };
        }
    }

    /// <summary>A record's key, or the reason why it has none.</summary>
    private readonly record struct KeyText(string? Text, string? Problem);
}
