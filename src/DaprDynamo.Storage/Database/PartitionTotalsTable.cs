using System.Runtime.InteropServices;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses each partition's hash tree and number of reapable records, which are the totals of its rows in <see cref="SummaryTable"/>,
/// through one connection. A partition that has never had a record has no row. Not thread-safe.
/// </summary>
internal sealed class PartitionTotalsTable(StoreConnection connection)
{
    public const string Name = "partition_totals";

    public const string CreateSql = $"""
        CREATE TABLE {Name} (
            partition INTEGER NOT NULL PRIMARY KEY, reapable INTEGER NOT NULL, leaves BLOB NOT NULL, seal INTEGER NOT NULL) STRICT;
        """;

    private readonly SqliteStatement _put = connection.Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3, ?4)");

    private readonly SqliteStatement _find =
        connection.Prepare($"SELECT partition, x'', reapable, leaves, seal FROM {Name} WHERE partition = ?1");

    /// <exception cref="InvalidDataException">The row is corrupt.</exception>
    public PartitionTotals? Find(int partition)
    {
        using var row = _find.Read(partition);
        var hasRow = IndexRows.ReadNextInGroup(row, partition);
        return hasRow
            ? new(new(HashTree.FromLeaves([.. MemoryMarshal.Cast<byte, ulong>(row.BorrowBytes(3))])), reapableCount: row.Integer(2))
            : null;
    }

    public void Put(int partition, PartitionTotals totals)
    {
        // The leaves have the machine's byte order, which RowChecksum already ties a store to.
        var summary = totals.Summary;
        var leaves = MemoryMarshal.AsBytes(summary.Tree.Leaves.AsSpan()).ToArray();
        _put.Run(partition, summary.ReapableCount, leaves, RowChecksum.OfIndexRow(partition, key: [], summary.ReapableCount, leaves));
    }
}
