using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Transfers;

/// <summary>Describes the outcome of writing the entries of a file to a cluster.</summary>
internal static class WriteReportText
{
    /// <summary>Returns the totals as sentences, such as "Restored 5 keys. Skipped 1 key that had expired."</summary>
    /// <param name="report">The totals.</param>
    /// <param name="action">What happened to the written keys, such as "Restored", or "Would restore" in a dry run.</param>
    /// <param name="isDryRun">Whether the totals are predictions.</param>
    internal static string Summarize(WriteReport report, string action, bool isDryRun)
    {
        var replaced = report.Replaced > 0 ? $", replacing the current values of {report.Replaced:N0}" : "";
        var skipped = isDryRun ? "Would skip" : "Skipped";
        string?[] sentences =
        [
            $"{action} {CountText.OfKeys(report.Written)}{replaced}.",
            report.Unchanged > 0 ? $"{skipped} {CountText.OfKeys(report.Unchanged)} that had not changed." : null,
            report.Existing > 0 ? $"{skipped} {CountText.OfKeys(report.Existing)} that already existed; --overwrite replaces them." : null,
            report.Expired > 0 ? $"{skipped} {CountText.OfKeys(report.Expired)} that had expired." : null,
            report.Rejected > 0 ? $"{CountText.OfKeys(report.Rejected)} cannot be stored." : null,
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    /// <summary>Writes one line for each rejected entry to standard error.</summary>
    internal static async Task WriteRejectionsAsync(Terminal terminal, WriteReport report)
    {
        foreach (var (key, line, reason) in report.Rejections)
        {
            var place = line is null ? "" : $"Line {line}: ";
            await terminal.WriteMessageAsync($"{place}Cannot store '{KeyText.Format(key)}'. {reason}");
        }

        if (report.Rejected > report.Rejections.Count)
        {
            await terminal.WriteMessageAsync($"Only the first {report.Rejections.Count} of {report.Rejected:N0} rejections are listed.");
        }
    }
}
