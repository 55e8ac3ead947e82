namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Decides what quotes mean in a table with tabs. Spreadsheets enclose cells in them as in CSV, but the text formats of databases write
/// them as ordinary characters. Quotes that do not match show the second kind, unless an earlier row has shown the first.
/// </summary>
internal sealed class QuoteEvidence
{
    private bool _hasSeenQuotedCell;

    /// <summary>False once a row has shown that quotes enclose cells.</summary>
    internal bool MayBeLiteral { get; private set; } = true;

    /// <summary>The line which shows that quotes are ordinary text; null if none has. Once it is set, the file is read again.</summary>
    internal long? LiteralLine { get; private set; }

    /// <summary>Whether a row's unmatched quote is ordinary text. After quoted cells, one at the end shows a truncated file.</summary>
    internal bool ShowsLiteralQuotes(CsvRow row) => MayBeLiteral && row.MisquotedCell is not null && !(_hasSeenQuotedCell && row.IsCutOff);

    /// <summary>Whether a quoted cell may instead be several rows, between two quotes that are ordinary text.</summary>
    internal bool IsAmbiguous(CsvRow row) => MayBeLiteral && row.MisquotedCell is null && Array.Exists(
        row.Cells, cell => cell.AsSpan().Count('\t') is > 0 and var tabs && tabs == cell.AsSpan().Count('\n') * (row.Cells.Length - 1));

    /// <summary>Records a row whose quotes match.</summary>
    internal void AddRow(CsvRow row, bool isHeader)
    {
        MayBeLiteral &= !row.NeedsQuotes && !(isHeader && row.HasQuotedCell);
        _hasSeenQuotedCell |= row.HasQuotedCell;
    }

    /// <summary>Records a row that cannot be read as CSV.</summary>
    internal void AddMismatch(long line) => LiteralLine = line;
}
