using System.Buffers;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Writes entries as JSON Lines, a JSON array or CSV, in UTF-8, with bounded memory and asynchronous writes only.</summary>
public static class ExportWriter
{
    private const int FullBufferSizeBytes = 64 * 1024;

    /// <summary>Writes an export. If it fails before the first entry, nothing has been written.</summary>
    /// <param name="output">The destination, which the caller disposes of.</param>
    /// <param name="columns">
    /// For CSV, the properties of the values that become columns after the key. If it is empty, values are written as JSON, without loss.
    /// </param>
    /// <param name="onProgress">Called after each key with the number of keys so far.</param>
    /// <exception cref="ExportException">The values do not fit <paramref name="columns"/>, or a spreadsheet.</exception>
    /// <exception cref="IOException">The destination could not be written.</exception>
    public static Task<ExportResult> WriteAsync(
        IAsyncEnumerable<Entry> entries,
        Stream output,
        DataFormat format,
        IReadOnlyList<string> columns,
        Action<long>? onProgress = null,
        CancellationToken cancellationToken = default) =>
        WriteAsync(entries, output, format, columns, decode: null, onProgress, cancellationToken);

    /// <summary>Writes an export that may be only for reading. An import rejects such a file; see <see cref="EntryJson"/>.</summary>
    /// <param name="decode">For JSON, converts a key's stored value to the one to write; null to write the stored values.</param>
    internal static async Task<ExportResult> WriteAsync(
        IAsyncEnumerable<Entry> entries,
        Stream output,
        DataFormat format,
        IReadOnlyList<string> columns,
        Func<string, RawJson, RawJson>? decode,
        Action<long>? onProgress,
        CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(format.IsTable() || columns.Count == 0, true, nameof(columns));
        ArgumentOutOfRangeException.ThrowIfEqual(format.IsTable() && decode is not null, true, nameof(format));
        using var buffer = new MemoryStream();
        using IExportFormatter formatter = format.IsTable()
            ? new CsvFormatter(buffer, columns, isForSpreadsheet: format == DataFormat.Spreadsheet)
            : new JsonFormatter(buffer, isArray: format == DataFormat.Json, decode);
        var keyCount = 0L;
        var oversized = new OversizedKeyCollector();
        await foreach (var entry in entries.WithCancellation(cancellationToken))
        {
            formatter.Write(entry);
            oversized.AddIfOversized(entry);
            keyCount++;
            onProgress?.Invoke(keyCount);
            if (buffer.Length >= FullBufferSizeBytes)
            {
                await SendAsync();
            }
        }

        formatter.Complete();
        await SendAsync();
        await output.FlushAsync(cancellationToken);
        return new ExportResult(keyCount, decode is null ? oversized.Keys : []);

        async Task SendAsync()
        {
            await output.WriteAsync(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), cancellationToken);
            buffer.SetLength(0);
        }
    }

    private sealed class JsonFormatter(MemoryStream buffer, bool isArray, Func<string, RawJson, RawJson>? decode) : IExportFormatter
    {
        private readonly ArrayBufferWriter<byte> _json = new();
        private bool _isEmpty = true;

        public void Write(Entry entry)
        {
            _json.ResetWrittenCount();
            EntryJson.Write(entry, _json, decode);
            if (isArray)
            {
                buffer.Write(_isEmpty ? "[\n"u8 : ",\n"u8);
            }

            buffer.Write(_json.WrittenSpan);
            buffer.Write(isArray ? [] : "\n"u8);
            _isEmpty = false;
        }

        public void Complete()
        {
            if (isArray)
            {
                buffer.Write(_isEmpty ? "[]\n"u8 : "\n]\n"u8);
            }
        }

        public void Dispose()
        {
        }
    }
}

/// <summary>The result of a finished export.</summary>
/// <param name="KeyCount">The number of keys in the file.</param>
/// <param name="OversizedKeys">
/// The keys that are in the file, but have more siblings than an import can write; at most <see cref="WriteReport.MaxRejections"/>.
/// </param>
public sealed record ExportResult(long KeyCount, IReadOnlyList<Rejection> OversizedKeys)
{
    /// <summary>Returns a warning for each of the <see cref="OversizedKeys"/>, in sentences.</summary>
    /// <param name="formatKey">Converts a key to the text to display.</param>
    public IEnumerable<string> DescribeOversizedKeys(Func<string, string> formatKey) => OversizedKeys.Select(oversized =>
        $"'{formatKey(oversized.Key)}' is in the export, but cannot be imported. {oversized.Reason} Merge them, and export again.");
}

/// <summary>Appends the text of one export format to a buffer in memory.</summary>
internal interface IExportFormatter : IDisposable
{
    void Write(Entry entry);

    /// <summary>Writes everything that is still missing after the last entry.</summary>
    void Complete();
}

/// <summary>The values cannot be exported with the chosen columns or format. The message names the key or column.</summary>
/// <param name="message">The cause, with a remedy.</param>
public sealed class ExportException(string message) : Exception(message);
