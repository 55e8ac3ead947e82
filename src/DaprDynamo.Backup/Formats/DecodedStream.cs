using System.Buffers;

namespace DaprDynamo.Backup.Formats;

/// <summary>Reads a file as UTF-8 without a byte order mark, whatever its encoding.</summary>
/// <param name="source">The file. It is not disposed.</param>
/// <param name="decoder">Converts the bytes.</param>
internal sealed class DecodedStream(Stream source, TextDecoder decoder) : AsyncReadStream
{
    /// <summary>The number of bytes that are decoded together. Chunks are always full, so a pipe gives the same result as a file.</summary>
    internal const int ChunkSizeBytes = 64 * 1024;

    private readonly byte[] _chunk = new byte[ChunkSizeBytes];
    private readonly ArrayBufferWriter<byte> _decoded = new();
    private int _leftoverSize;
    private int _readOffset;
    private bool _hasEnded;

    /// <summary>Returns the start of the text without consuming it. Call it before the first read.</summary>
    /// <param name="minSizeBytes">The size to return at least, unless the text is shorter.</param>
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

    private async Task DecodeChunkAsync(CancellationToken cancellationToken)
    {
        var free = _chunk.AsMemory(_leftoverSize);
        var length = await source.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken);
        _hasEnded = length < free.Length;
        var chunk = _chunk.AsMemory(0, _leftoverSize + length);
        var consumed = decoder.Decode(chunk.Span, _hasEnded, _decoded);
        chunk[consumed..].CopyTo(_chunk);
        _leftoverSize = chunk.Length - consumed;
    }
}
