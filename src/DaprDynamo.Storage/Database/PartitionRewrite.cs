using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Rewrites the records of one partition after a key in it has become corrupt. Such a row is out of order in the B-tree, so it cannot be
/// deleted by its key, and it misleads searches: neighbours read as absent, and writing them creates duplicates. Afterwards, each row is
/// either intact or an ordinary corrupt record, which the node restores from other replicas or counts as lost.
/// </summary>
/// <remarks>It runs once, within a transaction of <paramref name="session"/>, while the memtables are empty.</remarks>
internal sealed class PartitionRewrite(
    SqliteConnection connection, SqliteFile file, PartitionSpace space, RecordTable records, WriteSession session, int partition)
{
    private const string CopyTable = "rewritten_records";

    private RecordCounts _countChange = RecordCounts.None;

    /// <returns>The change of the store's record counts.</returns>
    public RecordCounts Run()
    {
        MoveRowsToCopyTable();

        // The intact rows go first, because what happens to a corrupt one depends on whether its key has another row.
        var corruptRows = new List<RawRecordRow>();
        foreach (var row in ReadCopies())
        {
            if (records.DecodeWithOwnKey(row) is var (key, record))
            {
                PutIntact(key, record, row);
            }
            else
            {
                corruptRows.Add(row);
            }
        }

        corruptRows.ForEach(PutCorrupt);
        SqliteFile.Run(connection, $"DROP TABLE {CopyTable}");
        return _countChange;
    }

    private void MoveRowsToCopyTable()
    {
        SqliteFile.Run(connection, $"CREATE TABLE {CopyTable} ({RawRecordRow.ColumnsSql})");
        var remaining = ChangeRows($"INSERT INTO {CopyTable} SELECT {RawRecordRow.ColumnsSql} FROM records WHERE partition = ?1");

        // One pass can skip rows, because SQLite searches for its position again whenever it has rebalanced a page.
        int deleted;
        do
        {
            deleted = ChangeRows("DELETE FROM records WHERE partition = ?1");
            remaining -= deleted;
        }
        while (deleted > 0);

        if (remaining != 0)
        {
            throw file.ExceptionFactory.Corrupt($"the rows of partition {partition} are mixed with those of other partitions");
        }
    }

    private int ChangeRows(string sql)
    {
        using var statement = new SqliteStatement(connection, sql);
        statement.Run(partition);
        return raw.sqlite3_changes(connection.Handle);
    }

    private IEnumerable<RawRecordRow> ReadCopies()
    {
        using var select = new SqliteStatement(connection, $"SELECT {RawRecordRow.ColumnsSql} FROM {CopyTable}");
        using var row = select.Read();
        while (row.Read())
        {
            yield return RawRecordRow.Read(row);
        }
    }

    private void PutIntact(Key key, StoredRecord record, RawRecordRow row)
    {
        if (records.Find(key) is not { } duplicate)
        {
            Insert(key, row, record);
            return;
        }

        // Without an actor epoch, the next write allocates a new one, and so cannot reuse a dot of either row.
        var changedAtMs = Math.Max(record.ChangedAtMs, duplicate.ChangedAtMs);
        var merged = new StoredRecord(record.Versions.Merge(duplicate.Versions), ActorEpoch: 0, changedAtMs);
        records.Put(key, merged);
        session.WriteKeyIndex([new(key, CachedKeyState.Of(merged))]);
        _countChange = _countChange.WithRecordChange(record, null).WithRecordChange(duplicate, merged);
    }

    private void PutCorrupt(RawRecordRow row)
    {
        var indexedKeys = ReadIndexedKeysChangedAt(row.ChangedAtMs);
        if (records.DecodeWithAnyKey(row, partition, row.EnumerateKeysOneBitAway().Concat(indexedKeys)) is not var (key, record))
        {
            InsertUnreadable(records.KeyOf(row.KeyBytes, partition), row);
        }
        else if (IsSuperseded(key, record))
        {
            _countChange = _countChange.WithRecordChange(record, null);
        }
        else if (!HasRow(key) && (!record.Versions.IsLive || IsIndexed(key, record)))
        {
            Insert(key, row, record);
        }
        else
        {
            // The key may have been deleted and its tombstone reaped while the row was hidden, so only other replicas can restore it.
            InsertUnreadable(key, row);
        }
    }

    private bool HasRow(Key key) => records.SiblingCountOf(key) is not null;

    private bool IsSuperseded(Key key, StoredRecord record)
    {
        try
        {
            return records.Find(key)?.Versions is { } current && current.Merge(record.Versions).Equals(current);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return false;
        }
    }

    /// <summary>Returns whether the key index, which every write updates, shows that a record is still the key's current one.</summary>
    private bool IsIndexed(Key key, StoredRecord record) =>
        ReadIndexedKeys("key = ?1 AND changed_at_ms = ?2", key.Utf8, record.ChangedAtMs).Any();

    // Scans the whole index, but only if the caller enumerates the result, because more than one bit is wrong.
    private IEnumerable<Key> ReadIndexedKeysChangedAt(long changedAtMs) => ReadIndexedKeys("changed_at_ms = ?1", changedAtMs);

    private IEnumerable<Key> ReadIndexedKeys(string conditionSql, params SqliteValue[] values)
    {
        if (file.KeyIndexHealth.IsCorrupt)
        {
            yield break;
        }

        using var select = new SqliteStatement(connection, $"SELECT key FROM {LiveKeyTable.Name} WHERE {conditionSql}");
        using var row = select.Read(values);
        while (row.Read())
        {
            if (Key.TryFromUtf8(row.Bytes(0), out var key))
            {
                yield return key;
            }
        }
    }

    /// <summary>Stores a row so that it reads as corrupt. If its key is unknown or has another row, it gets a placeholder key.</summary>
    private void InsertUnreadable(Key? key, RawRecordRow row)
    {
        for (var attempt = 0; key is null || space.PartitionOf(key) != partition || HasRow(key); attempt++)
        {
            key = Key.FromText(FormattableString.Invariant($"lost+found/{row.Checksum:x8}-{attempt}"));
        }

        Insert(key, row with { Checksum = RowChecksum.Unreadable }, record: null);
    }

    private void Insert(Key key, RawRecordRow row, StoredRecord? record)
    {
        file.Filters.Records.Add(key.RingPosition);
        records.PutRaw(key, row, record);
    }
}
