using System.Collections.Frozen;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Writes an enum value as its name, and reads any unrecognized value as the member <c>Unknown</c>. This lets a client read responses from
/// a newer node, which may send enum values that the client does not know.
/// </summary>
/// <typeparam name="TEnum">An enum with a member named <c>Unknown</c>.</typeparam>
public class TolerantEnumConverter<TEnum> : JsonConverter<TEnum>
    where TEnum : struct, Enum
{
    private static readonly FrozenDictionary<string, TEnum> ByName =
        Enum.GetValues<TEnum>().ToFrozenDictionary(static value => value.ToString(), StringComparer.OrdinalIgnoreCase);

    private static readonly TEnum Unknown = ByName[nameof(Unknown)];

    /// <inheritdoc/>
    public override TEnum Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String)
        {
            return Parse(reader.GetString());
        }

        if (reader.TokenType == JsonTokenType.Number && reader.TryGetInt32(out var number))
        {
            var value = (TEnum)Enum.ToObject(typeof(TEnum), number);
            return Enum.IsDefined(value) ? value : Unknown;
        }

        // Skip the unrecognized value with TrySkip, because Skip throws unless the whole response is buffered. The result can be ignored:
        // the serializer has buffered this value, so TrySkip always succeeds.
        reader.TrySkip();
        return Unknown;
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TEnum value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());

    /// <inheritdoc/>
    public override TEnum ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Parse(reader.GetString());

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, TEnum value, JsonSerializerOptions options) =>
        writer.WritePropertyName(options.DictionaryKeyPolicy?.ConvertName(value.ToString()) ?? value.ToString());

    private static TEnum Parse(string? name) => name is not null && ByName.TryGetValue(name, out var value) ? value : Unknown;
}
