using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>
/// Stores the outcomes of idempotent writes (receipts) for a <see cref="SqliteRecordStore"/>. Like records, they go through the write-ahead
/// log and a memtable before they reach SQLite.
/// </summary>
internal sealed class SqliteReceiptStore(StoreComponents parts) : IReceiptStore
{
    public ValueTask<ReceiptLookup> FindAsync(Key key, ImmutableArray<ulong> requestIds, CancellationToken cancellationToken) =>
        parts.Readers.ReadAsync(session => Find(session, key.RingPosition, requestIds), cancellationToken);

    public ValueTask<IReadOnlyList<StoredReceipt>> ReadPageAsync(
        ReceiptKey after, ulong lastPosition, int limit, CancellationToken cancellationToken) =>
        parts.Readers.ReadAsync<IReadOnlyList<StoredReceipt>>(session => ReadPage(session, after, lastPosition, limit), cancellationToken);

    public ValueTask AddAsync(IReadOnlyList<StoredReceipt> receipts, CancellationToken cancellationToken) =>
        new(parts.RecordWriter.WriteAsync(session => session.AddReceipts(receipts), cancellationToken));

    public ValueTask<ReceiptKey?> DeleteExpiredAsync(
        ReceiptKey after, int limit, (long FromMs, long ToMs) retained, CancellationToken cancellationToken) =>
        new(parts.DatabaseWriter.WriteAsync(session => session.DeleteExpiredReceipts(after, limit, retained), cancellationToken));

    private ReceiptLookup Find(ReadSession session, ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        var logged = Array.ConvertAll(parts.Log.MemTables, table => table.FindReceipts(keyHash, requestIds));
        var hasAny = Array.Exists(logged, static lookup => lookup.KeyHasAnyReceipt) || session.Receipts.HasReceiptsForKey(keyHash);
        if (!hasAny)
        {
            return new([], KeyHasAnyReceipt: false);
        }

        var newestFirst = logged.SelectMany(static lookup => lookup.Matches).Concat(session.Receipts.Find(keyHash, requestIds));
        return new([.. newestFirst.DistinctBy(static receipt => receipt.RequestId)], KeyHasAnyReceipt: true);
    }

    private List<StoredReceipt> ReadPage(ReadSession session, ReceiptKey after, ulong lastPosition, int limit)
    {
        List<StoredReceipt> newestFirst = [.. parts.Log.MemTables.SelectMany(table => table.ReadReceiptPage(after, lastPosition, limit))];
        newestFirst.AddRange(session.Receipts.ReadPage(after, lastPosition, limit));
        return [.. newestFirst.DistinctBy(static receipt => receipt.Key).OrderBy(static receipt => receipt.Key).Take(limit)];
    }
}
