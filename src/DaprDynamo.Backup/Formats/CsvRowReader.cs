using CsvHelper;

namespace DaprDynamo.Backup.Formats;

/// <summary>A row of a CSV file.</summary>
/// <param name="Line">The line on which the row starts, counting from 1.</param>
/// <param name="Cells">The cells, without their quotes and without the spaces outside the quotes.</param>
/// <param name="IsTrimmed">Whether spaces were removed around a cell.</param>
/// <param name="MisquotedCell">The index of the first cell whose opening quote has no matching closing quote; otherwise null.</param>
internal sealed record CsvRow(long Line, string[] Cells, bool IsTrimmed, int? MisquotedCell)
{
    /// <summary>The indexes of the cells that were too large to copy. <see cref="Cells"/> has a placeholder for them.</summary>
    internal IReadOnlyList<int> OversizedCells { get; init; } = [];

    /// <summary>Whether quotes were removed around a cell.</summary>
    internal bool HasQuotedCell { get; init; }

    /// <summary>Whether a quoted cell contains a quote, the delimiter or a line break.</summary>
    internal bool NeedsQuotes { get; init; }

    /// <summary>Whether the text ends within a quoted cell, on the line on which that cell starts.</summary>
    internal bool IsCutOff { get; init; }

    /// <summary>The number of cells that are not empty.</summary>
    internal int FilledCount => Cells.Count(cell => cell.Length > 0);

    /// <summary>Whether the row has no content. Old Windows programs end a file with Ctrl-Z, which counts as no content.</summary>
    internal bool IsBlank => Cells is ["\u001A"] || FilledCount == 0;

    /// <summary>Throws if the quotes do not match. The row's end is then unknown, so the following rows cannot be trusted.</summary>
    internal void RequireMatchingQuotes(ImportOptionNames names)
    {
        if (MisquotedCell is { } index)
        {
            throw new ImportException(
                Line,
                $"Cell {index + 1} starts with a quote, but does not end with the matching one: {ImportMessage.Quote(Cells[index])}. "
                + "Add the closing quote, and write each quote inside the cell as two quotes (\"\"). "
                + $"If quotes are ordinary text in this file, set {names.Quotes} to 'none'.")
            {
                Question = ImportQuestion.Quotes,
            };
        }
    }
}

/// <summary>Reads rows with CsvHelper. A quote in the middle of an unquoted cell, as in <c>5" disk</c>, is ordinary text.</summary>
/// <param name="text">UTF-8 text, which the caller disposes of.</param>
internal sealed class CsvRowReader(Stream text, char delimiter, bool hasQuoting, RecordSizeLimit limit) : IAsyncDisposable
{
    // Excel's limit. Without one, a line of delimiters would take far more memory than its size.
    private const int MaxCells = 16_384;

    private readonly CsvReader _csv = CsvReader.Create(
        text,
        new CsvReaderOptions
        {
            Separator = delimiter,
            Mode = hasQuoting ? CsvMode.Rfc4180 : CsvMode.NoEscape,
            HasHeader = false,
            TrimWhitespace = true,
            TrackLineNumbers = true,
            MaxRecordSize = limit.SizeBytes,
        },
        leaveOpen: true);

    /// <summary>The index of the column that holds siblings, whose cells have a limit of their own; null if there is none.</summary>
    internal int? SiblingsColumn { get; set; }

    /// <summary>The line of the row that has exceeded the size limit; null if none has.</summary>
    internal long? OversizedLine { get; private set; }

    /// <summary>Reads the next row, skipping empty lines.</summary>
    /// <returns>Null at the end of the text.</returns>
    /// <exception cref="ImportException">The row is too large.</exception>
    internal async ValueTask<CsvRow?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            var hasRow = await _csv.ReadAsync(cancellationToken);
            return hasRow ? CopyRow() : null;
        }
        catch (CsvFormatException tooLarge)
        {
            // The reader recovers from all other malformed input.
            OversizedLine = tooLarge.LineNumber;
            throw limit.Exceeded(new RecordPosition(tooLarge.LineNumber), hasQuoting ? " A closing quote may be missing." : "");
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _csv.DisposeAsync();

    /// <summary>Whether a quoted cell ends with its closing quote, and has only doubled quotes inside.</summary>
    private static bool HasMatchingQuotes(ReadOnlySpan<byte> cell) =>
        cell is [_, .. var inner, (byte)'"'] && inner.Count((byte)'"') == 2 * inner.Count("\"\""u8);

    private CsvRow CopyRow()
    {
        if (_csv.FieldCount > MaxCells)
        {
            throw new ImportException(_csv.LineNumber, $"The row has more than {MaxCells:N0} cells.");
        }

        var cells = new string[_csv.FieldCount];
        var isTrimmed = false;
        var hasQuotedCell = false;
        var needsQuotes = false;
        int? misquotedCell = null;
        List<int>? oversized = null;

        // Converting a cell takes several times its size, so only what could be a valid record is copied.
        var remainingBytes = RecordSizeLimit.ForRecords.SizeBytes;
        for (var i = 0; i < cells.Length; i++)
        {
            var raw = _csv.GetRawSpan(i);
            var trimmed = raw.Trim(" \t"u8);
            isTrimmed |= trimmed.Length < raw.Length;
            var isQuoted = hasQuoting && trimmed.StartsWith((byte)'"');
            misquotedCell ??= isQuoted && !HasMatchingQuotes(trimmed) ? i : null;
            hasQuotedCell |= isQuoted;
            needsQuotes |= isQuoted && trimmed is [_, .. var inner, _] && inner.ContainsAny([(byte)'"', (byte)'\n', (byte)delimiter]);

            var sizeBytes = trimmed.Length - (isQuoted ? trimmed.Count((byte)'"') / 2 : 0);
            if (sizeBytes > (i == SiblingsColumn ? RecordSizeLimit.ForSiblingsCell.SizeBytes : remainingBytes))
            {
                (oversized ??= []).Add(i);
                cells[i] = "…";
                continue;
            }

            cells[i] = _csv.GetString(i);
            remainingBytes -= i == SiblingsColumn ? 0 : sizeBytes;
        }

        return new CsvRow(_csv.LineNumber, cells, isTrimmed, misquotedCell)
        {
            OversizedCells = oversized ?? [],
            HasQuotedCell = hasQuotedCell,
            NeedsQuotes = needsQuotes,
            IsCutOff = misquotedCell is { } index && !_csv.GetRawSpan(index).Trim(" \t"u8)[1..].ContainsAny("\"\n"u8),
        };
    }
}
