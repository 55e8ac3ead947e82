using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// Reads a backup file (see <see cref="BackupFormat"/>) once from start to end, with bounded memory. It returns only entries whose
/// checksum it has verified, and throws when it reaches damage or a premature end.
/// </summary>
/// <param name="input">The file or pipe, which the caller disposes of.</param>
/// <param name="isIncrement">Whether the file must be an increment. Otherwise it must be a full backup.</param>
public sealed class BackupFileReader(Stream input, bool isIncrement = false)
{
    private readonly ArrayBufferWriter<byte> _block = new();
    private HeaderRecord? _header;
    private byte[] _lastHash = [];
    private long _sizeBytes;

    /// <summary>The number of entries that have been returned.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The origin of the file; null until its first line has been read. It is verified before the first entry.</summary>
    public BackupOrigin? Origin => _header?.ToOrigin();

    /// <summary>The description of the file; null until it has been read to its end without an error.</summary>
    public BackupInfo? Info { get; private set; }

    /// <summary>Returns whether a file begins with the header of a backup, of any format version. The rest may be damaged.</summary>
    /// <exception cref="IOException">The file could not be read.</exception>
    public static async Task<bool> HasHeaderAsync(Stream file, CancellationToken cancellationToken = default)
    {
        await using var raw = await BackupInput.OpenAsync(file, cancellationToken);
        await using var text = raw.Decompress();
        var start = new byte[BackupFormat.HeaderStart.Length];
        try
        {
            await text.ReadExactlyAsync(start, cancellationToken);
            return BackupFormat.HeaderStart.SequenceEqual(start);
        }
        catch (Exception other) when (other is EndOfStreamException or InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Reads and verifies only the start of the file.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<BackupOrigin> ReadOriginAsync(CancellationToken cancellationToken = default)
    {
        await using var raw = await BackupInput.OpenAsync(input, cancellationToken);
        await using var text = raw.Decompress();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var lines = new LineReader(text, EntryJson.MaxSizeBytes);
        var header = await ReadHeaderAsync(lines, hash, cancellationToken);
        await ReadBlockAsync(lines, hash, cancellationToken);
        return header.ToOrigin();
    }

    /// <summary>Reads the whole file, and checks all of its checksums.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<BackupInfo> VerifyAsync(CancellationToken cancellationToken = default)
    {
        await ReadAsync(cancellationToken).LongCountAsync(cancellationToken);
        return Info!;
    }

    /// <summary>Reads the entries.</summary>
    /// <exception cref="BackupFileException">The file is not a backup, has a newer format, or is truncated or corrupt.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public async IAsyncEnumerable<Entry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await using var raw = await BackupInput.OpenAsync(input, cancellationToken);
        await using var text = raw.Decompress();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var lines = new LineReader(text, EntryJson.MaxSizeBytes);

        _header = await ReadHeaderAsync(lines, hash, cancellationToken);
        var block = await ReadBlockAsync(lines, hash, cancellationToken);
        while (!block.Span.StartsWith(BackupFormat.EndStart))
        {
            foreach (var entry in Parse(block, ParseEntries))
            {
                KeyCount++;
                yield return entry;
            }

            block = await ReadBlockAsync(lines, hash, cancellationToken);
        }

        var end = Parse(block, static json => JsonSerializer.Deserialize(json.Span, BackupJsonContext.Default.EndRecord)!).End;
        if (end.Keys != KeyCount)
        {
            throw Corrupt($"it should have {end.Keys:N0} keys");
        }

        var rest = await ReadLineAsync(lines, cancellationToken);
        if (!rest.IsEmpty)
        {
            throw Corrupt("other data follows its end");
        }

        if (raw.IsGzip && !raw.EndsWithGzipSize(_sizeBytes))
        {
            throw Corrupt("its last bytes are missing or wrong");
        }

        Info = BackupInfo.Of(_header, end, _lastHash);
    }

    private List<Entry> ParseEntries(ReadOnlyMemory<byte> block)
    {
        var entries = new List<Entry>();
        for (var rest = block.Span; !rest.IsEmpty;)
        {
            var lineFeed = rest.IndexOf((byte)'\n');
            entries.Add(EntryJson.Parse(rest[..lineFeed], allowsDelete: isIncrement));
            rest = rest[(lineFeed + 1)..];
        }

        return entries;
    }

    /// <summary>Returns the format version in a header. It reads nothing else, because another version may have other properties.</summary>
    private static int ParseVersion(ReadOnlyMemory<byte> line)
    {
        using var header = JsonDocument.Parse(line);
        return header.RootElement.TryGetProperty("version", out var version) ? version.Deserialize<int>() : throw new JsonException();
    }

    /// <summary>Reads the first line. Its checksum is verified with the first block.</summary>
    private async Task<HeaderRecord> ReadHeaderAsync(LineReader lines, IncrementalHash hash, CancellationToken cancellationToken)
    {
        var line = await ReadLineAsync(lines, cancellationToken);
        if (!line.Span.StartsWith(isIncrement ? BackupFormat.IncrementHeaderStart : BackupFormat.HeaderStart))
        {
            throw new BackupFileException(line.Span switch
            {
                [] => "The file is empty or truncated.",
                _ when isIncrement => "The file is not an increment of a DaprDynamo backup.",
                var start when start.StartsWith(BackupFormat.IncrementHeaderStart) =>
                    "The file holds only changes. Restore its folder with 'daprdynamo restore'.",
                _ => "The file is not a DaprDynamo backup.",
            });
        }

        var version = Parse(line, ParseVersion);
        if (version > BackupFormat.Version)
        {
            throw new BackupFileException($"The backup has format version {version}. Restore it with a newer release.");
        }

        hash.AppendData(line.Span);
        return Parse(line, static json => JsonSerializer.Deserialize(json.Span, BackupJsonContext.Default.HeaderRecord)!);
    }

    /// <summary>Reads the lines up to the next checksum, and verifies them.</summary>
    /// <returns>The lines, each with its line feed. They are valid until the next call.</returns>
    private async Task<ReadOnlyMemory<byte>> ReadBlockAsync(LineReader lines, IncrementalHash hash, CancellationToken cancellationToken)
    {
        _block.ResetWrittenCount();
        while (true)
        {
            var line = await ReadLineAsync(lines, cancellationToken);
            if (line.Span is not [.., (byte)'\n'])
            {
                throw Damaged("truncated", "its end is missing");
            }

            if (line.Span.StartsWith(BackupFormat.ChecksumStart))
            {
                _lastHash = hash.GetCurrentHash();
                var isIntact = line.Span.SequenceEqual(BackupFormat.ChecksumLine(_lastHash));
                hash.AppendData(line.Span);
                return isIntact ? _block.WrittenMemory : throw Corrupt($"the checksum in line {lines.LineNumber:N0} does not match");
            }

            if (_block.WrittenCount >= BackupFormat.FullBlockSizeBytes)
            {
                throw Corrupt($"a checksum is missing before line {lines.LineNumber:N0}");
            }

            // Write alone would double the buffer step by step, which takes twice the size of a long line.
            _block.GetSpan(line.Length);
            _block.Write(line.Span);
            hash.AppendData(line.Span);
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadLineAsync(LineReader lines, CancellationToken cancellationToken)
    {
        try
        {
            var line = await lines.ReadAsync(cancellationToken);
            _sizeBytes += line.Length;
            return line;
        }
        catch (InvalidDataException tooLong) when (lines.HasExceededLimit)
        {
            throw Corrupt($"line {lines.LineNumber + 1:N0} exceeds the limit of {EntryJson.MaxSizeBytes / (1024 * 1024)} MiB", tooLong);
        }
        catch (InvalidDataException invalid)
        {
            throw Corrupt($"it cannot be decoded after line {lines.LineNumber:N0}", invalid);
        }
    }

    private T Parse<T>(ReadOnlyMemory<byte> json, Func<ReadOnlyMemory<byte>, T> parse)
    {
        try
        {
            return parse(json);
        }
        catch (JsonException invalid)
        {
            throw Corrupt("a line is malformed", invalid);
        }
    }

    private BackupFileException Corrupt(string symptom, Exception? cause = null) => Damaged("corrupt", symptom, cause);

    private BackupFileException Damaged(string state, string symptom, Exception? cause = null) =>
        new($"The backup is {state}: {symptom}. Intact keys before that point: {KeyCount:N0}.", cause) { IsSalvageable = KeyCount > 0 };
}
