using System.Buffers.Binary;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Messages;

/// <summary>What a change log entry says about its key. The numbers are sent between nodes and must not change; 2 is retired.</summary>
[Flags]
internal enum ChangeTraits
{
    /// <summary>No flags.</summary>
    None = 0,

    /// <summary>The key had a value before the change.</summary>
    WasLive = 1,

    /// <summary>A value has expired.</summary>
    IsExpiry = 4,

    /// <summary>The key has a value after the change.</summary>
    HasValue = 8,

    /// <summary>The change only extended a TTL.</summary>
    IsRenewal = 16,

    /// <summary>With <see cref="IsExpiry"/>: the logged record has a value that expires later, or never.</summary>
    IsPartialExpiry = 32,
}

/// <summary>
/// A change log entry: the traits (1 byte), the digest (8 bytes), the key's length (2 bytes) and the key, little-endian. It is sent between
/// nodes and saved on disk, so the layout never changes.
/// </summary>
internal readonly ref struct PackedChange
{
    private const int HeaderSizeBytes = 1 + sizeof(ulong) + sizeof(ushort);

    private PackedChange(ReadOnlySpan<byte> key, ulong digest, ChangeTraits traits)
    {
        Key = key;
        RecordDigestOrExpiryMs = digest;
        Flags = traits;
    }

    /// <summary>The UTF-8 bytes of the key that changed.</summary>
    public ReadOnlySpan<byte> Key { get; }

    /// <summary>
    /// The digest of the key's record after the change; 0 if it is unknown. In an entry with <see cref="ChangeTraits.IsExpiry"/>, this
    /// field holds the expiry time instead, in milliseconds since 1970.
    /// </summary>
    public ulong RecordDigestOrExpiryMs { get; }

    /// <summary>The entry's flags.</summary>
    public ChangeTraits Flags { get; }

    /// <summary>Returns the size of an entry for this key, in bytes.</summary>
    public static int SizeOf(Key key) => HeaderSizeBytes + key.Utf8.Length;

    /// <summary>Serializes one change log entry to the start of <paramref name="to"/>.</summary>
    public static void Write(Span<byte> to, Key key, ulong digest, ChangeTraits traits)
    {
        to[0] = (byte)traits;
        BinaryPrimitives.WriteUInt64LittleEndian(to[1..], digest);
        BinaryPrimitives.WriteUInt16LittleEndian(to[(1 + sizeof(ulong))..], (ushort)key.Utf8.Length);
        key.Utf8.Span.CopyTo(to[HeaderSizeBytes..]);
    }

    /// <summary>Reads the next entry, and advances the span past it.</summary>
    /// <exception cref="InvalidDataException">The entry is malformed.</exception>
    /// <returns>False if the span is empty.</returns>
    public static bool TryRead(ref ReadOnlySpan<byte> from, out PackedChange change)
    {
        change = default;
        if (from.IsEmpty)
        {
            return false;
        }

        var keySizeBytes = from.Length < HeaderSizeBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(from[(1 + sizeof(ulong))..]);
        if (keySizeBytes == 0 || from.Length < HeaderSizeBytes + keySizeBytes)
        {
            throw new InvalidDataException("Malformed changes from a peer.");
        }

        change = new(from.Slice(HeaderSizeBytes, keySizeBytes), BinaryPrimitives.ReadUInt64LittleEndian(from[1..]), (ChangeTraits)from[0]);
        from = from[(HeaderSizeBytes + keySizeBytes)..];
        return true;
    }
}
