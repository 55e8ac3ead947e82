using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Copies a JSON value without insignificant white space, preserving the original number formats and escapes. Values are stored, measured
/// and sent in this form.
/// </summary>
internal static class CompactJson
{
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = KeyApi.MaxAnswerDepth };

    /// <summary>Returns the compact form of a value as UTF-8.</summary>
    /// <param name="value">The value, with any formatting.</param>
    /// <exception cref="JsonException">A string in the value contains an unpaired surrogate.</exception>
    public static ReadOnlyMemory<byte> Of(JsonElement value)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value), ReaderOptions);
        reader.Read();
        var buffer = new ArrayBufferWriter<byte>();
        Copy(ref reader, buffer);
        return buffer.WrittenMemory;
    }

    /// <summary>Copies the value at the reader's position in compact form, and leaves the reader on the value's last token.</summary>
    /// <param name="reader">A reader positioned on the value's first token.</param>
    /// <param name="to">The buffer that receives the copy.</param>
    /// <exception cref="JsonException">The text is not valid JSON, or a string contains an unpaired surrogate.</exception>
    public static void Copy(ref Utf8JsonReader reader, IBufferWriter<byte> to)
    {
        ArgumentNullException.ThrowIfNull(to);
        var depth = reader.CurrentDepth;
        var afterValue = false;
        while (true)
        {
            if (afterValue && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
            {
                to.Write(","u8);
            }

            afterValue = CopyToken(ref reader, to);
            if (reader.CurrentDepth == depth && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
            {
                return;
            }

            if (!reader.Read())
            {
                throw new JsonException("The value is incomplete.");
            }
        }
    }

    /// <summary>Throws if the current token contains an unpaired surrogate, which JSON parsers handle inconsistently.</summary>
    /// <param name="reader">A reader positioned on a string or a property name.</param>
    /// <exception cref="JsonException">The token contains an unpaired surrogate.</exception>
    public static void RequireWholeCharacters(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
        {
            return;
        }

        try
        {
            _ = reader.GetString();
        }
        catch (InvalidOperationException)
        {
            throw new JsonException("A string contains an unpaired surrogate.");
        }
    }

    /// <summary>Copies the reader's current token to the buffer.</summary>
    /// <returns>True if a comma must be written between this token and a following value or property name.</returns>
    private static bool CopyToken(ref Utf8JsonReader reader, IBufferWriter<byte> to)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                to.Write("{"u8);
                return false;
            case JsonTokenType.EndObject:
                to.Write("}"u8);
                return true;
            case JsonTokenType.StartArray:
                to.Write("["u8);
                return false;
            case JsonTokenType.EndArray:
                to.Write("]"u8);
                return true;
            case JsonTokenType.PropertyName:
                CopyString(ref reader, to);
                to.Write(":"u8);
                return false;
            case JsonTokenType.String:
                CopyString(ref reader, to);
                return true;
            default:
                to.Write(reader.ValueSpan);
                return true;
        }
    }

    private static void CopyString(ref Utf8JsonReader reader, IBufferWriter<byte> to)
    {
        RequireWholeCharacters(ref reader);
        to.Write("\""u8);
        to.Write(reader.ValueSpan);
        to.Write("\""u8);
    }
}
