using System.Buffers;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Protocol;
using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

public class FrameCodecTests
{
    private const int MaxSizeBytes = 1000;

    [Fact]
    public void Frames_survive_any_split_of_their_bytes() =>
        Prop.ForAll(Payloads(), ArbMap.Default.ArbFor<PositiveInt>(), (payloads, segmentSize) =>
        {
            var bytes = EncodeFrames(payloads);
            var read = new List<(uint Id, string Payload)>();
            var kept = Array.Empty<byte>();
            foreach (var next in bytes.Chunk(segmentSize.Get))
            {
                kept = [.. kept, .. next];
                var buffer = ToSegments(kept, segmentSize.Get);
                while (FrameCodec.TryRead(ref buffer, MaxSizeBytes, out var frame))
                {
                    Assert.Equal((FrameKind.Request, frame.Id * 3), (frame.Kind, frame.TimeoutMs));
                    read.Add((frame.Id, Convert.ToHexString(Chunk.Parser.ParseFrom(frame.Payload).Frames.Span)));
                }

                kept = buffer.ToArray();
            }

            Assert.Empty(kept);
            Assert.Equal(payloads.Select((payload, index) => ((uint)index, Convert.ToHexString(payload))), read);
        }).CheckSeeded();

    [Fact]
    public void Frame_with_a_flipped_bit_is_rejected()
    {
        var bytes = EncodeFrames([[1, 2, 3, 4, 5, 6, 7, 8, 9], [10]]);
        for (var bit = 0; bit < bytes.Length * 8; bit++)
        {
            byte[] corrupt = [.. bytes];
            corrupt[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<InvalidDataException>(() =>
            {
                var buffer = new ReadOnlySequence<byte>(corrupt);
                while (FrameCodec.TryRead(ref buffer, MaxSizeBytes, out _))
                {
                }
            });
        }
    }

    [Fact]
    public void Oversized_frame_is_rejected_by_its_header()
    {
        var header = new ReadOnlySequence<byte>(EncodeFrames([new byte[MaxSizeBytes + 1]]).AsMemory(0, FrameCodec.HeaderSizeBytes));
        Assert.Throws<InvalidDataException>(() => FrameCodec.TryRead(ref header, MaxSizeBytes, out _));
    }

    private static Arbitrary<byte[][]> Payloads() =>
        ArbMap.Default.ArbFor<byte[][]>().Filter(payloads => payloads.All(payload => payload is { Length: < 900 }));

    private static byte[] EncodeFrames(byte[][] payloads)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var (index, payload) in payloads.Index())
        {
            var message = new EncodedMessage(new Chunk { Frames = ByteString.CopyFrom(payload) }.ToByteArray());
            FrameCodec.Write(output, FrameKind.Request, (uint)index, (uint)index * 3, message);
        }

        return output.WrittenSpan.ToArray();
    }

    private static ReadOnlySequence<byte> ToSegments(byte[] bytes, int size)
    {
        Segment? first = null;
        Segment? last = null;
        foreach (var part in bytes.Chunk(size))
        {
            last = new Segment(part, last);
            first ??= last;
        }

        return first is null ? ReadOnlySequence<byte>.Empty : new ReadOnlySequence<byte>(first, 0, last!, last!.Memory.Length);
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        internal Segment(byte[] bytes, Segment? before)
        {
            Memory = bytes;
            RunningIndex = before is null ? 0 : before.RunningIndex + before.Memory.Length;
            if (before is not null)
            {
                before.Next = this;
            }
        }
    }
}
