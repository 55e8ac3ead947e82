using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Memory;

/// <summary>A set of keys that can be enumerated from any key, in either direction. Not thread-safe.</summary>
internal sealed class SortedKeys
{
    private readonly SortedSet<Key> _keys = [];

    public bool IsEmpty => _keys.Count == 0;

    /// <summary>Enumerates a range lazily, given a function that returns the first keys of any range, in order.</summary>
    public static IEnumerable<Key> EnumerateInBatches(ScanRange range, int batchSize, Func<ScanRange, List<Key>> readBatch)
    {
        while (true)
        {
            var batch = readBatch(range);
            foreach (var key in batch)
            {
                yield return key;
            }

            if (batch.Count < batchSize)
            {
                yield break;
            }

            range = range.ContinueAfter(batch[^1]);
        }
    }

    /// <summary>Adds or removes a key.</summary>
    public void Set(Key key, bool isMember) => _ = isMember ? _keys.Add(key) : _keys.Remove(key);

    public void Clear() => _keys.Clear();

    /// <summary>Enumerates the keys of a range lazily.</summary>
    public IEnumerable<Key> Enumerate(ScanRange range)
    {
        var first = range.FindFirstKey();
        var (lowest, highest) = range.IsReversed ? (_keys.Min, first ?? _keys.Max) : (first ?? _keys.Min, _keys.Max);
        if (_keys.Count == 0 || lowest > highest)
        {
            return [];
        }

        var view = _keys.GetViewBetween(lowest, highest);
        return (range.IsReversed ? view.Reverse() : view).TakeWhile(key => !range.EndsBefore(key)).Where(range.Contains);
    }
}
