using System.Runtime.InteropServices;

namespace DaprDynamo.Storage.Memory;

/// <summary>
/// An in-memory map that supports paging in key order. New keys are sorted only when a page is read or a key is removed, so that writes do
/// not pay for it. Not thread-safe.
/// </summary>
internal sealed class OrderedTable<TKey, TValue>
    where TKey : notnull, IComparable<TKey>
    where TValue : class
{
    private readonly Dictionary<TKey, TValue> _values = [];
    private readonly SortedSet<TKey> _sortedKeys = [];
    private readonly Queue<TKey> _unsortedKeys = [];

    public bool IsEmpty => _values.Count == 0;

    /// <summary>The values, in no particular order.</summary>
    public IReadOnlyCollection<TValue> Values => _values.Values;

    public TValue? Find(TKey key) => _values.GetValueOrDefault(key);

    /// <summary>Adds or replaces a value.</summary>
    /// <returns>Whether the key is new.</returns>
    public bool Put(TKey key, TValue value)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_values, key, out var exists) = value;
        if (!exists)
        {
            _unsortedKeys.Enqueue(key);
        }

        return !exists;
    }

    public void Remove(TKey key)
    {
        _values.Remove(key);
        SortKeys().Remove(key);
    }

    /// <summary>Returns up to <paramref name="limit"/> entries, starting with the lowest key.</summary>
    public List<KeyValuePair<TKey, TValue>> FirstPage(int limit) => Take(SortKeys(), limit);

    /// <summary>Returns up to <paramref name="limit"/> entries whose keys are greater than the given key, which need not exist.</summary>
    public List<KeyValuePair<TKey, TValue>> PageAfter(TKey key, int limit)
    {
        var sorted = SortKeys();
        if (IsEmpty || sorted.Max!.CompareTo(key) <= 0)
        {
            return [];
        }

        return Take(sorted.GetViewBetween(key, sorted.Max).SkipWhile(next => next.CompareTo(key) == 0), limit);
    }

    private SortedSet<TKey> SortKeys()
    {
        while (_unsortedKeys.Count > 0)
        {
            _sortedKeys.Add(_unsortedKeys.Dequeue());
        }

        return _sortedKeys;
    }

    private List<KeyValuePair<TKey, TValue>> Take(IEnumerable<TKey> keys, int limit) =>
        [.. keys.Take(limit).Select(key => KeyValuePair.Create(key, _values[key]))];
}
