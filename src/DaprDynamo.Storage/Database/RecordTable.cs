using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of the node's own records through one connection. Not thread-safe.</summary>
internal sealed class RecordTable(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions) : IDisposable
{
    private static readonly string SelectSql =
        $"SELECT key, epoch, changed_at_ms, seal, {LargeValueTable.ValueSql("records", "partition", "versions")} FROM records";

    private readonly LargeValueTable _largeValues = new(connection, "records", "partition");
    private readonly SqliteStatement _find = new(connection, $"{SelectSql} WHERE partition = ?1 AND key = ?2");
    private readonly SqliteStatement _selectPage = new(connection, $"{SelectSql} WHERE partition = ?1 AND key > ?2 ORDER BY key");

    private readonly SqliteStatement _put = new(
        connection,
        """
        INSERT INTO records (partition, key, versions, epoch, changed_at_ms, seal, siblings, values_size_bytes, expires_at_ms)
        VALUES (?1, ?2, ?3, ?5, ?6, ?7, ?8, ?9, ?10)
        ON CONFLICT (partition, key) DO UPDATE SET
            epoch = excluded.epoch, changed_at_ms = excluded.changed_at_ms, seal = excluded.seal,
            siblings = excluded.siblings, values_size_bytes = excluded.values_size_bytes,
            expires_at_ms = excluded.expires_at_ms, versions = excluded.versions
        WHERE ?4 OR length(records.versions) > 0
        """);

    private readonly SqliteStatement _remove = new(connection, "DELETE FROM records WHERE partition = ?1 AND key = ?2");

    private readonly SqliteStatement _selectSiblingCount =
        new(connection, "SELECT siblings FROM records WHERE partition = ?1 AND key = ?2");

    public StoredRecord? Find(Key key)
    {
        using var row = _find.Read(space.PartitionOf(key), key.Utf8);
        return row.Read() ? RecordRow.Read(row, column: 0, owner: "", exceptions).Record : null;
    }

    /// <summary>
    /// Reads one page of a ring partition's records, in key order. The memtable entries in <paramref name="newer"/> override the table's
    /// rows. A corrupt row fails the read, unless <paramref name="onCorrupt"/> is given, in which case the row is reported and skipped.
    /// </summary>
    public List<KeyValuePair<Key, StoredRecord>> ReadPage(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, Action<Key>? onCorrupt,
        CancellationToken cancellationToken)
    {
        var page = new List<KeyValuePair<Key, StoredRecord>>();
        // For the first page, start after an empty blob, which sorts before every key.
        using var row = _selectPage.Read(partition, after?.Utf8 ?? default);
        while (page.Count < limit && row.Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                var (key, record) = RecordRow.Read(row, column: 0, owner: "", exceptions);
                RequireKeyInPartition(partition, key);
                if (!newer.GetValueOrDefault(key).IsRecordCached)
                {
                    page.Add(new(key, record));
                }
            }
            catch (StoreCorruptException corruption) when (corruption.Key is { } key && newer.GetValueOrDefault(key).IsRecordCached)
            {
                // Ignore the corrupt row, because the memtable has a newer, intact version of this record.
            }
            catch (StoreCorruptException corruption) when (onCorrupt is not null)
            {
                // Report the corrupt record only if its key is valid and belongs to this partition. If the key itself is corrupt, the real
                // key is unknown, so the row is skipped and that key appears to have no record.
                if (corruption.Key is { } key && space.PartitionOf(key) == partition)
                {
                    onCorrupt(key);
                }
            }
        }

        return MergeMemTableEntries(page, newer, limit);
    }

    /// <summary>Writes a record.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(Key key, StoredRecord record)
    {
        var versions = RecordCodec.Encode(record.Versions);
        _largeValues.PutWithRow(
            _put,
            space.PartitionOf(key),
            key.Utf8,
            versions,
            unchecked((long)record.ActorEpoch),
            record.ChangedAtMs,
            RowChecksum.OfRecord("", key.Utf8.Span, record.ActorEpoch, record.ChangedAtMs, versions.Span),
            record.Versions.Siblings.Length,
            record.Versions.ValuesSizeBytes,
            record.Versions.ExpiresAtMs);
        return key.Utf8.Length + versions.Length;
    }

    /// <summary>Removes a record, even if it is corrupt.</summary>
    public void Remove(Key key)
    {
        _largeValues.Remove(space.PartitionOf(key), key.Utf8);
        _remove.Run(space.PartitionOf(key), key.Utf8);
    }

    /// <summary>Returns a record's number of siblings, even if the record is corrupt; null if there is no row.</summary>
    public long? SiblingCountOf(Key key)
    {
        using var row = _selectSiblingCount.Read(space.PartitionOf(key), key.Utf8);
        return row.Read() ? row.Integer(0) : null;
    }

    public void Dispose()
    {
        _find.Dispose();
        _selectPage.Dispose();
        _largeValues.Dispose();
        _put.Dispose();
        _remove.Dispose();
        _selectSiblingCount.Dispose();
    }

    /// <summary>Merges the memtable's records into a page of rows, in key order.</summary>
    private static List<KeyValuePair<Key, StoredRecord>> MergeMemTableEntries(
        List<KeyValuePair<Key, StoredRecord>> page, IReadOnlyDictionary<Key, CachedKeyState> newer, int limit)
    {
        if (newer.Count == 0)
        {
            return page;
        }

        var fromMemTable = newer.Where(pair => pair.Value.Record is not null)
            .Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Record!));
        return [.. page.Concat(fromMemTable).OrderBy(pair => pair.Key).Take(limit)];
    }

    private void RequireKeyInPartition(int partition, Key key)
    {
        if (space.PartitionOf(key) != partition)
        {
            throw exceptions.Corrupt($"the record of the key with the hash {key.HashText} is in the wrong partition, {partition}");
        }
    }
}
