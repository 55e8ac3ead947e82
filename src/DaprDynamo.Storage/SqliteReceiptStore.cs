using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>
/// Stores the outcomes of idempotent writes (receipts) for a <see cref="SqliteRecordStore"/>. Like records, they go through the write-ahead
/// log and a memtable before they reach SQLite.
/// </summary>
internal sealed class SqliteReceiptStore(StoreComponents parts, RepairingReader reader) : IReceiptStore
{
    private RowFilter Filter => parts.File.Filters.Receipts;

    /// <summary>A disk is large compared with the receipts that one key can get before they expire.</summary>
    public bool HasSpaceFor(Key key) => true;

    public ValueTask<ReceiptLookup> FindAsync(Key key, ImmutableArray<ulong> requestIds, CancellationToken cancellationToken)
    {
        // Answer from memory if the database has none of these receipts. That is the usual case, because most requests are not retries.
        var keyHash = key.RingPosition;
        var logged = FindInMemTables(keyHash, requestIds);
        return !MayDatabaseContainAny(keyHash, requestIds) && !cancellationToken.IsCancellationRequested
            ? ValueTask.FromResult(logged with { KeyHasAnyReceipt = logged.KeyHasAnyReceipt || Filter.MayContain(keyHash) })
            : FindInDatabaseAsync(keyHash, requestIds, cancellationToken);
    }

    public ValueTask<IReadOnlyList<StoredReceipt>> ReadPageAsync(
        ReceiptKey after, ulong lastPosition, int limit, CancellationToken cancellationToken) =>
        reader.ReadAsync<IReadOnlyList<StoredReceipt>>(session => ReadPage(session, after, lastPosition, limit), cancellationToken);

    public ValueTask AddAsync(IReadOnlyList<StoredReceipt> receipts, CancellationToken cancellationToken) =>
        new(parts.RecordWriter.WriteAsync(session => session.AddReceipts(receipts), cancellationToken));

    public ValueTask<ReceiptKey?> DeleteExpiredAsync(
        ReceiptKey after, int limit, (long FromMs, long ToMs) retained, CancellationToken cancellationToken) =>
        new(parts.DatabaseWriter.WriteAsync(session => session.DeleteExpiredReceipts(after, limit, retained), cancellationToken));

    /// <summary>Combines the results of two storage layers. For the same request, the newer receipt wins.</summary>
    private static ReceiptLookup Combine(ReceiptLookup newer, ReceiptLookup older) => new(
        older.Matches.IsEmpty ? newer.Matches : [.. newer.Matches.Concat(older.Matches).DistinctBy(static receipt => receipt.RequestId)],
        newer.KeyHasAnyReceipt || older.KeyHasAnyReceipt);

    private ValueTask<ReceiptLookup> FindInDatabaseAsync(ulong keyHash, ImmutableArray<ulong> requestIds, CancellationToken cancellation) =>
        reader.ReadAsync(session => Find(session, keyHash, requestIds), cancellation);

    private bool MayDatabaseContainAny(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        var mayContain = false;
        foreach (var id in requestIds)
        {
            mayContain |= Filter.MayContain(RowFilters.HashOf(new(keyHash, id)));
        }

        return mayContain;
    }

    private ReceiptLookup FindInMemTables(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        var found = new ReceiptLookup([], KeyHasAnyReceipt: false);
        foreach (var table in parts.Log.MemTables)
        {
            found = Combine(found, table.FindReceipts(keyHash, requestIds));
        }

        return found;
    }

    private ReceiptLookup Find(ReadSession session, ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        var logged = FindInMemTables(keyHash, requestIds);
        var hasAny = logged.KeyHasAnyReceipt || session.Receipts.HasReceiptsForKey(keyHash);
        var stored = hasAny ? session.Receipts.Find(keyHash, requestIds) : [];
        if (stored.IsEmpty && MayDatabaseContainAny(keyHash, requestIds))
        {
            Filter.CountFutileLookup();
        }

        return Combine(logged, new(stored, hasAny));
    }

    private List<StoredReceipt> ReadPage(ReadSession session, ReceiptKey after, ulong lastPosition, int limit)
    {
        List<StoredReceipt> newestFirst = [.. parts.Log.MemTables.SelectMany(table => table.ReadReceiptPage(after, lastPosition, limit))];
        newestFirst.AddRange(session.Receipts.Scan(after, lastPosition).Take(limit));
        return [.. newestFirst.DistinctBy(static receipt => receipt.Key).OrderBy(static receipt => receipt.Key).Take(limit)];
    }
}
