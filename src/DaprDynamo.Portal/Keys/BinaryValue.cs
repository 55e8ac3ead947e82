using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// The bytes of a base64 data URL in a value. Clients control the bytes and the declared media type, so neither is passed to the browser as
/// a document: only the bytes' own signature makes them an image, and everything else, including SVG and HTML, is shown as text.
/// </summary>
/// <param name="Path">The URL's location in the value, such as <c>photo.data</c>; empty if it is the whole value.</param>
/// <param name="DeclaredType">The media type in the URL. It is only displayed.</param>
/// <param name="Bytes">The decoded bytes.</param>
public sealed record BinaryValue(string Path, string DeclaredType, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The maximum number of data URLs that are decoded in one value.</summary>
    internal const int MaxPerValue = 8;

    private const int MaxHeaderLength = 256;
    private const int MaxTextPreviewLength = 2000;
    private const int MaxHexPreviewBytes = 256;
    private const int BytesPerHexLine = 16;
    private const int MaxFileNameLength = 64;

    /// <summary>The raster format that the bytes start with: <c>png</c>, <c>jpeg</c>, <c>gif</c> or <c>webp</c>; null for none.</summary>
    public string? ImageFormat => Bytes.Span switch
    {
        [0x89, (byte)'P', (byte)'N', (byte)'G', 0x0D, 0x0A, 0x1A, 0x0A, ..] => "png",
        [0xFF, 0xD8, 0xFF, ..] => "jpeg",
        var bytes when bytes.StartsWith("GIF87a"u8) || bytes.StartsWith("GIF89a"u8) => "gif",
        var bytes when bytes.Length >= 12 && bytes.StartsWith("RIFF"u8) && bytes[8..].StartsWith("WEBP"u8) => "webp",
        _ => null,
    };

    /// <summary>Whether the bytes are UTF-8 text without control characters other than tabs and line breaks.</summary>
    public bool IsText =>
        Utf8.IsValid(Bytes.Span) && !Bytes.Span.ContainsAnyInRange((byte)0, (byte)8) && !Bytes.Span.ContainsAnyInRange((byte)14, (byte)31);

    /// <summary>Returns the first data URLs in a value, in document order.</summary>
    public static IReadOnlyList<BinaryValue> FindIn(JsonElement value) =>
        JsonMarshal.GetRawUtf8Value(value).IndexOf(";base64,"u8) < 0 ? [] : [.. FindIn(value, "").Take(MaxPerValue)];

    /// <summary>Returns a data URL for an <c>img</c> element; null if the bytes are not a raster image.</summary>
    public string? ToImageUrl() => ImageFormat is { } format ? $"data:image/{format};base64,{Convert.ToBase64String(Bytes.Span)}" : null;

    /// <summary>Returns the start of the bytes as lines of text or, if they are not text, of hexadecimal numbers.</summary>
    /// <returns>The lines, and whether they show all bytes.</returns>
    public (IReadOnlyList<string> Lines, bool IsComplete) ToPreview()
    {
        if (IsText)
        {
            var text = Encoding.UTF8.GetString(Bytes.Span[..Math.Min(Bytes.Length, MaxTextPreviewLength)]);
            var lines = text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace("\t", "  ", StringComparison.Ordinal).Split('\n');
            return (lines, Bytes.Length <= MaxTextPreviewLength);
        }

        var rows = Bytes[..Math.Min(Bytes.Length, MaxHexPreviewBytes)].ToArray().Chunk(BytesPerHexLine);
        return (
            [.. rows.Select(row => string.Join(' ', row.Select(octet => octet.ToString("x2", CultureInfo.InvariantCulture))))],
            Bytes.Length <= MaxHexPreviewBytes);
    }

    /// <summary>
    /// Returns a name for the downloaded file. The key contributes only ASCII letters, digits and hyphens, and the content determines the
    /// extension, so that the file cannot pose as a program or a web page.
    /// </summary>
    public string ToFileName(string key)
    {
        var letters = key.TakeLast(MaxFileNameLength).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-');
        var name = string.Concat(letters).Trim('-');
        return $"{(name.Length == 0 ? "value" : name)}.{ImageFormat ?? (IsText ? "txt" : "bin")}";
    }

    private static IEnumerable<BinaryValue> FindIn(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(member => FindIn(member.Value, PathOf(member, path))),
        JsonValueKind.Array => value.EnumerateArray().SelectMany((item, index) => FindIn(item, ValuePath.OfItem(path, index))),
        JsonValueKind.String when Decode(value, path) is { } binary => [binary],
        _ => [],
    };

    // Uses the name's stored text, because unescaping fails for a lone surrogate.
    private static string PathOf(JsonProperty member, string parent) =>
        ValuePath.OfProperty(parent, Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(member)));

    private static BinaryValue? Decode(JsonElement text, string path)
    {
        const string Scheme = "data:";
        const string Marker = ";base64,";
        if (!JsonMarshal.GetRawUtf8Value(text).StartsWith("\"data:"u8))
        {
            return null;
        }

        string url;
        try
        {
            url = text.GetString()!;
        }
        catch (InvalidOperationException)
        {
            // The string contains a lone surrogate, so it is not a data URL.
            return null;
        }

        var markerAt = url.AsSpan(0, Math.Min(url.Length, MaxHeaderLength)).IndexOf(Marker, StringComparison.Ordinal);
        return markerAt >= 0 && Base64.IsValid(url.AsSpan(markerAt + Marker.Length))
            ? new(path, url[Scheme.Length..markerAt], Convert.FromBase64String(url[(markerAt + Marker.Length)..]))
            : null;
    }
}
