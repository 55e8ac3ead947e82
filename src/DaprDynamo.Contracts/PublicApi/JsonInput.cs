using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>Prepares JSON that a person wrote or saved: converts it to UTF-8, and explains why it is invalid.</summary>
internal static class JsonInput
{
    /// <summary>
    /// Removes a byte order mark, and converts UTF-16 and UTF-32 to UTF-8. Without a mark, the encoding is detected from the zero bytes of
    /// the first character, which is ASCII in JSON (RFC 4627, section 3). The text need not be JSON.
    /// </summary>
    /// <param name="input">The bytes of a file, pipe or request body.</param>
    /// <returns>Valid UTF-8. It is a slice of <paramref name="input"/> if that is UTF-8 already.</returns>
    /// <exception cref="JsonException">The input is not valid Unicode. The message names the cause.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> input)
    {
        var utf8 = DetectUtf16OrUtf32(input.Span) is { } encoding ? Transcode(input.Span, encoding) : input;
        if (utf8.Span.StartsWith(Encoding.UTF8.Preamble))
        {
            utf8 = utf8[Encoding.UTF8.Preamble.Length..];
        }

        return FindEncodingError(utf8.Span) is { } error ? throw new JsonException(error) : utf8;
    }

    /// <summary>Checks that a text is exactly one JSON value that the store accepts.</summary>
    /// <param name="utf8">The text, as <see cref="ToUtf8"/> returns it.</param>
    /// <param name="maxDepth">The maximum nesting depth, including any levels around the value.</param>
    /// <returns>
    /// A message with the cause of the first error and its line and column, such as "Invalid JSON at line 1, column 7: a trailing comma
    /// is not allowed." Both count from 1, and columns count characters. Null if the text is valid.
    /// </returns>
    public static string? FindError(ReadOnlySpan<byte> utf8, int maxDepth = KeyApi.MaxValueDepth) =>
        utf8.Trim(JsonDiagnosis.WhiteSpace).IsEmpty
            ? "Invalid JSON: the input is empty."
            : FindEncodingError(utf8) ?? FindSyntaxError(utf8, maxDepth)?.Message;

    /// <summary>Checks the syntax as <see cref="FindError"/> does, for a caller that needs the position or the cause separately.</summary>
    /// <param name="utf8">Valid UTF-8, as <see cref="ToUtf8"/> returns it. An empty text counts as incomplete.</param>
    /// <param name="maxDepth">The maximum nesting depth, including any levels around the value.</param>
    /// <returns>The first error; null if the text is exactly one JSON value.</returns>
    public static JsonSyntaxError? FindSyntaxError(ReadOnlySpan<byte> utf8, int maxDepth = KeyApi.MaxValueDepth)
    {
        if (JsonDiagnosis.Of(utf8, maxDepth) is not { } error)
        {
            return null;
        }

        var (line, column) = PositionOf(utf8, error.Offset);
        return new JsonSyntaxError(line, column, error.Cause, error.IsIncomplete);
    }

    private static Encoding? DetectUtf16OrUtf32(ReadOnlySpan<byte> input) => input switch
    {
        [0xFF, 0xFE, 0, 0, ..] or [not 0, 0, 0, 0, ..] => new UTF32Encoding(bigEndian: false, false, throwOnInvalidCharacters: true),
        [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, not 0, ..] => new UTF32Encoding(bigEndian: true, false, throwOnInvalidCharacters: true),
        [0xFF, 0xFE, ..] or [not 0, 0, ..] => new UnicodeEncoding(bigEndian: false, false, throwOnInvalidBytes: true),
        [0xFE, 0xFF, ..] or [0, not 0, ..] => new UnicodeEncoding(bigEndian: true, false, throwOnInvalidBytes: true),
        _ => null,
    };

    private static byte[] Transcode(ReadOnlySpan<byte> input, Encoding encoding)
    {
        try
        {
            return Encoding.UTF8.GetBytes(encoding.GetString(input));
        }
        catch (DecoderFallbackException invalid)
        {
            var name = encoding.WebName.ToUpperInvariant();
            throw new JsonException($"The input starts like {name}, but is not valid {name}. Save it as UTF-8.", invalid);
        }
    }

    private static string? FindEncodingError(ReadOnlySpan<byte> text)
    {
        if (Utf8.IsValid(text))
        {
            return null;
        }

        var offset = 0;
        while (Rune.DecodeFromUtf8(text[offset..], out _, out var length) == OperationStatus.Done)
        {
            offset += length;
        }

        var (line, column) = PositionOf(text, offset);
        return FormattableString.Invariant($"The input is not valid UTF-8 at line {line}, column {column} (byte 0x{text[offset]:X2}). ")
            + "It may be in a legacy encoding such as Windows-1252. Save it as UTF-8.";
    }

    private static (int Line, int Column) PositionOf(ReadOnlySpan<byte> utf8, int offset)
    {
        var before = utf8[..offset];
        return (before.Count((byte)'\n') + 1, Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1);
    }
}
