using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Reads the keys of the records or registers table through one connection, to build a filter. Not thread-safe.</summary>
internal sealed class KeyHashScanner(SqliteConnection connection, PartitionSpace space, string table) : IDisposable
{
    // The query has no upper bound, because SQLite would end the scan at a row whose partition is corrupt. The intact rows after it would
    // then be missing from the filter, and read as absent.
    private readonly SqliteStatement _selectFrom =
        new(connection, $"SELECT partition, key FROM {table} WHERE (partition, key) >= (?1, x'') ORDER BY partition, key");

    /// <summary>Adds the ring position of each key in a partition to a filter.</summary>
    /// <returns>The number of rows.</returns>
    public long AddPartitionTo(BloomFilter filter, int partition)
    {
        var count = 0L;
        using var row = _selectFrom.Read(partition);
        while (row.Read())
        {
            // Skip a row whose key or partition is corrupt, because no lookup can match it.
            if (RowKey.Read(row, space) is not { } key)
            {
                continue;
            }

            if (space.PartitionOf(key) > partition)
            {
                break;
            }

            filter.Add(key.RingPosition);
            count++;
        }

        return count;
    }

    public void Dispose() => _selectFrom.Dispose();
}
