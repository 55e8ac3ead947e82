using System.IO.Compression;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Unpacks a gzip file, or several that were concatenated. .NET treats a truncated file like a complete one, so an import would succeed
/// with a part of the records. This stream therefore appends a gzip member with a marker, which unpacks only after a complete member.
/// </summary>
internal sealed class UnpackedStream : AsyncReadStream
{
    private const long MiB = 1024 * 1024;

    private static readonly byte[] Marker = [.. "end of the input"u8];
    private static readonly byte[] PackedMarker = Pack(Marker);

    private readonly SourceStream _source;
    private readonly GZipStream _gzip;
    private readonly int? _maxSizeMiB;
    private long _sizeBytes;
    private bool _hasEnded;

    internal UnpackedStream(SourceStream source, int? maxSizeMiB)
    {
        source.Suffix = PackedMarker;
        _source = source;
        _gzip = new GZipStream(source, CompressionMode.Decompress, leaveOpen: true);
        _maxSizeMiB = maxSizeMiB;
    }

    internal static ReadOnlySpan<byte> Signature => [0x1F, 0x8B];

    /// <exception cref="ImportException">The file is truncated or corrupt, or its content is too large.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return _hasEnded ? 0 : await UnpackAsync(buffer, cancellationToken);
        }
        catch (InvalidDataException)
        {
            throw Damaged();
        }
    }

    protected override void Dispose(bool disposing)
    {
        _gzip.Dispose();
        base.Dispose(disposing);
    }

    private static byte[] Pack(byte[] content)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
        {
            gzip.Write(content);
        }

        return packed.ToArray();
    }

    private static ImportException Damaged() => new("The gzip file is cut off or corrupt.");

    private async ValueTask<int> UnpackAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // The decompressor reads on only when it has no output left, so output after the end of the file comes from the suffix.
        var length = await _gzip.ReadAsync(buffer, cancellationToken);
        if (length == 0 || _source.HasEnded)
        {
            var rest = new byte[Marker.Length + 1];
            var restLength = await _gzip.ReadAtLeastAsync(rest, rest.Length, throwOnEndOfStream: false, cancellationToken);
            byte[] output = [.. buffer.Span[..length], .. rest.AsSpan(0, restLength)];
            _hasEnded = true;
            return output.SequenceEqual(Marker) ? 0 : throw Damaged();
        }

        _sizeBytes += length;
        return _sizeBytes > _maxSizeMiB * MiB
            ? throw new ImportException($"The file unpacks to more than {_maxSizeMiB} MiB. Use 'daprdynamo import'.")
            : length;
    }
}
