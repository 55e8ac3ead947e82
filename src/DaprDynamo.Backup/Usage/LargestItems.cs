namespace DaprDynamo.Backup.Usage;

/// <summary>Keeps the largest items of a stream in a bounded heap. Of items with the same size, it prefers the earlier ones.</summary>
internal sealed class LargestItems<T>(int capacity)
{
    private readonly PriorityQueue<T, (long SizeBytes, long Earliness)> _smallestFirst = new();
    private long _addedCount;

    /// <summary>The number of items that were added, but are not kept.</summary>
    internal long OmittedCount => _addedCount - _smallestFirst.Count;

    internal IEnumerable<T> LargestFirst =>
        _smallestFirst.UnorderedItems.OrderByDescending(static item => item.Priority).Select(static item => item.Element);

    internal void Add(T item, long sizeBytes)
    {
        _addedCount++;
        if (_smallestFirst.Count < capacity)
        {
            _smallestFirst.Enqueue(item, (sizeBytes, -_addedCount));
        }
        else
        {
            _smallestFirst.EnqueueDequeue(item, (sizeBytes, -_addedCount));
        }
    }
}
