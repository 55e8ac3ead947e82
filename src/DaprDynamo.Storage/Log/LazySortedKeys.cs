using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// A thread-safe set of keys that is sorted by its readers. A writer only appends its change to a list, so commits never pay or wait for
/// sorting, and each change is sorted at most once however many listings follow.
/// </summary>
internal sealed class LazySortedKeys
{
    private const int KeysPerBatch = 64;

    private readonly Lock _changesLock = new();
    private readonly Lock _sortedLock = new();
    private readonly SortedKeys _sorted = new();
    private List<(Key Key, bool IsMember)> _changes = [];

    /// <summary>Adds or removes a key.</summary>
    public void Set(Key key, bool isMember)
    {
        lock (_changesLock)
        {
            _changes.Add((key, isMember));
        }
    }

    /// <summary>
    /// Enumerates the keys of a range lazily. A key that is added or removed during the enumeration may or may not be returned.
    /// </summary>
    public IEnumerable<Key> Enumerate(ScanRange range) => SortedKeys.EnumerateInBatches(range, KeysPerBatch, ReadBatch);

    private List<Key> ReadBatch(ScanRange range)
    {
        lock (_sortedLock)
        {
            foreach (var (key, isMember) in TakeChanges())
            {
                _sorted.Set(key, isMember);
            }

            return [.. _sorted.Enumerate(range).Take(KeysPerBatch)];
        }
    }

    private List<(Key Key, bool IsMember)> TakeChanges()
    {
        lock (_changesLock)
        {
            var changes = _changes;
            _changes = [];
            return changes;
        }
    }
}
