using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses the table of receipts through one connection. Not thread-safe. Reads detect corrupt primary keys as
/// <see cref="PartitionedRows"/> does, and then throw <see cref="CorruptKeyException"/>.
/// </summary>
internal sealed class ReceiptTable(StoreConnection connection)
{
    private const string SelectSql = "SELECT position, request, stored_at_ms, seal, receipt FROM receipts";
    private const string AfterCursorSql = "(position, request) > (?1, ?2)";

    // Seeks by position only. SQLite would test a condition on both columns for each row, and so silently skip a corrupt one.
    private readonly SqliteStatement _selectFrom = connection.Prepare($"{SelectSql} WHERE position >= ?1 ORDER BY position, request");
    private readonly SqliteStatement _selectNext =
        connection.Prepare($"{SelectSql} WHERE {AfterCursorSql} ORDER BY position, request LIMIT 1");
    private readonly SqliteStatement _selectPrevious =
        connection.Prepare($"{SelectSql} WHERE (position, request) <= (?1, ?2) ORDER BY position DESC, request DESC LIMIT 1");
    private readonly SqliteStatement _put = connection.Prepare("INSERT OR REPLACE INTO receipts VALUES (?1, ?2, ?3, ?4, ?5)");

    private readonly SqliteStatement _selectLastKeyOfPage = connection.Prepare(
        $"SELECT position, request FROM receipts WHERE {AfterCursorSql} ORDER BY position, request LIMIT 1 OFFSET ?3");

    private readonly SqliteStatement _deleteExpired = connection.Prepare(
        $"DELETE FROM receipts WHERE {AfterCursorSql} AND (position, request) <= (?3, ?4) AND stored_at_ms NOT BETWEEN ?5 AND ?6");

    /// <summary>Returns whether any receipt exists for the key whose hash is <paramref name="keyHash"/>.</summary>
    public bool HasReceiptsForKey(ulong keyHash) => ReadRowsAround(new(keyHash, RequestId: 0)).Next?.Position == keyHash;

    /// <summary>Finds a key's receipts by request ID.</summary>
    public ImmutableArray<Receipt> Find(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        ImmutableArray<Receipt> found = [];
        foreach (var id in requestIds)
        {
            found = Find(new(keyHash, id)) is { } receipt && !found.Contains(receipt) ? found.Add(receipt) : found;
        }

        return found;
    }

    /// <summary>Enumerates the receipts after a primary key, in order, up to and including a ring position.</summary>
    public IEnumerable<StoredReceipt> Scan(ReceiptKey after, ulong lastPosition)
    {
        ReadRowsAround(after with { RequestId = 0 });
        using var row = _selectFrom.Read(ToSortableInt64(after.RingPosition));
        while (row.Read())
        {
            var stored = Read(row);
            if (stored.Position > lastPosition)
            {
                yield break;
            }

            if (stored.Key > after)
            {
                yield return stored;
            }
        }
    }

    /// <summary>
    /// Finds the last row of the page of <paramref name="limit"/> receipts that starts after the
    /// given row.
    /// </summary>
    /// <returns>That row's primary key; null if fewer than <paramref name="limit"/> receipts remain.</returns>
    public ReceiptKey? LastKeyOfPage(ReceiptKey after, int limit)
    {
        using var row = _selectLastKeyOfPage.Read(ToSortableInt64(after.RingPosition), ToSortableInt64(after.RequestId), limit - 1);
        return row.Read() ? new(FromSortableInt64(row.Integer(0)), FromSortableInt64(row.Integer(1))) : null;
    }

    /// <summary>Adds the receipts in a range of ring positions to a filter, as <see cref="RowFilters.Receipts"/> describes.</summary>
    /// <returns>The number of receipts.</returns>
    public long AddRangeTo(BloomFilter filter, (ulong First, ulong Last) positions)
    {
        var count = 0L;
        foreach (var stored in Scan(new(positions.First, RequestId: 0), positions.Last))
        {
            filter.Add(stored.Position);
            filter.Add(RowFilters.HashOf(stored.Key));
            count++;
        }

        return count;
    }

    /// <summary>Inserts a receipt, or replaces the one with the same key hash and request ID.</summary>
    /// <returns>The size of the receipt, in bytes.</returns>
    public int Put(StoredReceipt stored)
    {
        var bytes = stored.Bytes;
        var checksum = RowChecksum.OfReceipt(stored.Position, bytes.Span);
        _put.Run(ToSortableInt64(stored.Position), ToSortableInt64(stored.Receipt.RequestId), stored.StoredAtMs, checksum, bytes);
        return bytes.Length;
    }

    /// <summary>Deletes the receipts in a range of rows whose timestamps lie outside the retention period.</summary>
    /// <returns>The number of deleted receipts.</returns>
    public int DeleteExpired(ReceiptKey after, ReceiptKey last, (long FromMs, long ToMs) retained)
    {
        _deleteExpired.Run(
            ToSortableInt64(after.RingPosition), ToSortableInt64(after.RequestId), ToSortableInt64(last.RingPosition),
            ToSortableInt64(last.RequestId),
            retained.FromMs, retained.ToMs);
        return raw.sqlite3_changes(connection.Handle);
    }

    /// <summary>Empties the table, and passes each receipt to a callback that stores it again, under its original key.</summary>
    public void Rebuild(Action<IEnumerable<StoredReceipt>> put)
    {
        SqliteFile.Run(connection, "CREATE TABLE old_receipts AS SELECT * FROM receipts; DELETE FROM receipts");
        using (var select = new SqliteStatement(connection, "SELECT * FROM old_receipts"))
        using (var row = select.Read())
        {
            while (row.Read())
            {
                put(Recover(row));
            }
        }

        SqliteFile.Run(connection, "DROP TABLE old_receipts");
    }

    private static StoredReceipt Read(SqliteRows row) =>
        TryRead(row, FromSortableInt64(row.Integer(0))) is { } stored && stored.Receipt.RequestId == FromSortableInt64(row.Integer(1))
            ? stored
            : throw new CorruptKeyException(static session => session.RebuildReceipts());

    /// <returns>The row's receipt; null if its checksum does not match the given position.</returns>
    private static StoredReceipt? TryRead(SqliteRows row, ulong position) =>
        row.Integer(3) == RowChecksum.OfReceipt(position, row.BorrowBytes(4))
            ? new(position, ReceiptCodec.Decode(row.BorrowBytes(4)), row.Integer(2))
            : null;

    /// <summary>
    /// Reads a row that may be corrupt. The checksum reveals a flipped bit of the position, but not which half of it holds the bit, so the
    /// result has both. Any other corrupt row yields an unknown outcome, because it still proves that the request was executed.
    /// </summary>
    private static List<StoredReceipt> Recover(SqliteRows row)
    {
        var position = FromSortableInt64(row.Integer(0));
        if (TryRead(row, position) is { } intact)
        {
            return [intact];
        }

        var candidates = Enumerable.Range(0, 64).Select(bit => TryRead(row, position ^ (1UL << bit))).OfType<StoredReceipt>().ToList();
        return candidates.Count > 0
            ? candidates
            : [new(position, Receipt.WithUnknownOutcome(Math.Max(FromSortableInt64(row.Integer(1)), 1)), row.Integer(2))];
    }

    private Receipt? Find(ReceiptKey key) => ReadRowsAround(key).AtOrBefore is { } stored && stored.Key == key ? stored.Receipt : null;

    /// <summary>Reads, and thereby verifies, both rows next to where the search for a primary key ends.</summary>
    private (StoredReceipt? AtOrBefore, StoredReceipt? Next) ReadRowsAround(ReceiptKey key)
    {
        return (ReadFirst(_selectPrevious), ReadFirst(_selectNext));

        StoredReceipt? ReadFirst(SqliteStatement select)
        {
            using var row = select.Read(ToSortableInt64(key.RingPosition), ToSortableInt64(key.RequestId));
            var hasRow = row.Read();
            return hasRow ? Read(row) : null;
        }
    }

    /// <summary>
    /// Converts an unsigned number to SQLite's signed integer. It flips the top bit, so that the stored values sort in the same order as
    /// the unsigned ones.
    /// </summary>
    private static long ToSortableInt64(ulong value) => (long)value ^ long.MinValue;

    private static ulong FromSortableInt64(long value) => (ulong)(value ^ long.MinValue);
}
