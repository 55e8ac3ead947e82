using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Storage.Memory;

/// <summary>Receipts in memory, ordered by their keys. Not thread-safe.</summary>
internal sealed class ReceiptIndex
{
    private readonly OrderedTable<ReceiptKey, StoredReceipt> _table = new();

    public bool Contains(ReceiptKey key) => _table.Find(key) is not null;

    public void Add(IReadOnlyList<StoredReceipt> receipts)
    {
        for (var i = 0; i < receipts.Count; i++)
        {
            _table.Put(receipts[i].Key, receipts[i]);
        }
    }

    public void Remove(ReceiptKey key) => _table.Remove(key);

    /// <summary>See <see cref="IReceiptStore.FindAsync"/>.</summary>
    public ReceiptLookup Find(ulong position, ImmutableArray<ulong> requestIds)
    {
        var matches = requestIds.Select(id => _table.Find(new(position, id))).OfType<StoredReceipt>();
        var hasAny = Page(new(position, RequestId: 0), position, limit: 1).Count > 0;
        return new([.. matches.Select(static match => match.Receipt)], hasAny);
    }

    /// <summary>See <see cref="IReceiptStore.ReadPageAsync"/>.</summary>
    public List<StoredReceipt> Page(ReceiptKey after, ulong lastPosition, int limit) =>
        [.. _table.After(after, limit).Select(static pair => pair.Value).TakeWhile(receipt => receipt.Position <= lastPosition)];
}
