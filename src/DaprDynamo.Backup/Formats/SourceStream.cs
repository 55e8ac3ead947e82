using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>The bytes of a file or pipe. The stream can look ahead.</summary>
/// <param name="input">The file. It is not disposed.</param>
/// <param name="copy">Receives the bytes as they are read, so that a pipe can be read twice; null for no copy.</param>
internal sealed class SourceStream(Stream input, Stream? copy) : AsyncReadStream
{
    private ReadOnlyMemory<byte> _pending;
    private bool _hasEnded;

    /// <summary>Returns the start of the file without consuming it. Call it once, before the first read.</summary>
    internal async Task<ReadOnlyMemory<byte>> PeekAsync(int sizeBytes, CancellationToken cancellationToken)
    {
        var start = new byte[sizeBytes];
        var length = await ReadAtLeastAsync(start, sizeBytes, throwOnEndOfStream: false, cancellationToken);
        _pending = start.AsMemory(0, length);
        return _pending;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_pending.IsEmpty && !_hasEnded)
        {
            // WaitAsync makes Ctrl-C take effect immediately, because a read of standard input ignores its cancellation token.
            var length = await input.ReadAsync(buffer, cancellationToken).AsTask().WaitAsync(cancellationToken);
            if (length > 0)
            {
                await (copy?.WriteAsync(buffer[..length], cancellationToken) ?? ValueTask.CompletedTask);
                return length;
            }

            _hasEnded = true;
        }

        var part = _pending[..Math.Min(buffer.Length, _pending.Length)];
        part.CopyTo(buffer);
        _pending = _pending[part.Length..];
        return part.Length;
    }
}
