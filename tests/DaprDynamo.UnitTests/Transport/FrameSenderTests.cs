using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using DaprDynamo.Transport.Frames;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Tests how frames are batched and throttled on a connection with a slow reader.</summary>
public class FrameSenderTests
{
    private readonly PeerTraffic _traffic = new();

    // With thresholds of one byte, each write waits until the reader has consumed it.
    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));

    [Fact]
    public async Task Frames_queued_during_a_write_are_sent_together_in_the_next_write()
    {
        await QueueDuringWriteAsync(frames: 500, sizeBytes: 10);

        Assert.Equal(5000, await ReadAsync());
        Assert.Equal((501, 2), (_traffic.RequestCount, _traffic.BatchCount));
    }

    [Fact]
    public async Task Frames_are_batched_up_to_the_size_limit_and_an_oversized_frame_is_sent_alone()
    {
        var sender = await QueueDuringWriteAsync(frames: 3, sizeBytes: 100 * 1024);
        sender.Send(new Bytes(FrameSender.MaxWriteSizeBytes * 2));

        Assert.Equal(200 * 1024, await ReadAsync());
        Assert.Equal(100 * 1024, await ReadAsync());
        Assert.Equal(FrameSender.MaxWriteSizeBytes * 2, await ReadAsync());
    }

    [Fact]
    public async Task Waiting_for_space_in_the_send_queue_ends_when_the_queued_frames_are_sent()
    {
        var sender = await QueueDuringWriteAsync(frames: 1, sizeBytes: 100);
        var waits = sender.WaitUntilUnsentSizeAtMostAsync(50, CancellationToken.None).AsTask();
        Assert.False(waits.IsCompleted);

        await ReadAsync();

        await waits;
    }

    [Fact]
    public async Task Close_sends_waiting_frames_first()
    {
        var sender = await QueueDuringWriteAsync(frames: 2, sizeBytes: 10);
        var closed = sender.CloseAsync();

        Assert.Equal(20, await ReadAsync());
        await closed;
        Assert.True((await _pipe.Reader.ReadAsync()).IsCompleted);
    }

    [Fact]
    public async Task Sent_frame_is_not_kept_in_memory()
    {
        var sender = new FrameSender(_pipe.Writer, _traffic);
        var sent = SendOne(sender);
        Assert.Equal(10, await ReadAsync());

        GC.Collect();

        Assert.False(sent.IsAlive);
        GC.KeepAlive(sender);
    }

    /// <summary>
    /// Sends a frame and returns only a weak reference to it. This is a separate method, so that no local variable of the test keeps the
    /// frame alive.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference SendOne(FrameSender sender)
    {
        var frame = new Bytes(10);
        sender.Send(frame);
        return new WeakReference(frame);
    }

    /// <summary>Sends one frame, and queues more frames while its write is still in progress.</summary>
    private async Task<FrameSender> QueueDuringWriteAsync(int frames, int sizeBytes)
    {
        var sender = new FrameSender(_pipe.Writer, _traffic);
        sender.Send(new Bytes(1));
        var first = await _pipe.Reader.ReadAsync();
        for (var count = 0; count < frames; count++)
        {
            sender.Send(new Bytes(sizeBytes));
        }

        _pipe.Reader.AdvanceTo(first.Buffer.End);
        return sender;
    }

    private async Task<long> ReadAsync()
    {
        var buffer = (await _pipe.Reader.ReadAsync()).Buffer;
        var length = buffer.Length;
        _pipe.Reader.AdvanceTo(buffer.End);
        return length;
    }

    private sealed class Bytes(int count) : IOutgoingFrame
    {
        public int SizeBytes => count;

        public FrameContent WriteTo(IBufferWriter<byte> output)
        {
            output.Write(new byte[count]);
            return FrameContent.Request;
        }
    }
}
