using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Builds the entry of a JSON record or CSV row whose key has been found: selects value and expiry, and decodes base64.</summary>
internal sealed class EntryBuilder
{
    private readonly ImportOptions _options;
    private readonly ImportNotes _notes;
    private bool _hasRecords;
    private bool _hasExpiryField;

    /// <exception cref="ImportException">An option lacks another one that it needs.</exception>
    internal EntryBuilder(ImportOptions options, ImportNotes notes)
    {
        var names = options.Names;
        (string Option, string Needed)? missing = options switch
        {
            { KeyField: null, ValueField: not null } => (names.Value, names.Key),
            { KeyField: null, ExpiryField: not null } => (names.Expiry, names.Key),
            { KeyField: null, Base64: not Base64Parts.None } => (names.Base64, names.Key),
            { ValueField: null } when options.Base64.HasFlag(Base64Parts.Value) => (names.Base64, names.Value),
            _ => null,
        };
        _options = missing is var (option, needed) ? throw new ImportException($"{option} also needs {needed}.") : options;
        _notes = notes;
    }

    /// <summary>Whether a record without the value's property has the empty string as its value. Otherwise, it is invalid.</summary>
    internal bool AllowsMissingValue { get; init; }

    /// <summary>The rules for the expiry of a DynamoDB item; null for other records.</summary>
    internal DynamoDbTtl? ItemTtl { get; init; }

    /// <param name="key">The key, as the file has it.</param>
    /// <param name="record">The whole record, which is an object.</param>
    internal ParsedRecord Build(RecordPosition position, string key, JsonElement record)
    {
        var (decodedKey, keyProblem) = ReadKey(key);
        var (value, valueProblem) = ReadValue(position.Line, record);
        var (expiry, expiryProblem) = ReadExpiry(position.Line, record);
        _hasRecords = true;
        return (keyProblem ?? valueProblem ?? expiryProblem) is { } problem
            ? ParsedRecord.Invalid(position, problem)
            : new(position, new Entry(decodedKey, [new EntryValue(new RawJson(value), expiry)]), null);
    }

    /// <summary>Call it after the last record. A record may lack an expiry, so only the whole file shows a misspelled name.</summary>
    /// <exception cref="ImportException">No record has the expiry's property.</exception>
    internal void Complete()
    {
        if (_options.ExpiryField is { } field && _hasRecords && !_hasExpiryField)
        {
            throw new ImportException($"{_options.Names.Expiry} names {ImportMessage.Quote(field)}, but no record has that property.");
        }
    }

    private static byte[]? DecodeBase64(string text) => Base64.IsValid(text) ? Convert.FromBase64String(text) : null;

    private static byte[] ToJsonString(string text) => JsonSerializer.SerializeToUtf8Bytes(text, ApiJson.Options);

    private (string Key, string? Problem) ReadKey(string key)
    {
        if (!_options.Base64.HasFlag(Base64Parts.Key))
        {
            return (key, null);
        }

        return DecodeBase64(key) is { } bytes && Utf8.IsValid(bytes)
            ? (Encoding.UTF8.GetString(bytes), null)
            : (key, $"The key {ImportMessage.Quote(key)} is not UTF-8 text in base64.");
    }

    private (ReadOnlyMemory<byte> Json, string? Problem) ReadValue(long line, JsonElement record)
    {
        if (_options.ValueField is not { } field)
        {
            return (CompactJson.Of(record), null);
        }

        switch (JsonPath.Find(record, field))
        {
            case null when AllowsMissingValue:
                _notes.Add(line, "The record has no value, so the key gets an empty string.");
                return (ToJsonString(""), null);
            case null:
                return (default, ImportMessage.DescribeMissingProperty(field, record));
            case { } value when !_options.Base64.HasFlag(Base64Parts.Value) || value.ValueKind == JsonValueKind.Null:
                return (CompactJson.Of(value), null);
            case { ValueKind: JsonValueKind.String } text when DecodeBase64(text.GetString()!) is { } bytes:
                return (ToJson(line, bytes), null);
            case { } other:
                return (default, $"The value {ImportMessage.Quote(field)} must be base64 text, not {ImportMessage.Describe(other)}.");
        }
    }

    /// <summary>Converts the bytes of a store that has no types. Like a CSV cell, <c>5432</c> stays a string.</summary>
    private ReadOnlyMemory<byte> ToJson(long line, byte[] bytes)
    {
        if (!Utf8.IsValid(bytes) || bytes.Contains((byte)0))
        {
            _notes.Add(line, "The value is not text, so it is stored as a data URL.");
            return ToJsonString($"data:application/octet-stream;base64,{Convert.ToBase64String(bytes)}");
        }

        if (bytes.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] && JsonInput.FindError(bytes) is null)
        {
            _notes.Add(line, "The value is a JSON object or array, so it is stored as JSON. Other text is stored as a string.");
            using var document = JsonDocument.Parse(bytes, ApiJson.DocumentOptions);
            return CompactJson.Of(document.RootElement);
        }

        return ToJsonString(Encoding.UTF8.GetString(bytes));
    }

    private (DateTimeOffset? Time, string? Problem) ReadExpiry(long line, JsonElement record)
    {
        if (_options.ExpiryField is not { } field)
        {
            return (null, null);
        }

        if (JsonPath.Find(record, field) is not { } found)
        {
            // Ignoring another spelling would store a value that never expires.
            var similar = record.ValueKind == JsonValueKind.Object
                ? record.EnumerateObject().Select(static each => each.Name).FirstOrDefault(name => FieldNames.AreSimilar(field, name))
                : null;
            if (similar is not null && ItemTtl is not null)
            {
                ItemTtl.IgnoreSimilarName(line);
                return (null, null);
            }

            return (null, similar is null ? null : $"The record has {ImportMessage.Quote(similar)}, not {ImportMessage.Quote(field)}.");
        }

        _hasExpiryField = true;
        if (ItemTtl is not null)
        {
            return (ItemTtl.Read(line, found), null);
        }

        var text = JsonPath.Unwrap(found).ToString();
        if (ExpiryParser.MeansNever(text))
        {
            return (null, null);
        }

        return ExpiryParser.Parse(text) is { } time
            ? (time, null)
            : (null, $"The expiry {ImportMessage.Quote(text)} is not {ExpiryParser.Expectation}.");
    }
}
