using System.Buffers;
using System.Text;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// Serializes version vectors and dots (write IDs), both in stored records and in the <c>clock</c> strings that clients hold. The only size
/// limit is the length of a node ID. Writing enforces that limit too, so the codec never writes data that it cannot read back.
/// </summary>
internal static class VersionVectorCodec
{
    private const int MaxNodeIdSizeBytes = 255;

    /// <summary>
    /// The minimum encoded size of one range of dots. The decoder uses it to reject a range count that cannot fit in the input, before it
    /// allocates memory for the ranges.
    /// </summary>
    private const int MinEncodedDotRangeSizeBytes = 4;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>
    /// Writes a version vector: the number of ranges, then for each range its actor (node ID, generation and actor epoch), its first
    /// counter, and its last counter minus the first.
    /// </summary>
    internal static void Write(IBufferWriter<byte> to, VersionVector vector)
    {
        Varint.Write(to, (ulong)vector.Ranges.Length);
        Actor? before = null;
        foreach (var (actor, first, last) in vector.Ranges)
        {
            if (before is { } known && known.NodeId == actor.NodeId && known.Generation == actor.Generation)
            {
                // Write a node ID length of 0, which means "same node and generation as the previous range". This saves space, because one
                // node can appear with many actor epochs in a key's vector.
                Varint.Write(to, 0);
            }
            else
            {
                WriteNodeIdAndGeneration(to, actor);
            }

            Varint.Write(to, actor.Epoch);
            Varint.Write(to, first);
            Varint.Write(to, last - first);
            before = actor;
        }
    }

    /// <summary>Returns a checksum of the vector's encoding. It is never 0, which is reserved for "unknown".</summary>
    internal static uint HashOf(VersionVector vector)
    {
        var buffer = _buffer ??= new(64);
        buffer.ResetWrittenCount();
        Write(buffer, vector);
        return Math.Max(1u, Crc32C.Of(buffer.WrittenSpan));
    }

    internal static void Write(IBufferWriter<byte> to, Dot dot)
    {
        WriteNodeIdAndGeneration(to, dot.Actor);
        Varint.Write(to, dot.Actor.Epoch);
        Varint.Write(to, dot.Counter);
    }

    /// <summary>Reads a version vector, and advances the offset past it.</summary>
    /// <exception cref="ArgumentException">The ranges are out of order or truncated.</exception>
    /// <exception cref="OverflowException">A counter exceeds 64 bits.</exception>
    internal static VersionVector ReadVector(ReadOnlySpan<byte> from, ref int offset)
    {
        var ranges = new DotRange[ReadCount(from, ref offset)];
        for (var i = 0; i < ranges.Length; i++)
        {
            var length = Varint.Read(from, ref offset);
            var actor = length == 0 && i > 0 ? ranges[i - 1].Actor : ReadNodeIdAndGeneration(length, from, ref offset);
            actor = actor with { Epoch = Varint.Read(from, ref offset) };
            var first = Varint.Read(from, ref offset);
            ranges[i] = new DotRange(actor, first, checked(first + Varint.Read(from, ref offset)));
        }

        return VersionVector.TryWrap(ranges) ?? throw new ArgumentException("The version vector's ranges are invalid or out of order.");
    }

    /// <summary>
    /// Reads a version vector in the oldest record format, which stores each actor's highest counter, followed by a list of individual dots
    /// (write IDs).
    /// </summary>
    /// <exception cref="ArgumentException">The dots are truncated.</exception>
    internal static VersionVector ReadVectorInOldestFormat(ReadOnlySpan<byte> from, ref int offset)
    {
        var upTo = VersionVector.Of(ReadDots(from, ref offset));
        return upTo.Merge(VersionVector.FromRanges(ReadDots(from, ref offset).Select(dot => new DotRange(dot))));
    }

    /// <summary>Reads a dot, and advances the offset past it.</summary>
    /// <exception cref="ArgumentException">The dot is malformed or truncated.</exception>
    internal static Dot ReadDot(ReadOnlySpan<byte> from, ref int offset)
    {
        var actor = ReadNodeIdAndGeneration(Varint.Read(from, ref offset), from, ref offset) with { Epoch = Varint.Read(from, ref offset) };
        return new Dot(actor, Varint.Read(from, ref offset));
    }

    private static Dot[] ReadDots(ReadOnlySpan<byte> from, ref int offset)
    {
        var dots = new Dot[ReadCount(from, ref offset)];
        for (var i = 0; i < dots.Length; i++)
        {
            dots[i] = ReadDot(from, ref offset);
        }

        return dots;
    }

    private static int ReadCount(ReadOnlySpan<byte> from, ref int offset)
    {
        var count = Varint.Read(from, ref offset);
        return count <= (ulong)((from.Length - offset) / MinEncodedDotRangeSizeBytes)
            ? (int)count
            : throw new ArgumentException("The version vector is truncated.");
    }

    private static void WriteNodeIdAndGeneration(IBufferWriter<byte> to, Actor actor)
    {
        var length = StrictUtf8.GetByteCount(actor.NodeId);
        RequireValidNodeIdSize((ulong)length);
        Varint.Write(to, (ulong)length);
        to.Advance(StrictUtf8.GetBytes(actor.NodeId, to.GetSpan(length)));
        Varint.Write(to, actor.Generation);
    }

    /// <summary>
    /// Reads an actor's node ID, which has the given length, and its generation (the random ID of the node's data directory). The returned
    /// actor has the epoch 0; the caller reads the epoch next.
    /// </summary>
    private static Actor ReadNodeIdAndGeneration(ulong length, ReadOnlySpan<byte> from, ref int offset)
    {
        RequireValidNodeIdSize(length);
        var nodeId = NodeIdPool.FromUtf8(from.Slice(offset, (int)length));
        offset += (int)length;
        return new Actor(nodeId, Varint.Read(from, ref offset), Epoch: 0);
    }

    private static void RequireValidNodeIdSize(ulong nodeIdSizeBytes)
    {
        if (nodeIdSizeBytes is 0 or > MaxNodeIdSizeBytes)
        {
            throw new ArgumentException("Invalid length of a node ID.");
        }
    }
}
