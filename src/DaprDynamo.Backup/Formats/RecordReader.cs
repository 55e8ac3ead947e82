using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Formats;

/// <summary>Reads a file once from start to end, in any format and encoding, and applies the rules that all formats share.</summary>
internal sealed class RecordReader(Stream input, ImportOptions options, FileEvidence evidence, DateTimeOffset now, Stream? copy)
{
    // An export or a DynamoDB table may contain a key that consists of spaces. In other files, such a key is a missing one.
    private bool _allowsBlankKey = options.KeyField is null;

    /// <summary>What the reader has assumed or changed so far.</summary>
    internal ImportNotes Notes { get; } = new(options);

    /// <summary>The format and encoding, such as "CSV with semicolons, utf-8". It is set when the last record has been read.</summary>
    internal string Description { get; private set; } = "";

    /// <inheritdoc cref="ImportCheck.OverwriteRefusal"/>
    internal string? OverwriteRefusal { get; private set; }

    private static ReadOnlySpan<byte> WhiteSpace => " \t\r\n"u8;

    /// <summary>Reads the records, with their complete keys.</summary>
    /// <exception cref="ImportException">The file cannot be read any further.</exception>
    internal async IAsyncEnumerable<ParsedRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var source = new SourceStream(input, copy);
        var start = await source.PeekAsync(UnpackedStream.Signature.Length, cancellationToken);
        var isPacked = start.Span.SequenceEqual(UnpackedStream.Signature);
        await using Stream content = isPacked ? new UnpackedStream(source, options.MaxUnpackedSizeMiB) : source;
        await using var decoded = await Utf8Text.OpenAsync(content, options, cancellationToken);
        await using var text = new SourceStream(decoded, copy: null);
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

        Description += $", {decoded.EncodingName}{(isPacked ? ", gzip" : "")}";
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
            { HasQuoting: not null } => names.Quotes,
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
        var mapper = new JsonRecordMapper(effective, format, evidence.KeySpelling, Notes, now);
        _allowsBlankKey |= format is { IsDynamoDb: true };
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

        var effective = options;
        if (evidence.Quotes.LiteralLine is { } literalLine)
        {
            effective = options with { Delimiter = '\t', HasQuoting = false };
            Notes.Add(literalLine, "A cell starts with a quote that does not enclose it, so all quotes in the file are ordinary text.");
        }

        var layout = await CsvLayout.FindAsync(sample, effective, cancellationToken);
        await using var rows = new CsvRowReader(text, layout.Delimiter, effective.HasQuoting ?? true, RecordSizeLimit.For(options));
        var isQuotingInDoubt = layout.Delimiter == '\t' && effective.HasQuoting is null;
        CsvRecordMapper? mapper = null;

        // Stay one row behind, because the mapper must know which row is the last.
        CsvRow? previous = null;
        while (await (isQuotingInDoubt ? ReadIfQuotedAsync(rows, layout, cancellationToken) : rows.ReadAsync(cancellationToken)) is { } row)
        {
            if (row.Line < layout.Header.Line || row.IsBlank)
            {
                continue;
            }

            if (mapper is null)
            {
                mapper = new CsvRecordMapper(layout, options, Notes);
                rows.SiblingsColumn = mapper.Header.SiblingsIndex;
                OverwriteRefusal = mapper.Header.OverwriteRefusal;
                continue;
            }

            row.RequireMatchingQuotes(options.Names);
            if (previous is not null)
            {
                yield return mapper.Map(previous, isLast: false);
            }

            previous = row;
        }

        if (previous is not null)
        {
            yield return mapper!.Map(previous, isLast: true);
        }

        // A pass that has met a literal quote has not seen all rows.
        if (!isQuotingInDoubt || evidence.Quotes.LiteralLine is null)
        {
            mapper?.Complete();
        }

        // Rows may have ended early, and the next pass needs the whole copy of a pipe.
        await text.CopyToAsync(Stream.Null, cancellationToken);
        Description = $"CSV with {NameOf(layout.Delimiter)}";
    }

    /// <summary>Reads a row of a table whose quotes may turn out to be ordinary text; see <see cref="QuoteEvidence"/>.</summary>
    /// <returns>Null at the end of the text, and if the file must be read again without quoting.</returns>
    private async ValueTask<CsvRow?> ReadIfQuotedAsync(CsvRowReader rows, CsvLayout layout, CancellationToken cancellationToken)
    {
        CsvRow? row;
        try
        {
            row = await rows.ReadAsync(cancellationToken);
        }
        catch (ImportException) when (rows.OversizedLine is { } line && evidence.Quotes.MayBeLiteral)
        {
            evidence.Quotes.AddMismatch(line);
            return null;
        }

        if (row is null || row.Line < layout.Header.Line)
        {
            return row;
        }

        if (evidence.Quotes.ShowsLiteralQuotes(row))
        {
            evidence.Quotes.AddMismatch(row.Line);
            return null;
        }

        if (evidence.Quotes.IsAmbiguous(row))
        {
            throw new ImportException(
                row.Line, $"A quoted cell has lines that look like rows. Set {options.Names.Quotes} to say whether quotes enclose cells.")
            {
                Question = ImportQuestion.Quotes,
            };
        }

        evidence.Quotes.AddRow(row, isHeader: row.Line == layout.Header.Line);
        if (row.HasQuotedCell)
        {
            Notes.Add(row.Line, $"Quotes around a cell were removed. If they are part of the text, set {options.Names.Quotes} to 'none'.");
        }

        return row;
    }

    /// <summary>Adds the prefix, and checks the entry against the store's limits.</summary>
    private ParsedRecord Complete(ParsedRecord record)
    {
        if (record.Entry is not { } entry)
        {
            return record;
        }

        if (_allowsBlankKey ? entry.Key.Length == 0 : string.IsNullOrWhiteSpace(entry.Key))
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
