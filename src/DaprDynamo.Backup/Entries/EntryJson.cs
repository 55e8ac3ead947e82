using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Entries;

/// <summary>
/// Converts an entry to and from the JSON object that backups and exports contain. A key with one value is
/// <c>{"key":"a","value":1,"expiresAt":"2030-01-31T12:00:00Z"}</c>, where the expiry is optional. A key with several values is
/// <c>{"key":"a","siblings":[{"value":1},{"value":2,"expiresAt":"2030-01-31T12:00:00Z"}]}</c>. Values keep their exact bytes.
/// </summary>
public static class EntryJson
{
    /// <summary>The maximum nesting depth of an entry: that of a value, plus the entry, the list of siblings and one sibling.</summary>
    public const int MaxDepth = KeyApi.MaxValueDepth + 3;

    /// <summary>
    /// The maximum size of an entry's JSON in a backup, in bytes. It holds the 8 MiB of siblings that each of a key's at most 16 replicas
    /// can accept independently, and 1 MiB of JSON around them.
    /// </summary>
    public const int MaxSizeBytes = ((16 * 8) + 1) * 1024 * 1024;

    /// <summary>
    /// The property that replaces <c>value</c> in an export for reading. Such a value is not the stored one, and under this name no release
    /// imports it.
    /// </summary>
    internal const string DecodedValueName = "decodedValue";

    private const string NoSiblingsError = "'siblings' must be an array that is not empty.";

    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = MaxDepth };
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = ApiJson.Encoder, SkipValidation = true };

    /// <summary>Writes an entry as UTF-8 JSON on one line, without a line break at the end.</summary>
    /// <param name="decode">Converts a key's stored value to the one to write as <see cref="DecodedValueName"/>; null for none.</param>
    public static void Write(Entry entry, IBufferWriter<byte> output, Func<string, RawJson, RawJson>? decode = null)
    {
        using var writer = new Utf8JsonWriter(output, WriterOptions);
        writer.WriteStartObject();
        writer.WriteString("key", entry.Key);
        if (entry.Values is [var only])
        {
            WriteValue(writer, entry.Key, decode, only);
        }
        else
        {
            writer.WriteStartArray("siblings");
            foreach (var sibling in entry.Values)
            {
                writer.WriteStartObject();
                WriteValue(writer, entry.Key, decode, sibling);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    /// <summary>Parses one entry. Unknown and duplicate properties are errors, so that nothing in a file is ignored silently.</summary>
    /// <param name="utf8">One JSON object, with any formatting. The result does not refer to this memory.</param>
    /// <param name="allowsDelete">Whether the list of siblings may be empty.</param>
    /// <exception cref="JsonException">The text is not an entry. The message names the cause.</exception>
    public static Entry Parse(ReadOnlySpan<byte> utf8, bool allowsDelete = false)
    {
        try
        {
            var reader = Utf8.IsValid(utf8) ? new Utf8JsonReader(utf8, ReaderOptions) : throw new JsonException();
            reader.Read();
            var entry = ReadObject(ref reader, isSibling: false).ToEntry();

            // Read past the closing brace, so that the reader throws if anything follows the object.
            reader.Read();
            return entry.Values.Count > 0 || allowsDelete ? entry : throw new JsonException(NoSiblingsError);
        }
        catch (JsonException failure)
        {
            throw new JsonException(JsonInput.FindError(utf8, MaxDepth) ?? failure.Message, failure);
        }
    }

    private static void WriteValue(Utf8JsonWriter writer, string key, Func<string, RawJson, RawJson>? decode, EntryValue value)
    {
        var json = decode is null ? value.Json : decode(key, value.Json);
        writer.WritePropertyName(decode is null ? "value" : DecodedValueName);
        writer.WriteRawValue(json.Utf8.Span, skipInputValidation: true);
        if (value.ExpiresAt is { } expiry)
        {
            writer.WriteString("expiresAt", expiry.UtcDateTime);
        }
    }

    private static Properties ReadObject(ref Utf8JsonReader reader, bool isSibling)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException(isSibling ? "Each sibling must be a JSON object." : "An entry must be a JSON object.");
        }

        var found = default(Properties);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = ReadString(ref reader);
            reader.Read();
            found = name switch
            {
                "value" when found.Value is null => found with { Value = ReadValue(ref reader) },
                "expiresAt" when found.ExpiresAt is null => found with { ExpiresAt = ReadExpiry(ref reader) },
                "key" when !isSibling && found.Key is null => found with { Key = ReadKey(ref reader) },
                "siblings" when !isSibling && found.Siblings is null => found with { Siblings = ReadSiblings(ref reader) },
                _ => throw new JsonException(
                    $"The property '{name}' is unknown or repeated. "
                    + "An entry has 'key', and either 'value' with an optional 'expiresAt', or 'siblings'."),
            };
        }

        return found;
    }

    private static List<EntryValue> ReadSiblings(ref Utf8JsonReader reader)
    {
        var siblings = new List<EntryValue>();
        var isArray = reader.TokenType == JsonTokenType.StartArray;
        while (isArray && reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            siblings.Add(ReadObject(ref reader, isSibling: true).ToValue());
        }

        return isArray ? siblings : throw new JsonException(NoSiblingsError);
    }

    private static RawJson ReadValue(ref Utf8JsonReader reader)
    {
        var compact = new ArrayBufferWriter<byte>();
        CompactJson.Copy(ref reader, compact);
        return new RawJson(compact.WrittenMemory);
    }

    private static string ReadKey(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.String ? ReadString(ref reader) : throw new JsonException("'key' must be a string.");

    private static DateTimeOffset? ReadExpiry(ref Utf8JsonReader reader)
    {
        var text = reader.TokenType == JsonTokenType.String ? ReadString(ref reader) : ReadValue(ref reader).ToString();
        return reader.TokenType == JsonTokenType.Null || ExpiryParser.MeansNever(text)
            ? null
            : ExpiryParser.Parse(text) ?? throw new JsonException($"'expiresAt' must be {ExpiryParser.Expectation}.");
    }

    private static string ReadString(ref Utf8JsonReader reader)
    {
        CompactJson.RequireWholeCharacters(ref reader);
        return reader.GetString()!;
    }

    /// <summary>The properties that were found in the JSON object of an entry or of one sibling. Absent ones are null.</summary>
    private readonly record struct Properties(string? Key, RawJson? Value, DateTimeOffset? ExpiresAt, List<EntryValue>? Siblings)
    {
        internal EntryValue ToValue() => new(Value ?? throw new JsonException("The property 'value' is missing."), ExpiresAt);

        internal Entry ToEntry()
        {
            if (Siblings is not null && (Value is not null || ExpiresAt is not null))
            {
                throw new JsonException("An entry with 'siblings' cannot have 'value' or 'expiresAt' itself.");
            }

            return new Entry(Key ?? throw new JsonException("The property 'key' is missing."), Siblings ?? [ToValue()]);
        }
    }
}
