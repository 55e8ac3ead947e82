using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the keys of the records table in byte order, by merging its partitions. It builds and verifies the key index, and serves
/// listings while that index is incomplete or corrupt. Not thread-safe.
/// </summary>
internal sealed class RecordKeyMerger(SqliteConnection connection, PartitionSpace space) : IDisposable
{
    // The caller stops at the partition's end. The query omits "partition = ?1", because SQLite would test that condition by reading each
    // whole row, including a large value that an earlier release stored there.
    private readonly SqliteStatement _selectFrom = new(
        connection,
        $"SELECT partition, {ListedKeyRow.ColumnsSql} FROM records WHERE (partition, key) >= (?1, ?2) ORDER BY partition, key");

    private readonly SqliteStatement _selectPrevious = new(
        connection, "SELECT partition, key FROM records WHERE (partition, key) < (?1, ?2) ORDER BY partition DESC, key DESC LIMIT 1");

    /// <summary>
    /// Adds the keys of several partitions to a batch. Each partition is a separate read, because a seek in an earlier release's layout
    /// reads the neighbouring large values. One read of all partitions could occupy its thread for so long that other reads time out, and
    /// the disk counts as stalled.
    /// </summary>
    public static async Task FillAsync(
        RecordKeyBatch batch, IEnumerable<int> partitions, ReadPool readers, CancellationToken cancellationToken)
    {
        foreach (var partition in partitions)
        {
            await readers.ReadAsync(session => AddPartition(session, partition), cancellationToken).ConfigureAwait(false);
        }

        RecordKeyBatch AddPartition(ReadSession session, int partition)
        {
            session.RecordKeys.AddPartitionTo(batch, partition);
            return batch;
        }
    }

    /// <summary>
    /// Adds a partition's keys to a batch, and shortens the batch if the partition has more than its share. Rows with a corrupt key are
    /// skipped.
    /// </summary>
    public void AddPartitionTo(RecordKeyBatch batch, int partition)
    {
        var count = 0;
        var start = batch.First is { } first && !IsSeekMisled(partition, first) ? first.Utf8 : default;
        using var row = _selectFrom.Read(partition, start);
        while (row.Read())
        {
            if (RowKey.Read(row, space) is not { } key)
            {
                continue;
            }

            if (space.PartitionOf(key) > partition || batch.EndsBefore(key))
            {
                return;
            }

            // Skip a row that precedes the range. The scan starts that early only because of a corrupt key.
            if (space.PartitionOf(key) < partition || key < batch.First)
            {
                continue;
            }

            batch.Add(ListedKeyRow.Read(row, key));
            count++;
            if (count > batch.KeysPerPartition && key != batch.First)
            {
                batch.Last = key;
                return;
            }
        }
    }

    public void Dispose()
    {
        _selectFrom.Dispose();
        _selectPrevious.Dispose();
    }

    // A key that corruption has made lower makes a seek skip intact rows. RowRepair would take their absence from the index for a delete.
    private bool IsSeekMisled(int partition, Key first)
    {
        using var row = _selectPrevious.Read(partition, first.Utf8);
        var hasRow = row.Read();
        return hasRow && RowKey.Read(row, space) is null;
    }
}
