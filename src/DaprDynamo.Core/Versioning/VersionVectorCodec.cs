using System.Buffers;
using System.Text;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// Version vectors and dots as bytes: what records and the clients' clocks are made of. Whatever is written here can be read
/// here: there is no limit but the one on node ids, and that holds both ways.
/// </summary>
internal static class VersionVectorCodec
{
    private const int MaxNodeIdSizeBytes = 255;

    /// <summary>What a range takes at least; tells a count that its bytes cannot hold before memory is taken for it.</summary>
    private const int MinRangeSizeBytes = 4;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Writes the number of ranges, and for each its node, epoch, first counter and how many follow.</summary>
    internal static void Write(IBufferWriter<byte> to, VersionVector vector)
    {
        Varint.Write(to, (ulong)vector.Ranges.Length);
        Actor? before = null;
        foreach (var (actor, first, last) in vector.Ranges)
        {
            if (before is { } known && known.NodeId == actor.NodeId && known.Generation == actor.Generation)
            {
                // A node has many epochs of a key that it kept many times: its name stands there once.
                Varint.Write(to, 0);
            }
            else
            {
                WriteNode(to, actor);
            }

            Varint.Write(to, actor.Epoch);
            Varint.Write(to, first);
            Varint.Write(to, last - first);
            before = actor;
        }
    }

    /// <summary>A checksum that two vectors share when they have seen the same, and hardly ever else; never 0.</summary>
    internal static uint HashOf(VersionVector vector)
    {
        var buffer = _buffer ??= new(64);
        buffer.ResetWrittenCount();
        Write(buffer, vector);
        return Math.Max(1u, Crc32C.Of(buffer.WrittenSpan));
    }

    internal static void Write(IBufferWriter<byte> to, Dot dot)
    {
        WriteNode(to, dot.Actor);
        Varint.Write(to, dot.Actor.Epoch);
        Varint.Write(to, dot.Counter);
    }

    /// <exception cref="ArgumentException">The ranges are not in order, or cut short.</exception>
    /// <exception cref="OverflowException">A counter is beyond all numbers.</exception>
    internal static VersionVector ReadVector(ReadOnlySpan<byte> from, ref int offset)
    {
        var ranges = new DotRange[ReadCount(from, ref offset)];
        for (var i = 0; i < ranges.Length; i++)
        {
            var length = Varint.Read(from, ref offset);
            var actor = length == 0 && i > 0 ? ranges[i - 1].Actor : ReadNode(length, from, ref offset);
            actor = actor with { Epoch = Varint.Read(from, ref offset) };
            var first = Varint.Read(from, ref offset);
            ranges[i] = new DotRange(actor, first, checked(first + Varint.Read(from, ref offset)));
        }

        var vector = VersionVector.FromRanges(ranges);
        return vector.Ranges.AsSpan().SequenceEqual(ranges) ? vector : throw new ArgumentException("The version vector's ranges are out of order.");
    }

    /// <summary>Reads a vector as records of the first format have it: the newest counter of each actor, then single dots.</summary>
    /// <exception cref="ArgumentException">The dots are cut short.</exception>
    internal static VersionVector ReadFirstFormat(ReadOnlySpan<byte> from, ref int offset)
    {
        var upTo = VersionVector.Of(ReadDots(from, ref offset));
        return upTo.Merge(VersionVector.FromRanges(ReadDots(from, ref offset).Select(dot => new DotRange(dot))));
    }

    /// <exception cref="ArgumentException">The dot is malformed or cut short.</exception>
    internal static Dot ReadDot(ReadOnlySpan<byte> from, ref int offset)
    {
        var actor = ReadNode(Varint.Read(from, ref offset), from, ref offset) with { Epoch = Varint.Read(from, ref offset) };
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
        return count <= (ulong)((from.Length - offset) / MinRangeSizeBytes) ? (int)count : throw new ArgumentException("The version vector is truncated.");
    }

    private static void WriteNode(IBufferWriter<byte> to, Actor actor)
    {
        var length = StrictUtf8.GetByteCount(actor.NodeId);
        RequireSize((ulong)length);
        Varint.Write(to, (ulong)length);
        to.Advance(StrictUtf8.GetBytes(actor.NodeId, to.GetSpan(length)));
        Varint.Write(to, actor.Generation);
    }

    /// <summary>Reads a node's id and generation, after the id's length; the epoch is still to come.</summary>
    private static Actor ReadNode(ulong length, ReadOnlySpan<byte> from, ref int offset)
    {
        RequireSize(length);
        var nodeId = StrictUtf8.GetString(from.Slice(offset, (int)length));
        offset += (int)length;
        return new Actor(nodeId, Varint.Read(from, ref offset), Epoch: 0);
    }

    private static void RequireSize(ulong nodeIdSizeBytes)
    {
        if (nodeIdSizeBytes is 0 or > MaxNodeIdSizeBytes)
        {
            throw new ArgumentException("Invalid length of a node ID.");
        }
    }
}
