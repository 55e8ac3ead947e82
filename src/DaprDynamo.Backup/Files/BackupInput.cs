using System.Buffers.Binary;
using System.IO.Compression;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// The raw bytes of a backup file, which may come from a pipe. It looks at the first bytes to detect gzip, and remembers the last bytes,
/// because .NET's decompressor does not report a file whose gzip trailer is cut off.
/// </summary>
/// <param name="start">The bytes that have already been read from <paramref name="input"/>.</param>
internal sealed class BackupInput(Stream input, ReadOnlyMemory<byte> start) : AsyncReadStream
{
    private ReadOnlyMemory<byte> _unreadStart = start;
    private uint _lastFourBytes;

    /// <summary>Whether the file is compressed. A backup that was decompressed, for example by a browser, is still valid.</summary>
    internal bool IsGzip { get; } = start.Span is [0x1F, 0x8B];

    /// <param name="input">The file, which the caller disposes of.</param>
    internal static async Task<BackupInput> OpenAsync(Stream input, CancellationToken cancellationToken)
    {
        var start = new byte[2];
        var sizeBytes = await input.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellationToken);
        return new BackupInput(input, start.AsMemory(0, sizeBytes));
    }

    /// <summary>Returns the text of the file, whether or not it is compressed.</summary>
    internal Stream Decompress() => IsGzip ? new GZipStream(this, CompressionMode.Decompress) : this;

    /// <summary>Returns whether the bytes read so far end like a gzip file of this uncompressed size (RFC 1952, ISIZE).</summary>
    internal bool EndsWithGzipSize(long uncompressedSizeBytes) =>
        BinaryPrimitives.ReverseEndianness(_lastFourBytes) == unchecked((uint)uncompressedSizeBytes);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var sizeBytes = Math.Min(buffer.Length, _unreadStart.Length);
        if (sizeBytes > 0)
        {
            _unreadStart[..sizeBytes].CopyTo(buffer);
            _unreadStart = _unreadStart[sizeBytes..];
        }
        else
        {
            sizeBytes = await input.ReadAsync(buffer, cancellationToken);
        }

        foreach (var last in buffer.Span[Math.Max(0, sizeBytes - sizeof(uint))..sizeBytes])
        {
            _lastFourBytes = (_lastFourBytes << 8) | last;
        }

        return sizeBytes;
    }
}
