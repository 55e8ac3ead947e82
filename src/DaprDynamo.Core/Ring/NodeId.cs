using System.Text;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// Validates and decodes node IDs. An ID is also used as a Dapr app ID and as a DNS label, which restricts its characters.
/// </summary>
public static class NodeId
{
    /// <summary>The longest ID, in characters: a DNS label (RFC 1035, section 2.3.4).</summary>
    public const int MaxLength = 63;

    // The IDs that were decoded recently, indexed by their checksum. Threads may overwrite each other's entries, which only causes a miss.
    private static readonly string?[] RecentIds = new string?[256];

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Whether the ID is 1 to 63 lower-case letters, digits and inner hyphens.</summary>
    public static bool IsValid(string? id) =>
        id is { Length: > 0 and <= MaxLength } && id[0] != '-' && id[^1] != '-'
        && id.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    /// <summary>Decodes an ID without validating it. Records share the result, instead of holding a copy for every dot and range.</summary>
    /// <exception cref="DecoderFallbackException">The bytes are not UTF-8.</exception>
    public static string FromUtf8(ReadOnlySpan<byte> utf8)
    {
        var slot = Crc32C.Of(utf8) % RecentIds.Length;
        if (RecentIds[slot] is { } recent && Ascii.Equals(utf8, recent))
        {
            return recent;
        }

        var id = StrictUtf8.GetString(utf8);
        RecentIds[slot] = id;
        return id;
    }
}
