using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the keys of the records table in order, by merging its partitions. It builds and verifies the key index, and serves
/// listings while that index is incomplete or corrupt. Not thread-safe.
/// </summary>
internal sealed class RecordKeyMerger(StoreConnection connection, PartitionSpace space)
{
    private const string SelectSql = $"SELECT partition, {ListedKeyRow.ColumnsSql} FROM records";
    private const string KeysSql = "SELECT partition, key FROM records";
    private const string Ascending = "ORDER BY partition, key";
    private const string Descending = "ORDER BY partition DESC, key DESC";

    // The caller stops at the partition's end. The query omits "partition = ?1", because SQLite would test that condition by reading each
    // whole row, including a large value that an earlier release stored there.
    private readonly SqliteStatement _selectUp = connection.Prepare($"{SelectSql} WHERE (partition, key) >= (?1, ?2) {Ascending}");
    private readonly SqliteStatement _selectDown = connection.Prepare($"{SelectSql} WHERE (partition, key) <= (?1, ?2) {Descending}");

    private readonly SqliteStatement _selectBelow = connection.Prepare($"{KeysSql} WHERE (partition, key) < (?1, ?2) {Descending} LIMIT 1");
    private readonly SqliteStatement _selectAbove = connection.Prepare($"{KeysSql} WHERE (partition, key) > (?1, ?2) {Ascending} LIMIT 1");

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
        var isReversed = batch.Range.IsReversed;
        var start = batch.First is { } first && !IsSeekMisled(partition, first, isReversed) ? first : null;
        using var row = (isReversed ? _selectDown : _selectUp).Read(partition, RowKey.SeekTarget(start, isReversed));
        while (row.Read())
        {
            if (RowKey.Read(row, space) is not { } key)
            {
                continue;
            }

            var partitionsAhead = isReversed ? partition - space.PartitionOf(key) : space.PartitionOf(key) - partition;
            if (partitionsAhead > 0 || batch.EndsBefore(key))
            {
                return;
            }

            // Skip a row that precedes the range. The scan starts that early only because of a corrupt key.
            if (partitionsAhead < 0 || batch.Range.Compare(key, batch.First) < 0)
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

    // A key that corruption has changed can make a seek skip intact rows. RowRepair would take their absence from the index for a delete.
    private bool IsSeekMisled(int partition, Key first, bool isReversed)
    {
        using var row = (isReversed ? _selectAbove : _selectBelow).Read(partition, first.Utf8);
        var hasRow = row.Read();
        return hasRow && RowKey.Read(row, space) is null;
    }
}
