using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// The next keys of several partitions, including those of tombstones, which <see cref="RecordKeyMerger"/> collects one partition at a
/// time. Keys are hashed, so each partition has a similar share of any range. The batch ends at the first key that exceeds the share of
/// its partition, because all partitions have been read up to that key. Not thread-safe.
/// </summary>
/// <param name="range">Where the batch begins, and its order. The batch may extend beyond the range's end.</param>
/// <param name="partitionCount">The number of partitions that will be read.</param>
/// <param name="size">The approximate number of keys to collect.</param>
internal sealed class RecordKeyBatch(ScanRange range, int partitionCount, int size)
{
    private const int MinKeysPerPartition = 8;

    private readonly List<ListedKey> _keys = [];

    public ScanRange Range => range;

    /// <summary>The first key that belongs to the batch; null if it starts at the beginning.</summary>
    public Key? First { get; } = range.FindFirstKey();

    /// <summary>The last key of the batch, which comes after <see cref="First"/>; null if no keys follow the batch.</summary>
    public Key? Last { get; set; }

    /// <summary>The number of keys after which a partition ends the batch.</summary>
    public int KeysPerPartition { get; } = MinKeysPerPartition + (size / Math.Max(partitionCount, 1));

    public void Add(ListedKey listed) => _keys.Add(listed);

    /// <summary>Returns whether a key lies after the end of the batch.</summary>
    public bool EndsBefore(Key key) => Last is not null && range.Compare(Last, key) < 0;

    /// <summary>Returns the keys of the batch in order. Call it after all partitions have been read.</summary>
    public List<ListedKey> ToSortedList() =>
        [.. _keys.Where(listed => !EndsBefore(listed.Key)).OrderBy(static listed => listed.Key, range)];
}
