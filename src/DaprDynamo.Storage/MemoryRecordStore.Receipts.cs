using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage;

public sealed partial class MemoryRecordStore
{
    // The estimated memory of one receipt, including its index entry.
    private const long ReceiptSizeBytes = 256;

    // One key's receipts can take eight ninths of the space that all other data leaves. A smaller share would slow keys that fit.
    private const int MaxRatioOfReceiptsToFreeSpace = 8;

    private readonly ReceiptIndex _receipts = new();

    /// <inheritdoc/>
    public IReceiptStore Receipts => field ??= new ReceiptStore(this);

    private long AddedSizeBytesOf(IReadOnlyList<StoredReceipt> receipts) =>
        receipts.Sum(receipt => _receipts.Contains(receipt.Key) ? 0 : SizeBytesOf(receipt));

    private static long SizeBytesOf(StoredReceipt stored) =>
        ReceiptSizeBytes + (sizeof(char) * (stored.Receipt.Patch?.Incremented.Length ?? 0));

    private bool HasSpaceForReceiptsOf(Key key)
    {
        lock (_lock)
        {
            // Return true for a full store, so that the write fails with the full store's own error.
            var freeBytes = FreeBytesFor(SpaceUse.Value);
            return freeBytes <= 0 || _receipts.CountOf(key.RingPosition) * ReceiptSizeBytes / MaxRatioOfReceiptsToFreeSpace < freeBytes;
        }
    }

    private bool AddReceipts(IReadOnlyList<StoredReceipt> receipts)
    {
        AdjustSizeWithinLimit(AddedSizeBytesOf(receipts));
        _receipts.Add(receipts);
        return true;
    }

    private ReceiptKey? DeleteExpiredReceipts(ReceiptKey after, int limit, (long FromMs, long ToMs) retained)
    {
        var page = _receipts.ReadPage(after, ulong.MaxValue, limit);
        foreach (var expired in page.Where(receipt => receipt.StoredAtMs < retained.FromMs || receipt.StoredAtMs > retained.ToMs))
        {
            _receipts.Remove(expired.Key);
            AdjustSizeWithinLimit(-SizeBytesOf(expired));
        }

        return page.Count < limit ? null : page[^1].Key;
    }

    /// <summary>Stores the outcomes of idempotent writes (receipts) in memory. It shares the record store's lock and size limit.</summary>
    private sealed class ReceiptStore(MemoryRecordStore store) : IReceiptStore
    {
        public ValueTask<ReceiptLookup> FindAsync(Key key, ImmutableArray<ulong> requestIds, CancellationToken cancellationToken) =>
            store.RunLocked(() => store._receipts.Find(key.RingPosition, requestIds), cancellationToken);

        public bool HasSpaceFor(Key key) => store.HasSpaceForReceiptsOf(key);

        public ValueTask<IReadOnlyList<StoredReceipt>> ReadPageAsync(
            ReceiptKey after, ulong lastPosition, int limit, CancellationToken cancellationToken) =>
            store.RunLocked<IReadOnlyList<StoredReceipt>>(() => store._receipts.ReadPage(after, lastPosition, limit), cancellationToken);

        public ValueTask AddAsync(IReadOnlyList<StoredReceipt> receipts, CancellationToken cancellationToken) =>
            new(store.RunLocked(() => store.AddReceipts(receipts), cancellationToken).AsTask());

        public ValueTask<ReceiptKey?> DeleteExpiredAsync(
            ReceiptKey after, int limit, (long FromMs, long ToMs) retained, CancellationToken cancellationToken) =>
            store.RunLocked(() => store.DeleteExpiredReceipts(after, limit, retained), cancellationToken);
    }
}
