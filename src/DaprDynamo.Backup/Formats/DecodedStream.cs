using System.Buffers;

namespace DaprDynamo.Backup.Formats;

/// <summary>Reads a file as UTF-8 without a byte order mark, whatever its encoding. It can be read only asynchronously.</summary>
/// <param name="source">The file. It is not disposed.</param>
/// <param name="decoder">Converts the bytes.</param>
/// <param name="copy">Receives the original bytes as they are read, so that a pipe can be read twice; null for no copy.</param>
internal sealed class DecodedStream(Stream source, TextDecoder decoder, Stream? copy) : Stream
{
    /// <summary>The number of bytes that are decoded together. Chunks are always full, so a pipe gives the same result as a file.</summary>
    internal const int ChunkSizeBytes = 64 * 1024;

    private readonly byte[] _chunk = new byte[ChunkSizeBytes];
    private readonly ArrayBufferWriter<byte> _decoded = new();
    private int _leftoverSize;
    private int _readOffset;
    private bool _hasEnded;

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Returns the start of the text without consuming it. Call it before the first read.</summary>
    /// <param name="minSizeBytes">The size to return at least, unless the text is shorter.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    internal async Task<ReadOnlyMemory<byte>> PeekAsync(int minSizeBytes, CancellationToken cancellationToken)
    {
        while (_decoded.WrittenCount < minSizeBytes && !_hasEnded)
        {
            await DecodeChunkAsync(cancellationToken);
        }

        return _decoded.WrittenMemory;
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_readOffset == _decoded.WrittenCount && !_hasEnded)
        {
            _decoded.ResetWrittenCount();
            _readOffset = 0;
            await DecodeChunkAsync(cancellationToken);
        }

        var length = Math.Min(buffer.Length, _decoded.WrittenCount - _readOffset);
        _decoded.WrittenMemory.Slice(_readOffset, length).CopyTo(buffer);
        _readOffset += length;
        return length;
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async Task DecodeChunkAsync(CancellationToken cancellationToken)
    {
        // WaitAsync makes Ctrl-C take effect immediately, because a read of standard input ignores its cancellation token.
        var free = _chunk.AsMemory(_leftoverSize);
        var length = await source.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken)
            .AsTask().WaitAsync(cancellationToken);
        if (copy is not null)
        {
            await copy.WriteAsync(free[..length], cancellationToken);
        }

        _hasEnded = length < free.Length;
        var chunk = _chunk.AsMemory(0, _leftoverSize + length);
        var consumed = decoder.Decode(chunk.Span, _hasEnded, _decoded);
        chunk[consumed..].CopyTo(_chunk);
        _leftoverSize = chunk.Length - consumed;
    }
}
