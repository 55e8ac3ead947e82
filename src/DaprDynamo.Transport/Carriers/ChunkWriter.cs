using System.Buffers;
using System.IO.Pipelines;
using DaprDynamo.Transport.Protocol;
using Google.Protobuf;
using Grpc.Core;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// Adapts a gRPC stream to a <see cref="PipeWriter"/>. Each flush sends as few gRPC messages (chunks) as possible, because a Dapr sidecar
/// adds overhead to each message. A flush completes only after its data is sent, so frames that are queued in the meantime are batched into
/// the next flush.
/// </summary>
/// <param name="endAsync">Completes the stream; null on the server, where the stream ends with the call.</param>
internal sealed class ChunkWriter(IAsyncStreamWriter<Chunk> stream, Func<Task>? endAsync) : PipeWriter, IDisposable
{
    // The maximum payload of one gRPC message. It equals FrameSender.MaxWriteSizeBytes, and is far below a Dapr sidecar's message size
    // limit.
    private const int MaxChunkSizeBytes = 256 * 1024;
    private const int BufferSizeBytes = 4 * 1024;

    private readonly CancellationTokenSource _flushCancellation = new();
    private ArrayBufferWriter<byte> _buffer = new(BufferSizeBytes);

    public override void Advance(int bytes) => _buffer.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    /// <summary>Sends the buffered bytes as one or more gRPC messages.</summary>
    /// <exception cref="RpcException">The stream is broken. Treat any other exception as a broken stream too.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        // Use the caller's cancellation token if there is one, and otherwise the token that CancelPendingFlush cancels. A linked token is
        // unnecessary: the only caller that passes a token is the handshake, which never calls CancelPendingFlush.
        var cancelled = cancellationToken.CanBeCanceled ? cancellationToken : _flushCancellation.Token;
        for (var rest = _buffer.WrittenMemory; !rest.IsEmpty;)
        {
            var next = rest[..Math.Min(rest.Length, MaxChunkSizeBytes)];
            await stream.WriteAsync(new Chunk { Frames = UnsafeByteOperations.UnsafeWrap(next) }, cancelled).ConfigureAwait(false);
            rest = rest[next.Length..];
        }

        // Drop a buffer that grew for a large value, so that its memory is not retained.
        _buffer = _buffer.Capacity > MaxChunkSizeBytes ? new(BufferSizeBytes) : _buffer;
        _buffer.ResetWrittenCount();
        return default;
    }

    /// <summary>Cancels the whole gRPC call, because a partly sent chunk cannot be withdrawn.</summary>
    public override void CancelPendingFlush() => _flushCancellation.Cancel();

    public void Dispose() => _flushCancellation.Dispose();

    public override void Complete(Exception? exception = null) => _ = CompleteAsync(exception).AsTask();

    public override async ValueTask CompleteAsync(Exception? exception = null)
    {
        try
        {
            await (endAsync?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception broken) when (broken is RpcException or InvalidOperationException or OperationCanceledException)
        {
            // Ignore the error: the gRPC call has already ended, and the code that reads the stream reports the cause.
        }
    }
}
