using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Log;

/// <summary>What one log says of keys after its last batch. Written by one thread, read by many.</summary>
internal sealed class MemTable(PartitionSpace space)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, KnownKey>?[] _partitions = new Dictionary<Key, KnownKey>?[space.Count];
    private readonly ReceiptIndex _receipts = new();

    /// <summary>What the store holds after the last batch; null before the first.</summary>
    public RecordCounts? Counts { get; private set; }

    /// <summary>How many keys there are. Not while anything is put.</summary>
    public int Count => _partitions.Sum(partition => partition?.Count ?? 0);

    public void Put(IEnumerable<KeyValuePair<Key, KnownKey>> keys, IReadOnlyList<StoredReceipt> receipts, RecordCounts counts)
    {
        lock (_lock)
        {
            foreach (var (key, changed) in keys)
            {
                ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_partitions[space.PartitionOf(key)] ??= [], key, out _);
                known = changed.Over(known);
            }

            _receipts.Add(receipts);
            Counts = counts;
        }
    }

    public KnownKey Find(Key key)
    {
        lock (_lock)
        {
            return _partitions[space.PartitionOf(key)]?.GetValueOrDefault(key) ?? default;
        }
    }

    /// <summary>Copies what is known of the keys of a partition that come after a key, or of all, over what is already there.</summary>
    public void CopyTo(Dictionary<Key, KnownKey> keys, int partition, Key? after)
    {
        lock (_lock)
        {
            foreach (var (key, known) in _partitions[partition] ?? [])
            {
                if (after is null || key > after)
                {
                    keys[key] = known.Over(keys.GetValueOrDefault(key));
                }
            }
        }
    }

    public ReceiptLookup FindReceipts(ulong position, ImmutableArray<ulong> requestIds)
    {
        lock (_lock)
        {
            return _receipts.Find(position, requestIds);
        }
    }

    public List<StoredReceipt> ReceiptPage(ReceiptKey after, ulong lastPosition, int limit)
    {
        lock (_lock)
        {
            return _receipts.Page(after, lastPosition, limit);
        }
    }

    /// <summary>
    /// Returns all keys in the database's order, in pieces of limited size. Must not run concurrently with <see cref="Put"/>.
    /// </summary>
    public IEnumerable<List<KeyValuePair<Key, KnownKey>>> InPieces(int maxKeys, int maxSizeBytes)
    {
        var (piece, sizeBytes) = (new List<KeyValuePair<Key, KnownKey>>(), 0L);
        foreach (var pair in InOrder())
        {
            piece.Add(pair);
            sizeBytes += pair.Value.SizeBytes;
            if (piece.Count == maxKeys || sizeBytes >= maxSizeBytes)
            {
                yield return piece;
                (piece, sizeBytes) = ([], 0);
            }
        }

        if (piece.Count > 0)
        {
            yield return piece;
        }
    }

    private IEnumerable<KeyValuePair<Key, KnownKey>> InOrder() =>
        _partitions.SelectMany(partition => partition?.OrderBy(pair => pair.Key) ?? Enumerable.Empty<KeyValuePair<Key, KnownKey>>());
}
