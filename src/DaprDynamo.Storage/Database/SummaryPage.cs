using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>A row of the records table, summarized.</summary>
/// <param name="Summary">The record's summary; null if the row is corrupt.</param>
/// <param name="SizeBytes">The size of the key and the record.</param>
internal readonly record struct SummarizedRow(Key Key, RecordSummary? Summary, int SizeBytes);

/// <summary>As many summarized rows as one step of building or verifying the index may read.</summary>
/// <param name="Next">The key after which the scan continues; null if it has ended.</param>
internal sealed record SummaryPage(List<SummarizedRow> Rows, Key? Next)
{
    private const int MaxKeys = 4096;
    private const int MaxSizeBytes = 2 * 1024 * 1024;

    public IEnumerable<(Key Key, RecordSummary Summary)> IntactRows =>
        Rows.Where(static row => row.Summary is not null).Select(static row => (row.Key, row.Summary!.Value));

    public static SummaryPage Read(IEnumerable<SummarizedRow> scan)
    {
        var rows = new List<SummarizedRow>();
        var sizeBytes = 0L;
        foreach (var row in scan)
        {
            rows.Add(row);
            sizeBytes += row.SizeBytes;
            if (rows.Count == MaxKeys || sizeBytes >= MaxSizeBytes)
            {
                return new(rows, row.Key);
            }
        }

        return new(rows, Next: null);
    }
}
