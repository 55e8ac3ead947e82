using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>The kind of token in a line of formatted JSON.</summary>
public enum JsonLineKind
{
    /// <summary>A string.</summary>
    Text,

    /// <summary>A number.</summary>
    Number,

    /// <summary><c>true</c>, <c>false</c>, <c>null</c>, or an empty object or array.</summary>
    Literal,

    /// <summary>The opening bracket of an object or array.</summary>
    Begin,

    /// <summary>The closing bracket of an object or array.</summary>
    End,
}

/// <summary>
/// A line of formatted JSON, stored as offsets into the value's bytes. It is kept small because the largest values have half a million
/// lines.
/// </summary>
/// <param name="Kind">The kind of token in the line.</param>
/// <param name="Depth">The nesting depth.</param>
/// <param name="PropertyNameOffset">The offset of the property name; -1 if there is none.</param>
/// <param name="Start">The offset of the token.</param>
/// <param name="Length">The token's length in bytes or, for an opening bracket, the number of items in the object or array.</param>
public readonly record struct JsonLine(JsonLineKind Kind, int Depth, int PropertyNameOffset, int Start, int Length)
{
    /// <summary>For an opening bracket, the index of the line with the closing bracket; otherwise 0.</summary>
    public int ClosingLineIndex { get; init; }

    /// <summary>Whether a comma follows.</summary>
    public bool HasComma { get; init; }
}

/// <summary>
/// Splits a value into lines for the viewer. The text of a line is decoded only when the line is rendered. Objects and arrays can be
/// collapsed to one line.
/// </summary>
public sealed class JsonLines
{
    private const int MaxTextLength = 1000;

    private readonly ReadOnlyMemory<byte> _json;
    private readonly List<JsonLine> _lines = [];

    private JsonLines(ReadOnlyMemory<byte> json) => _json = json;

    /// <summary>All lines, in order.</summary>
    public IReadOnlyList<JsonLine> All => _lines;

    /// <summary>Splits a value into lines.</summary>
    public static JsonLines Of(JsonElement value)
    {
        var lines = new JsonLines(CompactJson.Of(value));
        lines.Read();
        return lines;
    }

    /// <summary>Returns a line's property name with its quotation marks; null if it has none.</summary>
    public string? NameOf(JsonLine line)
    {
        if (line.PropertyNameOffset < 0)
        {
            return null;
        }

        // The property name ends one byte before the value starts, because only a colon separates them in compact JSON.
        return DecodeTruncated(line.PropertyNameOffset, line.Start - 1 - line.PropertyNameOffset);
    }

    /// <summary>
    /// Returns the text of a line's token: a scalar value, or an opening or closing bracket. Very long text is truncated.
    /// </summary>
    public string TextOf(JsonLine line) =>
        line.Kind is JsonLineKind.Begin or JsonLineKind.End ? DecodeTruncated(line.Start, 1) : DecodeTruncated(line.Start, line.Length);

    /// <summary>Returns the indexes of the lines that are visible when some objects or arrays are collapsed.</summary>
    /// <param name="folded">The indexes of the opening lines of the collapsed objects and arrays.</param>
    public IReadOnlyList<int> VisibleLines(IReadOnlySet<int> folded)
    {
        var shown = new List<int>(folded.Count == 0 ? _lines.Count : 64);
        for (var number = 0; number < _lines.Count; number++)
        {
            shown.Add(number);
            if (folded.Contains(number))
            {
                number = _lines[number].ClosingLineIndex;
            }
        }

        return shown;
    }

    /// <summary>Whether a line holds a string, a number, <c>true</c>, <c>false</c> or <c>null</c>.</summary>
    internal bool IsScalar(JsonLine line) => _json.Span[line.Start] is not ((byte)'{' or (byte)'}' or (byte)'[' or (byte)']');

    /// <summary>Like <see cref="NameOf"/>, but never truncated.</summary>
    internal string? WholeNameOf(JsonLine line) =>
        line.PropertyNameOffset < 0 ? null : Encoding.UTF8.GetString(_json.Span[line.PropertyNameOffset..(line.Start - 1)]);

    /// <summary>Like <see cref="TextOf"/>, but never truncated.</summary>
    internal string WholeTextOf(JsonLine line) =>
        Encoding.UTF8.GetString(_json.Span.Slice(line.Start, line.Kind == JsonLineKind.Begin ? 1 : line.Length));

    private string DecodeTruncated(int start, int length)
    {
        var text = Encoding.UTF8.GetString(_json.Span.Slice(start, Math.Min(length, MaxTextLength)));
        return length <= MaxTextLength ? text : $"{text.TrimEnd('\uFFFD')}… ({length:N0} bytes)";
    }

    private void Read()
    {
        var reader = new Utf8JsonReader(_json.Span, new JsonReaderOptions { MaxDepth = KeyApi.MaxAnswerDepth });
        var open = new Stack<int>();
        var name = -1;
        while (reader.Read())
        {
            var start = (int)reader.TokenStartIndex;
            switch (reader.TokenType)
            {
                case JsonTokenType.PropertyName:
                    name = start;
                    continue;
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    CountItemInParent(open);
                    open.Push(_lines.Count);
                    _lines.Add(new(JsonLineKind.Begin, open.Count - 1, name, start, 0));
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    CloseObjectOrArray(open.Pop(), start);
                    break;
                default:
                    CountItemInParent(open);
                    _lines.Add(new(KindOf(reader.TokenType), open.Count, name, start, (int)reader.BytesConsumed - start));
                    break;
            }

            name = -1;
        }
    }

    /// <summary>Counts a new item in the enclosing object or array, and adds a comma to the previous item.</summary>
    private void CountItemInParent(Stack<int> open)
    {
        if (open.TryPeek(out var parent))
        {
            if (_lines[parent].Length > 0)
            {
                _lines[^1] = _lines[^1] with { HasComma = true };
            }

            _lines[parent] = _lines[parent] with { Length = _lines[parent].Length + 1 };
        }
    }

    private void CloseObjectOrArray(int openingLineIndex, int closingBracketOffset)
    {
        var line = _lines[openingLineIndex];
        if (line.Length == 0)
        {
            _lines[openingLineIndex] = line with { Kind = JsonLineKind.Literal, Length = 2 };
            return;
        }

        _lines[openingLineIndex] = line with { ClosingLineIndex = _lines.Count };
        _lines.Add(new(JsonLineKind.End, line.Depth, -1, closingBracketOffset, 1));
    }

    private static JsonLineKind KindOf(JsonTokenType token) => token switch
    {
        JsonTokenType.String => JsonLineKind.Text,
        JsonTokenType.Number => JsonLineKind.Number,
        _ => JsonLineKind.Literal,
    };
}
