using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Formats;

/// <summary>Reads a file once from start to end, in any format and encoding, and applies the rules that all formats share.</summary>
internal sealed class RecordReader(Stream input, ImportOptions options, FileEvidence evidence, DateTimeOffset now, Stream? copy)
{
    /// <summary>What the reader has assumed or changed so far.</summary>
    internal ImportNotes Notes { get; } = new();

    /// <summary>The format and encoding, such as "CSV with semicolons, utf-8". It is set when the last record has been read.</summary>
    internal string Description { get; private set; } = "";

    private static ReadOnlySpan<byte> WhiteSpace => " \t\r\n"u8;

    /// <summary>Reads the records, with their complete keys.</summary>
    /// <exception cref="ImportException">The file cannot be read any further.</exception>
    internal async IAsyncEnumerable<ParsedRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var source = new SourceStream(input, copy);
        var start = await source.PeekAsync(UnpackedStream.Signature.Length, cancellationToken);
        var isPacked = start.Span.SequenceEqual(UnpackedStream.Signature);
        await using Stream content = isPacked ? new UnpackedStream(source, options.MaxUnpackedSizeMiB) : source;
        var decoder = new TextDecoder(options, Notes);
        await using var text = new DecodedStream(content, decoder);
        var sample = await text.PeekAsync(CsvLayout.SampleSizeBytes, cancellationToken);
        if (sample.Length < CsvLayout.SampleSizeBytes && sample.Span.TrimStart(WhiteSpace).IsEmpty)
        {
            // JSON Lines and gzip files can be empty. Any other empty input suggests that the program that wrote it has failed.
            var isComplete = isPacked || options.Format == DataFormat.JsonLines;
            Description = isComplete ? "JSON Lines" : throw new ImportException("The file is empty.");
            Notes.Add(1, "The file has no records.");
            yield break;
        }

        var records = IsCsv(sample.Span) ? ReadCsvAsync(text, sample, cancellationToken) : ReadJsonAsync(text, sample, cancellationToken);
        await foreach (var record in records)
        {
            yield return Complete(record);
        }

        Description += $", {decoder.EncodingName}{(isPacked ? ", gzip" : "")}";
    }

    private static string NameOf(char delimiter) => delimiter switch
    {
        ',' => "commas",
        ';' => "semicolons",
        '\t' => "tabs",
        _ => $"'{delimiter}'",
    };

    private bool IsCsv(ReadOnlySpan<byte> sample) =>
        options.Format is { } format ? format.IsTable() : sample.TrimStart(WhiteSpace) is not [(byte)'{' or (byte)'[', ..];

    private async IAsyncEnumerable<ParsedRecord> ReadJsonAsync(
        Stream text, ReadOnlyMemory<byte> sample, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var names = options.Names;
        var csvOption = options switch
        {
            { Delimiter: not null } => names.Delimiter,
            { Columns.Count: > 0 } => names.Columns,
            { Types.Count: > 0 } => names.Types,
            { DecimalMark: not null } => names.DecimalMark,
            _ => null,
        };
        if (csvOption is not null)
        {
            throw new ImportException($"{csvOption} applies only to CSV, but the file is JSON.");
        }

        var format = KnownFormat.Find(sample.Span, options, Notes);
        var effective = format?.ApplyTo(options) ?? options;
        var splitter = new JsonRecordSplitter(text, effective, format, Notes);
        var mapper = new JsonRecordMapper(effective, format, evidence.KeySpelling, Notes);
        await foreach (var record in splitter.ReadAsync(cancellationToken))
        {
            yield return mapper.Map(record);
        }

        mapper.Complete();
        Description = splitter.IsArray ? "JSON array" : "JSON Lines";
    }

    private async IAsyncEnumerable<ParsedRecord> ReadCsvAsync(
        Stream text, ReadOnlyMemory<byte> sample, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (options.RecordsPath is not null)
        {
            throw new ImportException($"{options.Names.Records} applies only to JSON, but the file is CSV.");
        }

        if (options.DecimalMark is not null && !options.Types.Any(column => column.Type == CellType.Number))
        {
            throw new ImportException($"{options.Names.DecimalMark} applies only to number columns. Name them in {options.Names.Types}.");
        }

        var layout = await CsvLayout.FindAsync(sample, options, cancellationToken);
        var mapper = new CsvRecordMapper(layout, options, evidence.DecimalMarks, Notes);
        await using var rows = new CsvRowReader(text, layout.Delimiter, RecordSizeLimit.For(options))
        {
            SiblingsColumn = mapper.SiblingsIndex,
        };

        // Stay one row behind, because the mapper must know which row is the last.
        CsvRow? previous = null;
        while (await rows.ReadAsync(cancellationToken) is { } row)
        {
            if (row.Line <= layout.Header.Line || row.IsBlank)
            {
                continue;
            }

            row.RequireMatchingQuotes();
            if (previous is not null)
            {
                yield return mapper.Map(previous, isLast: false);
            }

            previous = row;
        }

        if (previous is not null)
        {
            yield return mapper.Map(previous, isLast: true);
        }

        Description = $"CSV with {NameOf(layout.Delimiter)}";
    }

    /// <summary>Adds the prefix, and checks the entry against the store's limits.</summary>
    private ParsedRecord Complete(ParsedRecord record)
    {
        if (record.Entry is not { } entry)
        {
            return record;
        }

        // An export may contain a key that consists of spaces. In other files, such a key is a missing one.
        if (options.KeyField is null ? entry.Key.Length == 0 : string.IsNullOrWhiteSpace(entry.Key))
        {
            return ParsedRecord.Invalid(record.Position, "The key is empty.");
        }

        if (options.Prefix.Length > 0 && entry.Key.StartsWith(options.Prefix, StringComparison.Ordinal))
        {
            Notes.Add(record.Position.Line, $"The key already starts with the text of {options.Names.Prefix}, so it gets it twice.");
        }

        entry = entry with { Key = options.Prefix + entry.Key, Line = record.Position.Line };
        var error = EntryRules.FindError(entry, options.MaxValueSizeBytes) ?? EntryRules.FindExpiryError(entry, now);
        return error is null ? record with { Entry = entry } : ParsedRecord.Invalid(record.Position, error);
    }
}
