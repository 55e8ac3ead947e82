using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Storage.Memory;

/// <summary>An in-memory table of receipts, ordered by key hash and request ID. Not thread-safe.</summary>
internal sealed class ReceiptIndex
{
    private readonly OrderedTable<ReceiptKey, StoredReceipt> _table = new();

    // The number of receipts of each key. Every idempotent write asks whether its key has any, and a search of the ordered table is slow.
    private readonly Dictionary<ulong, int> _countsByKeyHash = [];

    /// <summary>All receipts, in no particular order.</summary>
    public IReadOnlyCollection<StoredReceipt> All => _table.Values;

    public bool Contains(ReceiptKey key) => _table.Find(key) is not null;

    public int CountOf(ulong keyHash) => _countsByKeyHash.GetValueOrDefault(keyHash);

    public void Add(IReadOnlyList<StoredReceipt> receipts)
    {
        for (var i = 0; i < receipts.Count; i++)
        {
            var key = receipts[i].Key;
            var isNew = _table.Put(key, receipts[i]);
            if (isNew)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_countsByKeyHash, key.RingPosition, out _)++;
            }
        }
    }

    public void Remove(ReceiptKey key)
    {
        if (!Contains(key))
        {
            return;
        }

        _table.Remove(key);
        _countsByKeyHash[key.RingPosition]--;
        if (_countsByKeyHash[key.RingPosition] == 0)
        {
            _countsByKeyHash.Remove(key.RingPosition);
        }
    }

    /// <summary>
    /// Finds the receipts with the given request IDs, for the key whose hash is
    /// <paramref name="keyHash"/>. Implements <see cref="IReceiptStore.FindAsync"/>.
    /// </summary>
    public ReceiptLookup Find(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        ImmutableArray<Receipt> matches = [];
        foreach (var id in requestIds)
        {
            matches = _table.Find(new(keyHash, id)) is { } stored ? matches.Add(stored.Receipt) : matches;
        }

        return new(matches, _countsByKeyHash.ContainsKey(keyHash));
    }

    /// <summary>
    /// Returns one page of receipts, ordered by key hash and request ID. Implements <see cref="IReceiptStore.ReadPageAsync"/>.
    /// </summary>
    public List<StoredReceipt> ReadPage(ReceiptKey after, ulong lastPosition, int limit) =>
        [.. _table.PageAfter(after, limit).Select(static pair => pair.Value).TakeWhile(receipt => receipt.Position <= lastPosition)];
}
