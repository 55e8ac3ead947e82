namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Decides what quotes mean in a table with tabs. Spreadsheets enclose cells in them as in CSV, but the text formats of databases write
/// them as ordinary characters. Quotes that do not match show the second kind, unless an earlier row has shown the first.
/// </summary>
internal sealed class QuoteEvidence
{
    /// <summary>False once a row has shown that quotes enclose cells.</summary>
    internal bool MayBeLiteral { get; private set; } = true;

    /// <summary>The line which shows that quotes are ordinary text; null if none has. Once it is set, the file is read again.</summary>
    internal long? LiteralLine { get; private set; }

    /// <summary>Records a row whose quotes match.</summary>
    internal void AddRow(CsvRow row, bool isHeader) => MayBeLiteral &= !row.NeedsQuotes && !(isHeader && row.HasQuotedCell);

    /// <summary>Records a row that cannot be read as CSV.</summary>
    internal void AddMismatch(long line) => LiteralLine = line;
}
