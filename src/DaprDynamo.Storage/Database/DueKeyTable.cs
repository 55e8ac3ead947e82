using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses the index of <see cref="DueKey"/>s through one connection. Not thread-safe. It has one queue for each partition and kind. A
/// flush writes one partition at a time, so with a single order by time, each of its transactions would touch every recent page.
/// </summary>
internal sealed class DueKeyTable(StoreConnection connection, PartitionSpace space)
{
    public const string Name = "due_keys";

    public const string CreateSql = $"""
        CREATE TABLE {Name} (
            queue INTEGER NOT NULL, at_ms INTEGER NOT NULL, key BLOB NOT NULL, ends_record BLOB NOT NULL, seal INTEGER NOT NULL,
            PRIMARY KEY (queue, at_ms, key)) WITHOUT ROWID, STRICT;
        """;

    private const string SelectSql = $"SELECT queue, key, at_ms, ends_record, seal FROM {Name}";

    // Leaves space for more kinds.
    private const int QueuesPerPartition = 8;

    private static readonly byte[] Flag = [1];

    private readonly SqliteStatement _put = connection.Prepare($"INSERT OR REPLACE INTO {Name} VALUES (?1, ?2, ?3, ?4, ?5)");
    private readonly SqliteStatement _remove = connection.Prepare($"DELETE FROM {Name} WHERE queue = ?1 AND at_ms = ?2 AND key = ?3");

    private readonly SqliteStatement _selectAfter =
        connection.Prepare($"{SelectSql} WHERE (queue, at_ms, key) > (?1, ?2, ?3) ORDER BY queue, at_ms, key");

    private readonly SqliteStatement _selectPrevious =
        connection.Prepare($"{SelectSql} WHERE (queue, at_ms, key) <= (?1, ?2, ?3) ORDER BY queue DESC, at_ms DESC, key DESC LIMIT 1");

    /// <summary>Enumerates a queue lazily, from the start of the query to the end of the queue.</summary>
    public IEnumerable<DueKey> EnumerateFrom(DueQuery query)
    {
        var queue = QueueOf(query.Partition, query.Kind);
        IndexRows.VerifyPrevious(_selectPrevious.Read(queue, query.FromMs, query.After?.Utf8 ?? default));
        using var row = _selectAfter.Read(queue, query.FromMs, query.After?.Utf8 ?? default);
        while (IndexRows.ReadNextInGroup(row, queue))
        {
            yield return new(row.Integer(2), IndexRows.KeyOf(row), EndsRecord: !row.BorrowBytes(3).IsEmpty);
        }
    }

    public void Put(Key key, DueTime time)
    {
        var queue = QueueOf(space.PartitionOf(key), time.Kind);
        var endsRecord = time.EndsRecord ? Flag : [];
        _put.Run(queue, time.AtMs, key.Utf8, endsRecord, RowChecksum.OfIndexRow(queue, key.Utf8.Span, time.AtMs, endsRecord));
    }

    public void Remove(Key key, DueTime time) => _remove.Run(QueueOf(space.PartitionOf(key), time.Kind), time.AtMs, key.Utf8);

    private static long QueueOf(int partition, DueKind kind) => ((long)partition * QueuesPerPartition) + (int)kind;
}
