using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// The next keys of several partitions, including those of tombstones, which <see cref="RecordKeyMerger"/> collects one partition at a
/// time. Keys are hashed, so each partition has a similar share of any range. The batch ends at the lowest key that exceeds the share of
/// its partition, because all partitions have been read up to that key. Not thread-safe.
/// </summary>
/// <param name="first">The lowest key to collect; null to start at the beginning.</param>
/// <param name="partitionCount">The number of partitions that will be read.</param>
/// <param name="size">The approximate number of keys to collect.</param>
internal sealed class RecordKeyBatch(Key? first, int partitionCount, int size)
{
    private const int MinKeysPerPartition = 8;

    private readonly List<ListedKey> _keys = [];

    /// <summary>The lowest key that belongs to the batch; null if it starts at the beginning.</summary>
    public Key? First => first;

    /// <summary>The highest key of the batch, which is greater than <see cref="First"/>; null if no keys follow the batch.</summary>
    public Key? Last { get; set; }

    /// <summary>The number of keys after which a partition ends the batch.</summary>
    public int KeysPerPartition { get; } = MinKeysPerPartition + (size / Math.Max(partitionCount, 1));

    public void Add(ListedKey listed) => _keys.Add(listed);

    /// <summary>Returns whether a key lies after the end of the batch.</summary>
    public bool EndsBefore(Key key) => Last is not null && Last < key;

    /// <summary>Returns the keys of the batch in byte order. Call it after all partitions have been read.</summary>
    public List<ListedKey> ToSortedList() => [.. _keys.Where(listed => !EndsBefore(listed.Key)).OrderBy(static listed => listed.Key)];
}
