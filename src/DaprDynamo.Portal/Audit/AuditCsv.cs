using System.Globalization;
using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Portal.Audit;

/// <summary>Formats audit log entries as CSV (RFC 4180), with every field quoted and guarded against formulas.</summary>
internal static class AuditCsv
{
    private static readonly string[] Header = ["When (UTC)", "Who", "From", "What", "Outcome", "Ended (UTC)"];

    internal static string Format(IEnumerable<AuditEntry> entries) =>
        string.Concat(entries.Select(RowOf).Prepend(Header).Select(row => $"{string.Join(',', row.Select(Quote))}\r\n"));

    private static string[] RowOf(AuditEntry entry) =>
        [FormatUtcTime(entry.At), entry.Who, entry.From ?? "", entry.What, entry.Outcome, entry.EndedAt is { } ended
            ? FormatUtcTime(ended)
            : ""];

    private static string Quote(string field) =>
        $"\"{FormulaGuard.AddForAnyDelimiter(field).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string FormatUtcTime(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
