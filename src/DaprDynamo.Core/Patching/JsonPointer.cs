using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;

namespace DaprDynamo.Core.Patching;

/// <summary>A JSON Pointer (RFC 6901), such as <c>/session/seconds</c>. The empty pointer refers to the whole value.</summary>
public sealed class JsonPointer
{
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = Patch.MaxValueDepth };

    private readonly string[] _segments;

    private JsonPointer(string[] segments) => _segments = segments;

    internal ReadOnlySpan<string> Segments => _segments;

    /// <summary>Parses a JSON Pointer.</summary>
    /// <returns>False if the text starts with anything but a slash, or has a <c>~</c> that is not followed by 0 or 1.</returns>
    public static bool TryParse(string text, [NotNullWhen(true)] out JsonPointer? parsed)
    {
        ArgumentNullException.ThrowIfNull(text);
        var isValid = text is "" or ['/', ..];
        for (var i = text.IndexOf('~', StringComparison.Ordinal); i >= 0 && isValid; i = text.IndexOf('~', i + 1))
        {
            isValid = i + 1 < text.Length && text[i + 1] is '0' or '1';
        }

        parsed = isValid ? new([.. text.Split('/').Skip(1).Select(Unescape)]) : null;
        return isValid;
    }

    /// <summary>Finds the number that the pointer refers to. Parsing stops there, because the rest of the value may be large.</summary>
    /// <param name="json">One valid JSON value.</param>
    /// <returns>Null if the location does not exist or does not hold a number.</returns>
    public double? FindNumberIn(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        reader.Read();
        foreach (var step in _segments)
        {
            var exists = reader.TokenType == JsonTokenType.StartObject
                ? TryMoveToProperty(ref reader, step)
                : TryMoveToArrayElement(ref reader, step);
            if (!exists)
            {
                return null;
            }
        }

        return reader.TokenType == JsonTokenType.Number && reader.TryGetDouble(out var number) ? number : null;
    }

    /// <returns>Null if the segment is not a position in an array.</returns>
    internal static int? ParseIndex(string segment)
    {
        var isNumber = int.TryParse(segment, NumberStyles.None, CultureInfo.InvariantCulture, out var index);
        return isNumber && segment is not (['0', _, ..] or [.., '\0']) ? index : null;
    }

    private static string Unescape(string token) =>
        token.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);

    private static bool TryMoveToProperty(ref Utf8JsonReader reader, string name)
    {
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals(name))
            {
                return reader.Read();
            }

            reader.Skip();
        }

        return false;
    }

    private static bool TryMoveToArrayElement(ref Utf8JsonReader reader, string index)
    {
        if (reader.TokenType != JsonTokenType.StartArray || ParseIndex(index) is not { } remaining)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (remaining == 0)
            {
                return true;
            }

            remaining--;
            reader.Skip();
        }

        return false;
    }
}
