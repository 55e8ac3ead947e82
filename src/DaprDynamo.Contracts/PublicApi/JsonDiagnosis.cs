using System.Buffers;
using System.Text;
using System.Text.Json;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// Describes the first syntax error in a JSON text in words that a user understands. .NET's reader decides whether the text is valid, but
/// its messages are written for developers ("change the reader options"). This type therefore derives the cause from the text that follows
/// the last valid token.
/// </summary>
/// <param name="Offset">The position of the error, in bytes.</param>
/// <param name="Cause">The explanation of the error, as a clause without an initial capital letter or a final period.</param>
/// <param name="IsIncomplete">Whether more input could make the text valid.</param>
internal readonly record struct JsonDiagnosis(int Offset, string Cause, bool IsIncomplete = false)
{
    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdefABCDEF"u8);

    internal static ReadOnlySpan<byte> WhiteSpace => " \t\r\n"u8;

    /// <summary>Finds the first syntax error in a JSON text.</summary>
    /// <returns>The error; null if the text is valid.</returns>
    internal static JsonDiagnosis? Of(ReadOnlySpan<byte> utf8, int maxDepth)
    {
        var reader = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = maxDepth });
        var open = new Stack<JsonTokenType>();
        var previous = JsonTokenType.None;
        var consumed = 0;
        try
        {
            while (reader.Read())
            {
                if (HasUnpairedSurrogate(ref reader))
                {
                    return new((int)reader.TokenStartIndex, "the string contains an unpaired surrogate");
                }

                previous = reader.TokenType;
                consumed = (int)reader.BytesConsumed;
                if (previous is JsonTokenType.StartObject or JsonTokenType.StartArray)
                {
                    open.Push(previous);
                }
                else if (previous is JsonTokenType.EndObject or JsonTokenType.EndArray)
                {
                    open.Pop();
                }
            }

            return null;
        }
        catch (JsonException)
        {
            return IsValidPrefix(utf8, maxDepth)
                ? new(utf8.TrimEnd(WhiteSpace).Length, "the input ends before the value is complete", IsIncomplete: true)
                : ExplainSyntaxError(utf8, consumed, previous, open);
        }
    }

    private static bool HasUnpairedSurrogate(ref Utf8JsonReader reader)
    {
        try
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName)
            {
                CompactJson.RequireWholeCharacters(ref reader);
            }

            return false;
        }
        catch (JsonException)
        {
            return true;
        }
    }

    /// <summary>Returns whether more input could make the text valid.</summary>
    private static bool IsValidPrefix(ReadOnlySpan<byte> utf8, int maxDepth)
    {
        var state = new JsonReaderState(new JsonReaderOptions { MaxDepth = maxDepth });
        var reader = new Utf8JsonReader(utf8.TrimEnd(WhiteSpace), isFinalBlock: false, state);
        try
        {
            while (reader.Read())
            {
            }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static JsonDiagnosis ExplainSyntaxError(
        ReadOnlySpan<byte> utf8, int consumed, JsonTokenType previous, Stack<JsonTokenType> open)
    {
        var offset = SkipWhiteSpace(utf8, consumed);
        var isInObject = open.TryPeek(out var container) && container == JsonTokenType.StartObject;
        var isAfterValue =
            previous is not (JsonTokenType.None or JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.PropertyName);
        if (isAfterValue && open.Count > 0 && utf8[offset..] is [(byte)',', ..])
        {
            var next = SkipWhiteSpace(utf8, offset + 1);
            if (utf8[next..] is [(byte)']' or (byte)'}', ..])
            {
                return new(offset, "a trailing comma is not allowed");
            }

            offset = next;
            isAfterValue = false;
        }

        if (utf8[offset..] is [(byte)'/', (byte)'/' or (byte)'*', ..] or [(byte)'#', (byte)' ', ..])
        {
            return new(offset, "comments are not allowed");
        }

        Rune.DecodeFromUtf8(utf8[offset..], out var found, out _);
        if (ExplainInvalidCharacter(found) is { } cause)
        {
            return new(offset, cause);
        }

        if (isAfterValue)
        {
            return open.Count == 0
                ? new(offset, "only one JSON value is allowed, but a second value or other text follows it")
                : new(offset, $"expected a comma or '{(isInObject ? '}' : ']')}'");
        }

        if (found.Value == '"')
        {
            return ExplainStringError(utf8, offset);
        }

        var isName = isInObject && previous != JsonTokenType.PropertyName;
        if (isName)
        {
            return new(offset, "expected a property name in double quotes");
        }

        // Look for an invisible character after a number. The JSON reader rejects a whole valid number if the next character is not a
        // delimiter, so that character may be the real error.
        var afterNumber = utf8.Length - utf8[offset..].TrimStart("0123456789+-.eE"u8).Length;
        Rune.DecodeFromUtf8(utf8[afterNumber..], out var following, out _);
        return ExplainInvisibleCharacter(following) is { } invisible
            ? new(afterNumber, invisible)
            : new(offset, ExplainInvalidValue(utf8[offset..]));
    }

    /// <summary>Explains a character that is never valid outside a JSON string and is a common mistake, such as a single quote.</summary>
    /// <returns>The explanation; null for any other character.</returns>
    private static string? ExplainInvalidCharacter(Rune found) => found.Value switch
    {
        '\'' => "strings and property names need double quotes, not single quotes",
        >= '\u2018' and <= '\u201F' or '\u00AB' or '\u00BB' => "strings and property names need straight double quotes, not curly quotes",
        '`' => "backticks are not allowed; remove the Markdown code fence",
        '\uFEFF' => "a byte order mark is allowed only at the start",
        _ => ExplainInvisibleCharacter(found),
    };

    /// <summary>Returns the error message for an invisible character, such as a zero-width space, outside a JSON string.</summary>
    /// <returns>Null if the character is visible, or is white space that JSON allows.</returns>
    private static string? ExplainInvisibleCharacter(Rune found) => found.Value switch
    {
        ' ' or '\t' or '\r' or '\n' => null,
        _ when Rune.IsWhiteSpace(found) || Rune.IsControl(found) || found.Value == '\u200B' =>
            $"the invisible character U+{found.Value:X4} is not allowed outside a string",
        _ => null,
    };

    private static string ExplainInvalidValue(ReadOnlySpan<byte> rest)
    {
        var word = Encoding.UTF8.GetString(rest[..Math.Min(rest.Length, 16)]);
        return new string([.. word.TrimStart('-', '+').TakeWhile(char.IsLetter)]).ToUpperInvariant() switch
        {
            "NAN" or "INFINITY" or "INF" => "NaN and Infinity are not JSON numbers; use null or a string",
            "TRUE" or "FALSE" or "NULL" or "NONE" or "UNDEFINED" => "the only literals are true, false and null, in lowercase",
            _ => word switch
            {
                ['[' or '{', ..] => $"arrays and objects are nested too deeply; a value can have at most {KeyApi.MaxValueDepth} levels",
                [>= '0' and <= '9' or '-' or '+' or '.', ..] => "the number is malformed; if it is text, enclose it in double quotes",
                [] or [',' or ']' or '}' or ':', ..] => "expected a value",
                _ => "expected a value; if it is text, enclose it in double quotes",
            },
        };
    }

    /// <summary>
    /// Finds the syntax error in the JSON string that begins at <paramref name="start"/>. If the string itself is valid, the error is a
    /// missing colon after a property name.
    /// </summary>
    private static JsonDiagnosis ExplainStringError(ReadOnlySpan<byte> utf8, int start)
    {
        var offset = start + 1;
        while (offset < utf8.Length && utf8[offset] != '"')
        {
            switch (utf8[offset..])
            {
                case [< (byte)' ', ..]:
                    return new(offset, "a line break, tab or other control character in a string must be escaped, or a quote is missing");
                case [(byte)'\\', (byte)'u', _, _, _, _, ..] when !utf8.Slice(offset + 2, 4).ContainsAnyExcept(HexDigits):
                case [(byte)'\\', var escaped, ..] when "\"\\/bfnrt"u8.Contains(escaped):
                    offset += 2;
                    break;
                case [(byte)'\\', ..]:
                    return new(offset, "the escape sequence is invalid; write a backslash as two backslashes");
                default:
                    offset++;
                    break;
            }
        }

        return new(SkipWhiteSpace(utf8, Math.Min(offset + 1, utf8.Length)), "expected a colon after the property name");
    }

    private static int SkipWhiteSpace(ReadOnlySpan<byte> utf8, int offset) => utf8.Length - utf8[offset..].TrimStart(WhiteSpace).Length;
}
