using System.Buffers;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// Writes a backup file (see <see cref="BackupFormat"/>) to a stream, with asynchronous writes only. Unless <see cref="CompleteAsync"/>
/// succeeds, the file lacks its end, and readers report it as truncated.
/// </summary>
public sealed class BackupFileWriter : IAsyncDisposable
{
    // An upper bound of the bytes that a line needs for its key, in which each byte may become an escape sequence, and for its syntax.
    private const int MaxLineOverheadBytes = 8 * KeyApi.MaxKeySizeBytes;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> _block = new();
    private readonly GZipStream _gzip;
    private readonly HeaderRecord _header;
    private readonly OversizedKeyCollector _oversized = new();

    /// <summary>Creates a writer. It writes nothing until the first block of entries is full, or the file is completed.</summary>
    /// <param name="output">The destination, which the caller disposes of.</param>
    /// <param name="origin">The file is an increment if this has a predecessor.</param>
    public BackupFileWriter(Stream output, BackupOrigin origin)
    {
        _gzip = new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true);
        var format = origin.Predecessor is null ? BackupFormat.Name : BackupFormat.IncrementName;
        _header = new(format, BackupFormat.Version, origin.StartedAt, origin.Prefix, ClientVersion.Current, origin.ClusterId)
        {
            ConsistentAt = origin.ConsistentAt,
            Position = origin.Position,
            Predecessor = origin.Predecessor,
            Interval = origin.Interval,
        };
        AppendLine(JsonSerializer.SerializeToUtf8Bytes(_header, BackupJsonContext.Default.HeaderRecord));
        AppendChecksum();
    }

    /// <summary>The number of entries that have been written.</summary>
    public long KeyCount { get; private set; }

    /// <inheritdoc cref="BackupInfo.NotConsistentReason"/>
    public string? NotConsistentReason { get; set; }

    /// <summary>Appends an entry, even if it is too large to restore; see <see cref="BackupInfo.OversizedKeys"/>.</summary>
    /// <exception cref="IOException">The destination could not be written, or the entry is too large for the format.</exception>
    public async ValueTask WriteAsync(Entry entry, CancellationToken cancellationToken = default)
    {
        // Never write a line that readers reject, because they could not read any key after it.
        if (EntryRules.SizeInRequest(entry) + MaxLineOverheadBytes > EntryJson.MaxSizeBytes)
        {
            throw new IOException($"The siblings of '{entry.Key}' exceed the {EntryJson.MaxSizeBytes:N0} bytes of a line. Merge them.");
        }

        _oversized.AddIfOversized(entry);
        var start = _block.WrittenCount;
        EntryJson.Write(entry, _block);
        _block.Write("\n"u8);
        _hash.AppendData(_block.WrittenSpan[start..]);
        KeyCount++;
        if (_block.WrittenCount >= BackupFormat.FullBlockSizeBytes)
        {
            await WriteBlockAsync(cancellationToken);
        }
    }

    /// <summary>Writes a whole file that lacks no write.</summary>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public static async Task<BackupInfo> WriteAllAsync(
        Stream output, BackupOrigin origin, IEnumerable<Entry> entries, CancellationToken cancellationToken)
    {
        await using var file = new BackupFileWriter(output, origin);
        foreach (var entry in entries)
        {
            await file.WriteAsync(entry, cancellationToken);
        }

        return await file.CompleteAsync(warnings: [], cancellationToken);
    }

    /// <summary>Writes the end of the file.</summary>
    /// <param name="warnings">Why the backup may lack acknowledged writes; empty if it is complete.</param>
    /// <exception cref="IOException">The destination could not be written.</exception>
    public async Task<BackupInfo> CompleteAsync(IReadOnlyList<string> warnings, CancellationToken cancellationToken = default)
    {
        AppendChecksum();
        var end = new EndTotals(KeyCount, warnings) { NotConsistentReason = NotConsistentReason };
        AppendLine(JsonSerializer.SerializeToUtf8Bytes(new EndRecord(end), BackupJsonContext.Default.EndRecord));
        var lastHash = _hash.GetCurrentHash();
        await WriteBlockAsync(cancellationToken);
        await _gzip.DisposeAsync();
        return BackupInfo.Of(_header, end, lastHash) with { OversizedKeys = _oversized.Keys };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _hash.Dispose();
        try
        {
            await _gzip.DisposeAsync();
        }
        catch (IOException)
        {
            // Only an incomplete file has output left to flush here. Keep the exception that interrupted it, which is the real cause.
        }
    }

    private async ValueTask WriteBlockAsync(CancellationToken cancellationToken)
    {
        AppendChecksum();
        await _gzip.WriteAsync(_block.WrittenMemory, cancellationToken);
        _block.ResetWrittenCount();
    }

    private void AppendChecksum() => Append(BackupFormat.ChecksumLine(_hash.GetCurrentHash()));

    private void AppendLine(ReadOnlySpan<byte> json)
    {
        Append(json);
        Append("\n"u8);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        _block.Write(bytes);
        _hash.AppendData(bytes);
    }
}
