namespace DaprDynamo.Backup.Entries;

/// <summary>Splits a stream of UTF-8 into lines. Its memory is bounded by the maximum size of a line.</summary>
/// <param name="input">The stream, which the caller disposes of.</param>
/// <param name="maxLineSizeBytes">The maximum size of a line, including its line break.</param>
public sealed class LineReader(Stream input, int maxLineSizeBytes)
{
    private const int InitialBufferSizeBytes = 64 * 1024;

    private byte[] _buffer = new byte[Math.Min(InitialBufferSizeBytes, maxLineSizeBytes)];
    private int _start;
    private int _end;

    /// <summary>The number of the last line that was returned, counting from 1.</summary>
    public long LineNumber { get; private set; }

    /// <summary>Whether a read has failed because a line exceeds the maximum size, and not because the stream is corrupt.</summary>
    public bool HasExceededLimit { get; private set; }

    /// <summary>Reads the next line, including its line feed. Only the last line of the stream can lack one.</summary>
    /// <returns>The line, which is valid until the next call; empty at the end of the stream.</returns>
    /// <exception cref="InvalidDataException">The line is too long. The reader fails as soon as it has read the maximum size.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellationToken)
    {
        var searchedSizeBytes = 0;
        while (true)
        {
            var lineFeed = _buffer.AsSpan((_start + searchedSizeBytes).._end).IndexOf((byte)'\n');
            if (lineFeed >= 0)
            {
                return TakeLine(searchedSizeBytes + lineFeed + 1);
            }

            searchedSizeBytes = _end - _start;
            EnsureFreeSpace();
            var readSizeBytes = await input.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            if (readSizeBytes == 0)
            {
                return searchedSizeBytes == 0 ? default : TakeLine(searchedSizeBytes);
            }

            _end += readSizeBytes;
        }
    }

    private ReadOnlyMemory<byte> TakeLine(int sizeBytes)
    {
        var line = _buffer.AsMemory(_start, sizeBytes);
        _start += sizeBytes;
        LineNumber++;
        return line;
    }

    /// <summary>If the buffer is full, moves the incomplete line to its start or, if the line fills the buffer, enlarges it.</summary>
    private void EnsureFreeSpace()
    {
        if (_end < _buffer.Length)
        {
            return;
        }

        if (_start > 0)
        {
            _buffer.AsSpan(_start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
            return;
        }

        if (_buffer.Length == maxLineSizeBytes)
        {
            HasExceededLimit = true;
            throw new InvalidDataException($"Line {LineNumber + 1} is longer than {maxLineSizeBytes:N0} bytes.");
        }

        // The old and the new buffer exist at the same time. Doubling up to the maximum would need twice the maximum.
        var doubled = 2L * _buffer.Length;
        Array.Resize(ref _buffer, doubled > maxLineSizeBytes / 4 ? maxLineSizeBytes : (int)doubled);
    }
}
