using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace DaprDynamo.Core.Filtering;

/// <summary>How two operands of a filter compare.</summary>
[Flags]
internal enum Relation
{
    Less = 1,
    Equal = 2,
    Greater = 4,

    /// <summary>They differ, and have no order. Only numbers, strings and instants have one, and only among themselves.</summary>
    Unordered = 8,
}

/// <summary>A value that a filter compares, by the rules of RFC 9535, section 2.3.5.2.2. The default is that of a missing path.</summary>
internal readonly ref struct JsonOperand(JsonValueKind kind, ReadOnlySpan<byte> content)
{
    // Far more than the longest time that the reader accepts.
    private const int MaxTimeSizeBytes = 64;

    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = 256 };

    private static readonly SearchValues<byte> NumberCharacters = SearchValues.Create("0123456789+-.eE"u8);

    internal JsonValueKind Kind { get; } = kind;

    /// <summary>The text of a string, without quotation marks or escapes; otherwise the JSON.</summary>
    internal ReadOnlySpan<byte> Content { get; } = content;

    /// <summary>The UTC ticks of a string that <see cref="ToInstant"/> has parsed.</summary>
    private long? Instant { get; init; }

    /// <param name="json">One valid value without surrounding white space; empty for a missing path.</param>
    internal static JsonOperand Of(ReadOnlySpan<byte> json) => json switch
    {
        [] => default,
        [(byte)'"', .. var text, _] => new(JsonValueKind.String, text.Contains((byte)'\\') ? Unescape(ReaderOf(json)) : text),
        [(byte)'{', ..] => new(JsonValueKind.Object, json),
        [(byte)'[', ..] => new(JsonValueKind.Array, json),
        [(byte)'t', ..] => new(JsonValueKind.True, json),
        [(byte)'f', ..] => new(JsonValueKind.False, json),
        [(byte)'n', ..] => new(JsonValueKind.Null, json),
        _ => new(JsonValueKind.Number, json),
    };

    /// <summary>Returns the name of the member at which a reader is, without escapes.</summary>
    internal static ReadOnlySpan<byte> NameAt(scoped ref Utf8JsonReader reader) =>
        reader.ValueIsEscaped ? Unescape(reader) : reader.ValueSpan;

    /// <summary>Compares UTF-8 as <see cref="StringComparison.OrdinalIgnoreCase"/> does, by which .NET's serializer finds names.</summary>
    /// <param name="known">A text of a filter, which limits the work.</param>
    internal static bool AreEqualIgnoringCase(ReadOnlySpan<byte> known, ReadOnlySpan<byte> other)
    {
        // No character outside ASCII equals one inside it, and the other case of a character is never twice as long.
        if (other.Length > 2 * known.Length || Ascii.IsValid(known))
        {
            return Ascii.EqualsIgnoreCase(known, other);
        }

        Span<char> left = stackalloc char[known.Length];
        Span<char> right = stackalloc char[other.Length];
        return left[..Encoding.UTF8.GetChars(known, left)].Equals(
            right[..Encoding.UTF8.GetChars(other, right)], StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Writes a number as <c>Sign × 0.Digits × 10^Exponent</c>, without leading or trailing zeros.</summary>
    internal static (int Sign, string Digits, double Exponent) Normalize(ReadOnlySpan<byte> number)
    {
        var exponentAt = number.IndexOfAny("eE"u8);
        var parts = Encoding.ASCII.GetString(exponentAt < 0 ? number : number[..exponentAt]).TrimStart('-', '+').Split('.');
        var digits = string.Concat(parts).TrimStart('0');
        var fractionLength = parts is [_, var fraction] ? fraction.Length : 0;
        var written = exponentAt < 0 ? 0 : ParseDouble(number[(exponentAt + 1)..]);
        var sign = number[0] == '-' ? -1 : 1;
        return (digits.Length == 0 ? 0 : sign, digits.TrimEnd('0'), written + digits.Length - fractionLength);
    }

    /// <summary>Turns a string such as <c>"5"</c> or <c>"+05.0"</c> into a number. Anything else stays as it is.</summary>
    internal JsonOperand ToNumberIfNumeric() => Kind == JsonValueKind.String && !Content.ContainsAnyExcept(NumberCharacters)
        && double.TryParse(Content, NumberStyles.Float, CultureInfo.InvariantCulture, out _) ? new(JsonValueKind.Number, Content) : this;

    /// <summary>Parses an RFC 3339 string. Anything else counts as missing, including a time without an offset.</summary>
    internal JsonOperand ToInstant()
    {
        var hasOffset = Content is [.., (byte)'Z' or (byte)'z'] or [.., (byte)'+' or (byte)'-', _, _, (byte)':', _, _];
        var isPlain = Content.Length <= MaxTimeSizeBytes && !Content.ContainsAnyExceptInRange((byte)'+', (byte)'z')
            && !Content.Contains((byte)'\\');
        if (Kind != JsonValueKind.String || !hasOffset || !isPlain)
        {
            return default;
        }

        Span<byte> json = stackalloc byte[Content.Length + 2];
        json[0] = json[^1] = (byte)'"';
        Ascii.ToUpper(Content, json[1..^1], out _);
        return ReaderOf(json).TryGetDateTimeOffset(out var time) ? this with { Instant = time.UtcTicks } : default;
    }

    internal Relation RelationTo(JsonOperand other) => Kind switch
    {
        _ when Kind != other.Kind => Relation.Unordered,
        JsonValueKind.String when Instant is { } instant => RelationOf(instant.CompareTo(other.Instant)),

        // The order of UTF-8 bytes is that of Unicode scalar values.
        JsonValueKind.String => RelationOf(Content.SequenceCompareTo(other.Content)),
        _ when Content.SequenceEqual(other.Content) => Relation.Equal,
        JsonValueKind.Number => RelationOf(CompareNumbers(Content, other.Content)),
        _ => AreDeeplyEqual(Content, other.Content) ? Relation.Equal : Relation.Unordered,
    };

    /// <summary>Compares with a literal that is marked with <c>~</c>.</summary>
    internal Relation LenientRelationTo(JsonOperand literal) => literal.Kind switch
    {
        JsonValueKind.Number => ToNumberIfNumeric().RelationTo(literal),
        _ => Kind == JsonValueKind.String && AreEqualIgnoringCase(literal.Content, Content) ? Relation.Equal : Relation.Unordered,
    };

    /// <summary>Returns the text of the reader's string. One with an unpaired surrogate has no UTF-8, and stays as it is written.</summary>
    private static ReadOnlySpan<byte> Unescape(Utf8JsonReader reader)
    {
        var text = new byte[reader.ValueSpan.Length];
        try
        {
            return text.AsSpan(0, reader.CopyString(text));
        }
        catch (InvalidOperationException)
        {
            return reader.ValueSpan;
        }
    }

    private static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        return reader;
    }

    private static Relation RelationOf(int order) => order switch
    {
        < 0 => Relation.Less,
        0 => Relation.Equal,
        _ => Relation.Greater,
    };

    /// <summary>Rounding keeps the order, so only numbers with the same double need their digits compared, as large IDs do.</summary>
    private static int CompareNumbers(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (Utf8Parser.TryParse(left, out long whole, out var used) && used == left.Length
            && Utf8Parser.TryParse(right, out long otherWhole, out used) && used == right.Length)
        {
            return whole.CompareTo(otherWhole);
        }

        var order = ParseDouble(left).CompareTo(ParseDouble(right));
        if (order != 0)
        {
            return order;
        }

        var (one, other) = (Normalize(left), Normalize(right));
        if (one.Sign != other.Sign)
        {
            return one.Sign.CompareTo(other.Sign);
        }

        return one.Sign * (one.Exponent == other.Exponent
            ? string.CompareOrdinal(one.Digits, other.Digits)
            : one.Exponent.CompareTo(other.Exponent));
    }

    private static double ParseDouble(ReadOnlySpan<byte> number) => double.Parse(number, NumberStyles.Float, CultureInfo.InvariantCulture);

    private static bool AreDeeplyEqual(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        try
        {
            return JsonElement.DeepEquals(JsonElement.Parse(left, DocumentOptions), JsonElement.Parse(right, DocumentOptions));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or ArgumentOutOfRangeException)
        {
            // Extreme depths and exponents, and unpaired surrogates, are equal only if they are written alike.
            return false;
        }
    }
}
