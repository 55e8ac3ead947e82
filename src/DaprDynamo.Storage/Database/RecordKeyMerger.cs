using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the keys of the records table in byte order, by merging its partitions. It builds the key index of a database from an earlier
/// release, and serves listings until that index is complete. Not thread-safe.
/// </summary>
internal sealed class RecordKeyMerger(SqliteConnection connection, PartitionSpace space) : IDisposable
{
    private const int MinKeysPerPartition = 8;

    // The caller stops at the partition's end. The query omits "partition = ?1", because SQLite would test that condition by reading each
    // whole row, including a large value that an earlier release stored there.
    private readonly SqliteStatement _selectFrom = new(
        connection, $"SELECT {LiveKeyTable.ColumnsSql} FROM records WHERE (partition, key) >= (?1, ?2) ORDER BY partition, key");

    /// <summary>Enumerates the keys of some partitions lazily, in batches; see <see cref="ReadBatch"/>.</summary>
    public IEnumerable<ListedKey> EnumerateFrom(IReadOnlyList<int> partitions, Key? first, int batchSize)
    {
        do
        {
            (var keys, first) = ReadBatch(partitions, first, batchSize);
            foreach (var listed in keys)
            {
                yield return listed;
            }
        }
        while (first is not null);
    }

    /// <summary>Reads the next keys of some partitions, including those of tombstones. Rows with a corrupt key are skipped.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="first">The lowest key to return; null to start at the beginning.</param>
    /// <param name="batchSize">The approximate number of keys to return.</param>
    /// <returns>The keys in order, and the first key of the next batch, which is null after the last batch.</returns>
    public (List<ListedKey> Keys, Key? Next) ReadBatch(IReadOnlyList<int> partitions, Key? first, int batchSize)
    {
        // Keys are hashed, so each partition has a similar share of any range. The batch ends at the lowest key that exceeds the share of
        // its partition, because all partitions have been read up to that key.
        var share = MinKeysPerPartition + (batchSize / Math.Max(partitions.Count, 1));
        var keys = new List<ListedKey>();
        Key? next = null;
        foreach (var partition in partitions)
        {
            next = ReadPartition(partition, first, next, share, keys) ?? next;
        }

        keys.RemoveAll(listed => next is not null && listed.Key >= next);
        keys.Sort(static (one, other) => one.Key.CompareTo(other.Key));
        return (keys, next);
    }

    public void Dispose() => _selectFrom.Dispose();

    /// <summary>Adds a partition's keys from <paramref name="first"/> up to, but excluding, <paramref name="end"/> to a list.</summary>
    /// <returns>The first key that exceeds <paramref name="limit"/>; null if all keys of the range were added.</returns>
    private Key? ReadPartition(int partition, Key? first, Key? end, int limit, List<ListedKey> keys)
    {
        var count = 0;
        using var row = _selectFrom.Read(partition, first?.Utf8 ?? default);
        while (row.Read())
        {
            if (LiveKeyTable.ReadKey(row, space) is not { } key)
            {
                continue;
            }

            if (space.PartitionOf(key) > partition || (end is not null && key >= end))
            {
                return null;
            }

            // Skip a row that precedes the range. A seek lands on such a row only if a corrupt key has misled it.
            if (space.PartitionOf(key) < partition || key < first)
            {
                continue;
            }

            if (count >= limit && key != first)
            {
                return key;
            }

            keys.Add(LiveKeyTable.ReadListedKey(row, key));
            count++;
        }

        return null;
    }
}
