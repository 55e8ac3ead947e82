using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The in-memory copy of one write-ahead log: the latest record and Paxos register of each key that it changed, and the receipts (outcomes
/// of idempotent writes) that it added. One thread writes it, and any thread may read it.
/// </summary>
internal sealed class MemTable(PartitionSpace space)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, CachedKeyState>?[] _partitions = new Dictionary<Key, CachedKeyState>?[space.Count];
    private readonly ReceiptIndex _receipts = new();
    private readonly LazySortedKeys _liveKeys = new();
    private readonly LazyTerms _terms = new();
    private readonly List<Key> _writtenKeys = [];

    /// <summary>The record counts of the whole store after the latest commit in this memtable; null if the memtable is empty.</summary>
    public RecordCounts? StoreRecordCounts { get; private set; }

    /// <summary>The number of keys. Must not be read concurrently with <see cref="Put"/>.</summary>
    public int KeyCount => _partitions.Sum(partition => partition?.Count ?? 0);

    public void Put(LogChanges changes)
    {
        lock (_lock)
        {
            foreach (var (key, changed) in changes.Keys)
            {
                ref var state = ref CollectionsMarshal.GetValueRefOrAddDefault(_partitions[space.PartitionOf(key)] ??= [], key, out _);
                if (changed.IsRecordCached && changed.HasValue != state.HasValue)
                {
                    _liveKeys.Set(key, changed.HasValue);
                }

                if (changed.HasValue)
                {
                    _writtenKeys.Add(key);
                }

                state = changed.OverlayOn(state);
            }

            _receipts.Add(changes.Receipts);
            StoreRecordCounts = changes.Counts;
        }
    }

    public CachedKeyState Find(Key key)
    {
        lock (_lock)
        {
            return _partitions[space.PartitionOf(key)]?.GetValueOrDefault(key) ?? default;
        }
    }

    /// <summary>Enumerates the keys that have a value in this memtable; see <see cref="LazySortedKeys.Enumerate"/>.</summary>
    public IEnumerable<Key> EnumerateLiveKeys(ScanRange range) => _liveKeys.Enumerate(range);

    /// <summary>Returns the first keys of a range that have, or have had, a term in this memtable.</summary>
    public List<Key> ReadKeysWithTerm(IndexDefinition index, long term, ScanRange range, int limit) =>
        _terms.Read(this, index, term, range, limit);

    /// <summary>Returns the keys that have received a value, once for each write and in the order of the writes.</summary>
    public List<Key> CopyWrittenKeys(int skippedCount)
    {
        lock (_lock)
        {
            return _writtenKeys[skippedCount..];
        }
    }

    /// <summary>
    /// Copies this memtable's entries for a partition into <paramref name="keys"/>, where they override older entries. Copies only keys
    /// greater than <paramref name="after"/>, unless that is null.
    /// </summary>
    public void CopyPartitionEntriesTo(Dictionary<Key, CachedKeyState> keys, int partition, Key? after) =>
        ForEachInPartition(partition, (key, state) =>
        {
            if (key > after)
            {
                keys[key] = state.OverlayOn(keys.GetValueOrDefault(key));
            }
        });

    /// <summary>Passes each entry of a partition to a callback, in any order. Commits wait until the last call has returned.</summary>
    public void ForEachInPartition(int partition, Action<Key, CachedKeyState> visit)
    {
        lock (_lock)
        {
            foreach (var (key, state) in _partitions[partition] ?? [])
            {
                visit(key, state);
            }
        }
    }

    public ReceiptLookup FindReceipts(ulong keyHash, ImmutableArray<ulong> requestIds)
    {
        lock (_lock)
        {
            return _receipts.Find(keyHash, requestIds);
        }
    }

    public List<StoredReceipt> ReadReceiptPage(ReceiptKey after, ulong lastPosition, int limit)
    {
        lock (_lock)
        {
            return _receipts.ReadPage(after, lastPosition, limit);
        }
    }

    /// <summary>
    /// Returns all keys in the database's order, in chunks of limited size. Must not run concurrently with <see cref="Put"/>.
    /// </summary>
    public IEnumerable<List<KeyValuePair<Key, CachedKeyState>>> EnumerateInChunks(int maxKeys, int maxSizeBytes)
    {
        var chunk = new List<KeyValuePair<Key, CachedKeyState>>();
        var sizeBytes = 0L;
        foreach (var pair in EnumerateInDatabaseOrder())
        {
            chunk.Add(pair);
            sizeBytes += pair.Value.SizeBytes;
            if (chunk.Count == maxKeys || sizeBytes >= maxSizeBytes)
            {
                yield return chunk;
                chunk = [];
                sizeBytes = 0;
            }
        }

        if (chunk.Count > 0)
        {
            yield return chunk;
        }
    }

    /// <summary>
    /// Returns the entries that have or remove a record, in the order of the key index. Must not run concurrently with <see cref="Put"/>.
    /// </summary>
    public List<KeyValuePair<Key, CachedKeyState>> ListRecordsInKeyOrder()
    {
        var records = new List<KeyValuePair<Key, CachedKeyState>>(KeyCount);
        records.AddRange(_partitions.SelectMany(static partition => partition ?? []).Where(static pair => pair.Value.IsRecordCached));
        records.Sort(static (one, other) => one.Key.CompareTo(other.Key));
        return records;
    }

    /// <summary>Returns all receipts in the database's order. Must not run concurrently with <see cref="Put"/>.</summary>
    public IEnumerable<StoredReceipt> EnumerateReceiptsInOrder() => _receipts.All.OrderBy(static receipt => receipt.Key);

    private IEnumerable<KeyValuePair<Key, CachedKeyState>> EnumerateInDatabaseOrder() =>
        _partitions.SelectMany(partition => partition?.OrderBy(pair => pair.Key) ?? Enumerable.Empty<KeyValuePair<Key, CachedKeyState>>());
}
