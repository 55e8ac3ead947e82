namespace DaprDynamo.Backup.Formats;

/// <summary>
/// The delimiter and the header row of a CSV file. Both are found by searching the start of the file for the key column's name, which is
/// far more reliable than counting characters: with the wrong delimiter or on the wrong row, no cell has that name.
/// </summary>
/// <param name="Delimiter">The character between cells.</param>
/// <param name="Header">The row that names the columns.</param>
/// <param name="Titles">The rows above the header that have content.</param>
internal sealed record CsvLayout(char Delimiter, CsvRow Header, IReadOnlyList<CsvRow> Titles)
{
    /// <summary>The number of bytes at the start of the file that must contain the header.</summary>
    internal const int SampleSizeBytes = 256 * 1024;

    private const int MaxTitleRows = 50;
    private const string UsualDelimiters = ",;\t|";

    /// <summary>The first rows below the header that have content.</summary>
    private IReadOnlyList<CsvRow> FirstRows { get; init; } = [];

    /// <summary>Finds the layout.</summary>
    /// <param name="sample">The start of the file, in UTF-8.</param>
    /// <param name="options">The key column, and the delimiter if the user named one.</param>
    /// <exception cref="ImportException">No row near the start is a header with the key column.</exception>
    internal static async Task<CsvLayout> FindAsync(ReadOnlyMemory<byte> sample, ImportOptions options, CancellationToken cancellationToken)
    {
        var hint = ReadDelimiterHint(sample.Span);
        var delimiters = (options.Delimiter ?? hint)?.ToString() ?? UsualDelimiters;
        var keyColumn = options.KeyField ?? ExportColumns.Key;
        var hasQuoting = options.HasQuoting ?? true;
        var candidates = new List<CsvLayout>();
        foreach (var delimiter in delimiters)
        {
            var rows = await ReadFirstRowsAsync(sample, delimiter, hasQuoting, hasHint: hint is not null, cancellationToken);
            candidates.AddRange(
                rows.Select((row, index) => new CsvLayout(delimiter, row, rows[..index]) { FirstRows = rows[(index + 1)..] }));
        }

        var headers = candidates.FindAll(candidate => candidate.HasKey(keyColumn) && candidate.HasOnlyTitlesAboveHeader());
        var layout = headers
            .Where(candidate => candidate.FitsFirstRows() && !headers.Exists(candidate.IsTitleOf))
            .OrderBy(candidate => candidate.Header.Line)
            .ThenByDescending(candidate => candidate.Header.FilledCount)
            .FirstOrDefault();
        return layout ?? throw DescribeMissingKey(candidates, keyColumn, options);
    }

    /// <summary>Returns the delimiter that a first line such as <c>sep=;</c> announces to Excel; null if there is no such line.</summary>
    private static char? ReadDelimiterHint(ReadOnlySpan<byte> sample)
    {
        var line = sample.TrimStart((byte)'"');
        var isHint = line.Length > 5 && System.Text.Ascii.EqualsIgnoreCase(line[..4], "sep="u8) && "\r\n\""u8.Contains(line[5]);
        return isHint && UsualDelimiters.Contains((char)line[4], StringComparison.Ordinal) ? (char)line[4] : null;
    }

    private static async Task<List<CsvRow>> ReadFirstRowsAsync(
        ReadOnlyMemory<byte> sample, char delimiter, bool hasQuoting, bool hasHint, CancellationToken cancellationToken)
    {
        using var text = new MemoryStream(sample.ToArray());
        await using var reader = new CsvRowReader(text, delimiter, hasQuoting, RecordSizeLimit.ForRecords);
        var rows = new List<CsvRow>();
        try
        {
            while (rows.Count <= MaxTitleRows && await reader.ReadAsync(cancellationToken) is { } row)
            {
                if (!row.IsBlank && !(hasHint && row.Line == 1))
                {
                    rows.Add(row);
                }
            }
        }
        catch (ImportException)
        {
            // The delimiter may be the wrong one, such as the comma for a cell with a long JSON array. If it is the right one, reading the
            // file reports the error.
        }

        return rows;
    }

    private static ImportException DescribeMissingKey(List<CsvLayout> candidates, string keyColumn, ImportOptions options)
    {
        // Name the columns of the row that looks most like a header: the first of the widest rows that have only titles above them.
        var likely = candidates
            .Where(candidate => candidate.Header.MisquotedCell is null && candidate.HasOnlyTitlesAboveHeader() && candidate.FitsFirstRows())
            .OrderByDescending(candidate => candidate.Header.FilledCount)
            .ThenBy(candidate => candidate.Header.Line)
            .FirstOrDefault() ?? candidates.FirstOrDefault();
        if (likely is null)
        {
            return new ImportException(1, "The file has no header row that names its columns.");
        }

        List<string> names = [.. likely.Header.Cells.Where(name => name.Length > 0)];
        var buried = candidates.Find(candidate => candidate.HasKey(keyColumn));
        var headerAdvice = buried is null
            ? "If this row is not a header, add one."
            : $"If line {buried.Header.Line} is the header, delete the lines above it.";
        var missing = likely.FindMissingColumn(keyColumn) ?? keyColumn;
        var text = $"No column is named {ImportMessage.Quote(missing)}. The columns are {ImportMessage.QuoteAll(names)}. "
            + $"Set {options.Names.Key} to the column that holds the keys. {headerAdvice}";
        return new ImportException(likely.Header.Line, text) { KeyCandidates = names };
    }

    /// <summary>
    /// Whether the supposed header is only a title, such as "Product" above "product;price". Read with another delimiter, that file
    /// would pass as a table of one column, and each whole line would become a key.
    /// </summary>
    private bool IsTitleOf(CsvLayout other) =>
        Header.FilledCount == 1 && other.Header.FilledCount > 1 && other.Titles.Any(title => title.Line == Header.Line);

    private bool HasKey(string key) => FindMissingColumn(key) is null;

    private string? FindMissingColumn(string key)
    {
        var names = Array.ConvertAll(Header.Cells, cell => cell == ConversionGuard.KeyHeader ? ExportColumns.Key : cell);
        return KeyPattern.Parse(key, names).Paths.FirstOrDefault(part => FieldNames.FindAll(names, part).Count == 0);
    }

    /// <summary>
    /// Whether the rows below confirm a header that is not the first row: at least half of them are as wide. A data row with a surplus
    /// delimiter is also wider than everything above it.
    /// </summary>
    private bool FitsFirstRows() =>
        Titles.Count == 0 || 2 * FirstRows.Count(row => row.Cells.Length >= Header.Cells.Length) >= Math.Max(FirstRows.Count, 1);

    /// <summary>
    /// Whether the rows above the header can be skipped: each is a comment or is narrower than the header. One wider row is
    /// allowed if an empty row sets the header apart. Otherwise, the supposed header may be a data row that happens to contain the column's
    /// name, such as the language code "id".
    /// </summary>
    private bool HasOnlyTitlesAboveHeader()
    {
        var wideRowCount = Titles.Count(row => row.FilledCount >= Header.FilledCount && !row.Cells[0].StartsWith('#'));
        return wideRowCount == 0 || (wideRowCount == 1 && Titles[^1].Line + 1 < Header.Line);
    }
}
