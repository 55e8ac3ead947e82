using System.Text;

namespace DaprDynamo.Core.Versioning;

/// <summary>Lets decoded records share their node IDs, instead of each holding a copy for every dot and range. Thread-safe.</summary>
public static class NodeIdPool
{
    // The IDs that were decoded recently, indexed by their checksum. Threads may overwrite each other's entries, which only causes a miss.
    private static readonly string?[] RecentIds = new string?[256];

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Decodes an ID without validating it.</summary>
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
