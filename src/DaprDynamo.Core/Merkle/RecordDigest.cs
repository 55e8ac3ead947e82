using System.Buffers;
using System.Buffers.Binary;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Merkle;

/// <summary>
/// Computes a 64-bit hash of a key and its record, for anti-entropy. Barring a collision, two replicas get the same digest exactly when
/// they have the same causal context and the same siblings with the same expiries. Values are not hashed, because each sibling's dot (the
/// unique ID of its write) already determines its value.
/// </summary>
public static class RecordDigest
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>Returns the digest of a record; 0 for an empty record.</summary>
    public static ulong Of(Key key, DottedVersionVectorSet versions)
    {
        if (versions.IsEmpty)
        {
            return 0;
        }

        var buffer = _buffer ??= new(256);
        buffer.ResetWrittenCount();
        Varint.Write(buffer, (ulong)key.Utf8.Length);
        buffer.Write(key.Utf8.Span);
        VersionVectorCodec.Write(buffer, versions.Context);
        foreach (var sibling in versions.Siblings)
        {
            VersionVectorCodec.Write(buffer, sibling.Dot);
            if (sibling.ExpiresAtMs != 0)
            {
                // Hash the expiry only if the value has one, so that the digests of all other records match those of older releases, which
                // have no expiry.
                Varint.Write(buffer, (ulong)sibling.ExpiresAtMs);
            }
        }

        Span<byte> hash = stackalloc byte[Md5.HashSizeBytes];
        Md5.HashData(buffer.WrittenSpan, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }
}
