using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Converts an item whose attributes name their types, such as <c>{"age":{"N":"37"}}</c>, to plain JSON. Sets become arrays, and binary
/// data stays base64 text.
/// </summary>
internal static partial class DynamoDbJson
{
    // DynamoDB's numbers have 38 digits, and magnitudes from 1E-130 to 1E+126.
    private const int MaxExponent = 200;

    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = ApiJson.Encoder };

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+\-]?[0-9]+)?\z")]
    private static partial Regex JsonNumber { get; }

    /// <exception cref="FormatException">The value is not such an item. The message names the cause.</exception>
    internal static ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> item)
    {
        using var document = JsonDocument.Parse(item, ApiJson.DocumentOptions);
        var plain = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(plain, WriterOptions);
        Write(json, "M", document.RootElement);
        json.Flush();
        return plain.WrittenMemory;
    }

    /// <summary>Returns one spelling for all spellings of a JSON number, because DynamoDB compares number keys by value.</summary>
    /// <returns>Decimal digits without an exponent or needless zeros; null if the number is far outside DynamoDB's range.</returns>
    internal static string? ToKey(string number)
    {
        var parts = number.TrimStart('-').Split('e', 'E');
        var exponentText = parts is [_, var given] ? given : "0";
        var isInteger = int.TryParse(exponentText, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var exponent);
        if (!isInteger || exponent is < -MaxExponent or > MaxExponent)
        {
            return null;
        }

        var padding = new string('0', Math.Abs(exponent));
        var digits = padding + parts[0].Replace(".", "", StringComparison.Ordinal) + padding;
        var point = padding.Length + parts[0].Split('.')[0].Length + exponent;
        var plain = $"{digits[..point].TrimStart('0').PadLeft(1, '0')}.{digits[point..].TrimEnd('0')}".TrimEnd('.');
        return number.StartsWith('-') && plain != "0" ? $"-{plain}" : plain;
    }

    private static void WriteAttribute(Utf8JsonWriter json, JsonElement attribute)
    {
        if (attribute.ValueKind != JsonValueKind.Object || attribute.GetPropertyCount() != 1)
        {
            throw new FormatException($"{ImportMessage.Quote(attribute.GetRawText())} is not a DynamoDB attribute with a type.");
        }

        var typed = attribute.EnumerateObject().First();
        Write(json, typed.Name, typed.Value);
    }

    private static void Write(Utf8JsonWriter json, string type, JsonElement value)
    {
        switch (type, value.ValueKind)
        {
            case ("S" or "B", JsonValueKind.String) or ("BOOL", JsonValueKind.True or JsonValueKind.False):
                value.WriteTo(json);
                break;
            case ("N", JsonValueKind.String) when JsonNumber.IsMatch(value.GetString()!):
                json.WriteRawValue(value.GetString()!);
                break;
            case ("NULL", JsonValueKind.True):
                json.WriteNullValue();
                break;
            case ("M", JsonValueKind.Object):
                json.WriteStartObject();
                foreach (var property in value.EnumerateObject())
                {
                    json.WritePropertyName(property.Name);
                    WriteAttribute(json, property.Value);
                }

                json.WriteEndObject();
                break;
            case ("L", JsonValueKind.Array):
                WriteArray(json, value, item => WriteAttribute(json, item));
                break;
            case ("SS" or "NS" or "BS", JsonValueKind.Array):
                WriteArray(json, value, item => Write(json, type[..1], item));
                break;
            default:
                throw new FormatException($"The DynamoDB type {ImportMessage.Quote(type)} cannot be {ImportMessage.Describe(value)}.");
        }
    }

    private static void WriteArray(Utf8JsonWriter json, JsonElement array, Action<JsonElement> writeItem)
    {
        json.WriteStartArray();
        foreach (var item in array.EnumerateArray())
        {
            writeItem(item);
        }

        json.WriteEndArray();
    }
}
