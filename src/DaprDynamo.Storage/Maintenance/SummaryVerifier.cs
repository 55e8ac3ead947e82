using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Compares the tables behind <see cref="IRecordIndex"/> with the records. Their checksums cannot reveal a missing or outdated row, which a
/// disk leaves behind when it loses a write. All these tables change in the same transaction, so one snapshot of the database must agree.
/// </summary>
internal static class SummaryVerifier
{
    /// <summary>Verifies the summaries of a page of records, and after a partition's last page also what is derived from them.</summary>
    /// <exception cref="InvalidDataException">The index is corrupt, or differs from the records.</exception>
    public static void Verify(ReadSession session, int partition, Key? after, SummaryPage page)
    {
        // A corrupt record keeps its summary until it is repaired.
        var corruptKeys = page.Rows.Where(static row => row.Summary is null).Select(static row => row.Key).ToHashSet();
        var summaries = session.Summaries.Enumerate(partition, HashTree.AllLeaves, after)
            .TakeWhile(row => page.Next is null || row.Key <= page.Next)
            .Where(row => !corruptKeys.Contains(row.Key));
        if (!summaries.SequenceEqual(page.IntactRows.Where(static row => row.Summary != RecordSummary.None)))
        {
            throw new InvalidDataException($"Its digests of partition {partition} differ from the records.");
        }

        if (page.Next is null)
        {
            VerifyPartition(session, partition);
        }
    }

    private static void VerifyPartition(ReadSession session, int partition)
    {
        // The two tables are in different orders, so compare sums of hashes instead of holding all entries in memory.
        var dueKeysHash = 0L;
        var totals = new PartitionTotals();
        foreach (var (key, summary) in session.Summaries.Enumerate(partition, HashTree.AllLeaves, after: null))
        {
            totals.Apply(key, RecordSummary.None, summary);
            dueKeysHash += summary.DueTimes.Sum(time => HashOf(time.Kind, time.For(key)));
        }

        foreach (var kind in (DueKind[])[DueKind.Deletion, DueKind.Expiry, DueKind.DroppedValue])
        {
            dueKeysHash -= session.DueKeys.EnumerateFrom(new(partition, kind, long.MinValue, long.MaxValue)).Sum(due => HashOf(kind, due));
        }

        var stored = (session.Totals.Find(partition) ?? new()).Summary;
        if (dueKeysHash != 0 || stored.Tree.Root != totals.Summary.Tree.Root || stored.ReapableCount != totals.Summary.ReapableCount)
        {
            throw new InvalidDataException($"Its hash tree or its expiries of partition {partition} differ from the records.");
        }
    }

    private static long HashOf(DueKind kind, DueKey due) => HashCode.Combine(kind, due.AtMs, due.Key, due.EndsRecord);
}
