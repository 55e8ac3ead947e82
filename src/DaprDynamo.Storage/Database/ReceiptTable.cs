using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of receipts (stored outcomes of idempotent writes) through one connection. Not thread-safe.</summary>
internal sealed class ReceiptTable(SqliteConnection connection) : IDisposable
{
    private const string SelectSql = "SELECT position, request, stored_at_ms, seal, receipt FROM receipts";
    private const string AfterCursorSql = "(position, request) > (?1, ?2)";

    private readonly SqliteStatement _selectAnyForKey = new(connection, "SELECT 1 FROM receipts WHERE position = ?1 LIMIT 1");
    private readonly SqliteStatement _find = new(connection, $"{SelectSql} WHERE position = ?1 AND request IN (?2, ?3, ?4, ?5)");
    private readonly SqliteStatement _selectPage =
        new(connection, $"{SelectSql} WHERE {AfterCursorSql} AND position <= ?3 ORDER BY position, request LIMIT ?4");
    private readonly SqliteStatement _selectFrom = new(connection, $"{SelectSql} WHERE position >= ?1 ORDER BY position, request");
    private readonly SqliteStatement _put = new(connection, "INSERT OR REPLACE INTO receipts VALUES (?1, ?2, ?3, ?4, ?5)");

    private readonly SqliteStatement _selectLastKeyOfPage = new(
        connection, $"SELECT position, request FROM receipts WHERE {AfterCursorSql} ORDER BY position, request LIMIT 1 OFFSET ?3");

    private readonly SqliteStatement _deleteExpired = new(
        connection,
        $"DELETE FROM receipts WHERE {AfterCursorSql} AND (position, request) <= (?3, ?4) AND stored_at_ms NOT BETWEEN ?5 AND ?6");

    /// <summary>
    /// Returns whether any receipt (stored outcome of an idempotent write) exists for the key whose hash is <paramref name="keyHash"/>.
    /// </summary>
    public bool HasReceiptsForKey(ulong keyHash)
    {
        using var row = _selectAnyForKey.Read(ToSortableInt64(keyHash));
        return row.Read();
    }

    /// <summary>
    /// Finds a key's receipts (stored outcomes of idempotent writes) by request ID. To reduce the number of transactions, each query looks
    /// up four IDs, which is the most request IDs that one write can have.
    /// </summary>
    public List<Receipt> Find(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        var matches = new List<Receipt>();
        for (var i = 0; i < requestIds.Length; i += 4)
        {
            using var row = _find.Read(ToSortableInt64(keyHash), IdAt(i), IdAt(i + 1), IdAt(i + 2), IdAt(i + 3));
            while (row.Read())
            {
                matches.Add(Read(row).Receipt);
            }
        }

        return matches;

        long IdAt(int index) => ToSortableInt64(requestIds[Math.Min(index, requestIds.Length - 1)]);
    }

    /// <summary>
    /// Reads one page of receipts (stored outcomes of idempotent writes), ordered by key hash and request ID. Implements
    /// <see cref="IReceiptStore.ReadPageAsync"/>.
    /// </summary>
    public List<StoredReceipt> ReadPage(ReceiptKey after, ulong lastPosition, int limit)
    {
        var page = new List<StoredReceipt>();
        using var row =
            _selectPage.Read(ToSortableInt64(after.RingPosition), ToSortableInt64(after.RequestId), ToSortableInt64(lastPosition), limit);
        while (row.Read())
        {
            page.Add(Read(row));
        }

        return page;
    }

    /// <summary>
    /// Finds the last row of the page of <paramref name="limit"/> receipts (stored outcomes of idempotent writes) that starts after the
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
        using var row = _selectFrom.Read(ToSortableInt64(positions.First));
        for (; row.Read(); count++)
        {
            // End only at an intact row. Ending at a corrupt position would hide the receipts after it, and retries would be applied twice.
            var key = new ReceiptKey(FromSortableInt64(row.Integer(0)), FromSortableInt64(row.Integer(1)));
            if (key.RingPosition > positions.Last && row.Integer(3) == RowChecksum.OfReceipt(key.RingPosition, row.Bytes(4)))
            {
                break;
            }

            filter.Add(key.RingPosition);
            filter.Add(RowFilters.HashOf(key));
        }

        return count;
    }

    /// <summary>
    /// Inserts a receipt (stored outcome of an idempotent write), or replaces the one with the same key hash and request ID.
    /// </summary>
    /// <returns>The size of the receipt, in bytes.</returns>
    public int Put(StoredReceipt stored)
    {
        var bytes = stored.Bytes;
        var checksum = RowChecksum.OfReceipt(stored.Position, bytes.Span);
        _put.Run(ToSortableInt64(stored.Position), ToSortableInt64(stored.Receipt.RequestId), stored.StoredAtMs, checksum, bytes);
        return bytes.Length;
    }

    /// <summary>
    /// Deletes the receipts (stored outcomes of idempotent writes) in a range of rows whose timestamps lie outside the retention period.
    /// </summary>
    /// <returns>The number of deleted receipts.</returns>
    public int DeleteExpired(ReceiptKey after, ReceiptKey last, (long FromMs, long ToMs) retained)
    {
        _deleteExpired.Run(
            ToSortableInt64(after.RingPosition), ToSortableInt64(after.RequestId), ToSortableInt64(last.RingPosition),
            ToSortableInt64(last.RequestId),
            retained.FromMs, retained.ToMs);
        return raw.sqlite3_changes(connection.Handle);
    }

    public void Dispose()
    {
        _selectAnyForKey.Dispose();
        _find.Dispose();
        _selectPage.Dispose();
        _selectFrom.Dispose();
        _put.Dispose();
        _selectLastKeyOfPage.Dispose();
        _deleteExpired.Dispose();
    }

    /// <summary>
    /// Reads a receipt from the current row. A corrupt row yields a receipt with an unknown outcome, because the row's existence still
    /// proves that the request was executed.
    /// </summary>
    private static StoredReceipt Read(SqliteRows row)
    {
        var position = FromSortableInt64(row.Integer(0));
        var requestId = FromSortableInt64(row.Integer(1));
        var bytes = row.Bytes(4);
        Receipt? intact = row.Integer(3) == RowChecksum.OfReceipt(position, bytes) ? ReceiptCodec.Decode(bytes) : null;
        return new(position, intact?.RequestId == requestId ? intact.Value : Receipt.WithUnknownOutcome(requestId), row.Integer(2));
    }

    /// <summary>
    /// Converts an unsigned number to SQLite's signed integer. It flips the top bit, so that the stored values sort in the same order as
    /// the unsigned ones.
    /// </summary>
    private static long ToSortableInt64(ulong value) => (long)value ^ long.MinValue;

    private static ulong FromSortableInt64(long value) => (ulong)(value ^ long.MinValue);
}
