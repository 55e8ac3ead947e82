using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// Serializes a key's record, to store it on disk and to send it to peers. Layout: format (1 byte), causal context, number of siblings, the
/// siblings, and a CRC-32C of all preceding bytes (4 bytes, little endian). Each sibling has its dot, the hash of its writer's causal
/// context, and its length-prefixed value. Numbers are varints.
/// <para>
/// If any value has an expiry, a newer format stores the expiry and an unused, length-prefixed field before each value. If any value has
/// been dropped, a still newer one adds a flag.
/// </para>
/// <para>
/// The checksum is computed once and travels with the record. It is verified on every read from disk. Between nodes, the checksum of the
/// message covers the record instead.
/// </para>
/// </summary>
public static class RecordCodec
{
    private const byte FormatWithoutExpiry = 2;
    private const byte FormatWithExpiry = 3;
    private const byte FormatWithDroppedValues = 4;

    // The oldest record format, which is read but no longer written. It encodes the causal context differently, and its siblings lack the
    // hash of their writer's context.
    private const byte OldestFormat = 1;

    // A per-thread scratch buffer for encoding a record's metadata, that is, everything except the bytes of its values.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _metadataBuffer;

    /// <summary>
    /// Serializes a record. The result is cached on the record, so a record that was decoded or encoded before is passed to the next disk
    /// or peer without being encoded again.
    /// </summary>
    public static ReadOnlyMemory<byte> Encode(DottedVersionVectorSet record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return (record.CachedEncoding ??= new(EncodeAndReleaseSourceBuffers(record))).Value;
    }

    /// <summary>Deserializes a record without copying its values.</summary>
    /// <param name="bytes">The bytes. They must not change afterwards, because the values point into them.</param>
    /// <param name="skipChecksum">True to skip the checksum, because the caller has verified one that covers these bytes.</param>
    /// <exception cref="InvalidDataException">The bytes are truncated or corrupt, or have an unknown format.</exception>
    public static DottedVersionVectorSet Decode(ReadOnlyMemory<byte> bytes, bool skipChecksum = false)
    {
        const int checksumSizeBytes = sizeof(uint);
        if (bytes.Length < 1 + checksumSizeBytes)
        {
            throw new InvalidDataException("The record is truncated.");
        }

        var body = bytes[..^checksumSizeBytes];
        if (!skipChecksum && Crc32C.Of(body.Span) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[^checksumSizeBytes..]))
        {
            throw new InvalidDataException("The record has a wrong checksum.");
        }

        var format = body.Span[0];
        if (format is < OldestFormat or > FormatWithDroppedValues)
        {
            throw new InvalidDataException($"Unknown record format {format}.");
        }

        try
        {
            var offset = 1;
            var context = format == OldestFormat
                ? VersionVectorCodec.ReadVectorInOldestFormat(body.Span, ref offset)
                : VersionVectorCodec.ReadVector(body.Span, ref offset);
            var remaining = Varint.Read(body.Span, ref offset);
            var siblings = ImmutableArray.CreateBuilder<Sibling>(remaining == 1 ? 1 : 0);
            for (; remaining > 0; remaining--)
            {
                var dot = VersionVectorCodec.ReadDot(body.Span, ref offset);
                var readHash = format == OldestFormat ? 0 : checked((uint)Varint.Read(body.Span, ref offset));
                var expiresAtMs = format >= FormatWithExpiry ? checked((long)Varint.Read(body.Span, ref offset)) : 0;
                _ = format >= FormatWithExpiry ? ReadBytes(body, ref offset) : default;
                var droppedFlag = format >= FormatWithDroppedValues ? Varint.Read(body.Span, ref offset) : 0;
                siblings.Add(new Sibling(dot, ReadBytes(body, ref offset), readHash)
                {
                    ExpiresAtMs = expiresAtMs,
                    IsValueDropped = droppedFlag != 0,
                });
            }

            if (offset != body.Length)
            {
                throw new InvalidDataException("The record has extra bytes at its end.");
            }

            var record = DottedVersionVectorSet.FromParts(context, siblings.DrainToImmutable());
            record.CachedEncoding = format == OldestFormat ? null : new(bytes);
            return record;
        }
        catch (Exception error)
            when (error is ArgumentException or IndexOutOfRangeException or OverflowException or DecoderFallbackException)
        {
            throw new InvalidDataException("Cannot read the record: " + error.Message, error);
        }
    }

    private static ReadOnlyMemory<byte> ReadBytes(ReadOnlyMemory<byte> from, ref int offset)
    {
        var length = checked((int)Varint.Read(from.Span, ref offset));
        offset += length;
        return from.Slice(offset - length, length);
    }

    private static byte OldestFormatFor(ImmutableArray<Sibling> siblings)
    {
        if (!siblings.Any(static sibling => sibling.ExpiresAtMs != 0))
        {
            return FormatWithoutExpiry;
        }

        return siblings.Any(static sibling => sibling.IsValueDropped) ? FormatWithDroppedValues : FormatWithExpiry;
    }

    // Encodes the record into a new array. It also replaces the record's values with slices of that array, so that the buffers of the
    // client's request can be garbage collected.
    private static byte[] EncodeAndReleaseSourceBuffers(DottedVersionVectorSet record)
    {
        var siblings = record.Siblings;
        var metadata = _metadataBuffer ??= new(256);
        metadata.ResetWrittenCount();
        var format = OldestFormatFor(siblings);
        metadata.Write([format]);
        VersionVectorCodec.Write(metadata, record.Context);
        Varint.Write(metadata, (ulong)siblings.Length);
        var valueOffsets = siblings.Length <= 16 ? stackalloc int[siblings.Length] : new int[siblings.Length];
        for (var i = 0; i < siblings.Length; i++)
        {
            VersionVectorCodec.Write(metadata, siblings[i].Dot);
            Varint.Write(metadata, siblings[i].ContextHash);
            if (format >= FormatWithExpiry)
            {
                Varint.Write(metadata, (ulong)siblings[i].ExpiresAtMs);
                Varint.Write(metadata, 0);
            }

            if (format >= FormatWithDroppedValues)
            {
                Varint.Write(metadata, siblings[i].IsValueDropped ? 1UL : 0);
            }

            Varint.Write(metadata, (ulong)siblings[i].Value.Length);
            valueOffsets[i] = metadata.WrittenCount;
        }

        var bytes = new byte[checked(metadata.WrittenCount + (int)record.ValuesSizeBytes + sizeof(uint))];
        var sliced = new Sibling[siblings.Length];
        var copied = 0;
        var end = 0;
        for (var i = 0; i < siblings.Length; i++)
        {
            metadata.WrittenSpan[copied..valueOffsets[i]].CopyTo(bytes.AsSpan(end));
            end += valueOffsets[i] - copied;
            copied = valueOffsets[i];
            siblings[i].Value.CopyTo(bytes.AsMemory(end));
            sliced[i] = siblings[i] with { Value = bytes.AsMemory(end, siblings[i].Value.Length) };
            end += siblings[i].Value.Length;
        }

        metadata.WrittenSpan[copied..].CopyTo(bytes.AsSpan(end));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)..), Crc32C.Of(bytes.AsSpan(..^sizeof(uint))));
        record.Siblings = ImmutableCollectionsMarshal.AsImmutableArray(sliced);
        return bytes;
    }
}
