using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the keys of the records table in byte order, by merging its partitions. It builds the key index of a database from an earlier
/// release, and serves listings until that index is complete. Not thread-safe.
/// </summary>
internal sealed class RecordKeyMerger(SqliteConnection connection, PartitionSpace space) : IDisposable
{
    // The caller stops at the partition's end. The query omits "partition = ?1", because SQLite would test that condition by reading each
    // whole row, including a large value that an earlier release stored there.
    private readonly SqliteStatement _selectFrom = new(
        connection, $"SELECT {LiveKeyTable.ColumnsSql} FROM records WHERE (partition, key) >= (?1, ?2) ORDER BY partition, key");

    /// <summary>
    /// Adds a partition's keys to a batch, and shortens the batch if the partition has more than its share. Rows with a corrupt key are
    /// skipped.
    /// </summary>
    public void AddPartitionTo(RecordKeyBatch batch, int partition)
    {
        var count = 0;
        using var row = _selectFrom.Read(partition, batch.First?.Utf8 ?? default);
        while (row.Read())
        {
            if (LiveKeyTable.ReadKey(row, space) is not { } key)
            {
                continue;
            }

            if (space.PartitionOf(key) > partition || batch.EndsBefore(key))
            {
                return;
            }

            // Skip a row that precedes the range. A seek lands on such a row only if a corrupt key has misled it.
            if (space.PartitionOf(key) < partition || key < batch.First)
            {
                continue;
            }

            batch.Add(LiveKeyTable.ReadListedKey(row, key));
            count++;
            if (count > batch.KeysPerPartition && key != batch.First)
            {
                batch.Last = key;
                return;
            }
        }
    }

    public void Dispose() => _selectFrom.Dispose();
}
