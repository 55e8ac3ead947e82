using System.Buffers;
using System.IO.Compression;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Unpacks a gzip file, or several that were concatenated. <see cref="GZipStream"/> would let an import succeed with a part of the records:
/// it accepts a truncated file, and even with strict validation it ignores everything from a member whose signature is damaged.
/// </summary>
internal sealed class UnpackedStream(Stream source, int? maxSizeMiB) : AsyncReadStream
{
    private const long MiB = 1024 * 1024;
    private const int BufferSizeBytes = 16 * 1024;

    private readonly GZipDecoder _decoder = new();
    private readonly byte[] _buffer = new byte[BufferSizeBytes];
    private ReadOnlyMemory<byte> _packed;
    private long _sizeBytes;

    internal static ReadOnlySpan<byte> Signature => [0x1F, 0x8B];

    /// <exception cref="ImportException">The file is truncated or corrupt, or its content is too large.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var length = await UnpackAsync(buffer, cancellationToken);
        _sizeBytes += length;
        return _sizeBytes > maxSizeMiB * MiB
            ? throw new ImportException($"The file unpacks to more than {maxSizeMiB} MiB. Use 'daprdynamo import'.")
            : length;
    }

    protected override void Dispose(bool disposing)
    {
        _decoder.Dispose();
        base.Dispose(disposing);
    }

    private static ImportException Damaged() => new("The gzip file is cut off or corrupt.");

    private async ValueTask<int> UnpackAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            var status = _decoder.Decompress(_packed.Span, buffer.Span, out var consumed, out var length);
            _packed = _packed[consumed..];
            if (status == OperationStatus.InvalidData)
            {
                throw Damaged();
            }

            if (length > 0 || buffer.IsEmpty)
            {
                return length;
            }

            if (_packed.IsEmpty)
            {
                _packed = _buffer.AsMemory(0, await source.ReadAsync(_buffer, cancellationToken));
            }

            // The file may end only after a complete member, and only another member may follow one.
            var isMemberComplete = status == OperationStatus.Done;
            if (_packed.IsEmpty)
            {
                return isMemberComplete ? 0 : throw Damaged();
            }

            if (isMemberComplete)
            {
                _decoder.Reset();
            }
        }
    }
}
