using System.Text;
using DaprDynamo.Backup.Formats;

namespace DaprDynamo.Portal.Audit;

/// <summary>Writes CSV (RFC 4180) with every field quoted and guarded against formulas.</summary>
internal static class Csv
{
    internal static string Format(IEnumerable<IEnumerable<string>> rows)
    {
        var text = new StringBuilder();
        foreach (var row in rows)
        {
            text.AppendJoin(',', row.Select(Quote)).Append("\r\n");
        }

        return text.ToString();
    }

    private static string Quote(string field) =>
        $"\"{FormulaGuard.AddForAnyDelimiter(field).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
