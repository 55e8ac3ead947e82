using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Upgrades;

/// <summary>
/// Moves the large values that an earlier release stored in their rows to the <see cref="LargeValueTable"/>. Values and checksums are
/// copied without being verified or recomputed, so a corrupt row stays corrupt and is repaired from other replicas as usual.
/// </summary>
/// <param name="connection">The write connection, with an open transaction.</param>
/// <param name="table">The table, whose primary key is the partition and the key.</param>
/// <param name="valueColumn">The column that holds the values.</param>
/// <param name="integerColumns">All other columns.</param>
internal sealed class LargeValueMover(
    SqliteConnection connection, PartitionSpace space, string table, string valueColumn, string[] integerColumns)
{
    // The limits of one batch. They bound the extra disk space that the migration needs, and the time for which it delays other writes.
    private const int MaxScannedRows = 16 * 1024;
    private const int MaxMovedSizeBytes = 1024 * 1024;
    private const int ValueColumnIndex = 2;

    private static readonly string[] RecordColumns = ["epoch", "changed_at_ms", "seal", "siblings", "values_size_bytes", "expires_at_ms"];

    private readonly string _integerColumnsSql = string.Join(", ", integerColumns);

    /// <inheritdoc cref="ValueMover"/>
    public static Key? MoveBatch(SqliteConnection connection, PartitionSpace space, RebuildPosition position)
    {
        var mover = position.Stage == RebuildStage.MoveRecordValues
            ? new LargeValueMover(connection, space, "records", "versions", RecordColumns)
            : new LargeValueMover(connection, space, "registers", "register", ["seal"]);
        var (rows, next) = mover.ReadBatch(position.NextKey);

        // Delete the rows and insert them again, because SQLite merges underfull pages only on a delete. After an update, the space that
        // the values took in the B-tree's pages would not be available for their copies.
        mover.Insert(mover.Delete(rows));
        return next;
    }

    private (List<LargeRow> Rows, Key? Next) ReadBatch(Key? first)
    {
        using var select = new SqliteStatement(connection, $"""
            SELECT partition, key, CASE WHEN length({valueColumn}) > ?3 THEN {valueColumn} END, {_integerColumnsSql}
            FROM {table} WHERE (partition, key) >= (?1, ?2) ORDER BY partition, key
            """);
        using var row =
            select.Read(first is null ? 0 : space.PartitionOf(first), first?.Utf8 ?? default, LargeValueTable.MaxInlineSizeBytes);
        var rows = new List<LargeRow>();
        var sizeBytes = 0L;
        for (var scanned = 0; row.Read(); scanned++)
        {
            // Leave a row with a corrupt key where it is, because its real key is unknown.
            if (RowKey.Read(row, space) is not { } key)
            {
                continue;
            }

            if ((scanned >= MaxScannedRows || sizeBytes >= MaxMovedSizeBytes) && Follows(key, first))
            {
                return (rows, key);
            }

            if (row.Bytes(ValueColumnIndex) is { Length: > 0 } value)
            {
                rows.Add(new(key, value, ReadIntegers(row)));
                sizeBytes += value.Length;
            }
        }

        return (rows, null);
    }

    // Whether a key follows another in the table's order. A batch must end after its first key even if corruption has put rows out of
    // order, or the migration would never finish.
    private bool Follows(Key key, Key? other) =>
        other is null || (space.PartitionOf(key), key).CompareTo((space.PartitionOf(other), other)) > 0;

    private SqliteValue[] ReadIntegers(SqliteRows row) =>
        [.. Enumerable.Range(ValueColumnIndex + 1, integerColumns.Length).Select(column => (SqliteValue)row.Integer(column))];

    /// <summary>Deletes rows from the main table.</summary>
    /// <returns>The deleted rows. A row that cannot be found by its key, because the table is corrupt, is left out.</returns>
    private List<LargeRow> Delete(List<LargeRow> rows)
    {
        using var delete = new SqliteStatement(connection, $"DELETE FROM {table} WHERE partition = ?1 AND key = ?2");
        var deleted = new List<LargeRow>(rows.Count);
        foreach (var row in rows)
        {
            delete.Run(space.PartitionOf(row.Key), row.Key.Utf8);
            if (raw.sqlite3_changes(connection.Handle) > 0)
            {
                deleted.Add(row);
            }
        }

        return deleted;
    }

    private void Insert(List<LargeRow> rows)
    {
        using var largeValues = new LargeValueTable(connection, table, "partition");
        using var insert = new SqliteStatement(connection, $"""
            INSERT INTO {table} (partition, key, {valueColumn}, {_integerColumnsSql})
            VALUES (?, ?, ?, {string.Join(", ", integerColumns.Select(static _ => "?"))})
            """);
        foreach (var (key, value, integers) in rows)
        {
            var partition = space.PartitionOf(key);
            var inline = largeValues.PutIfLarge(partition, key.Utf8, value);
            insert.Run([partition, key.Utf8, inline, .. integers]);
        }
    }

    private sealed record LargeRow(Key Key, byte[] Value, SqliteValue[] Integers);
}
