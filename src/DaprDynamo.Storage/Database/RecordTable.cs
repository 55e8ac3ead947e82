using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of the node's own records through one connection. Not thread-safe.</summary>
internal sealed class RecordTable(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions) : IDisposable
{
    private readonly SqliteStatement _find = new(
        connection, "SELECT key, epoch, changed_at_ms, seal, versions FROM records WHERE partition = ?1 AND key = ?2");

    private readonly SqliteStatement _selectPage = new(
        connection, "SELECT key, epoch, changed_at_ms, seal, versions FROM records WHERE partition = ?1 AND key > ?2 ORDER BY key");

    // Lists keys and their metadata, starting in a given partition. The caller stops at the partition's end. The query omits "partition =
    // ?1", because SQLite would test that condition by reading each whole row, including its values.
    private readonly SqliteStatement _scanKeys = new(
        connection,
        """
        SELECT key, changed_at_ms, siblings, values_size_bytes, expires_at_ms, partition FROM records
        WHERE (partition, key) > (?1, ?2) ORDER BY partition, key LIMIT ?3
        """);

    private readonly SqliteStatement _put = new(
        connection,
        """
        INSERT INTO records (partition, key, epoch, changed_at_ms, seal, siblings, values_size_bytes, expires_at_ms, versions)
        VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
        ON CONFLICT (partition, key) DO UPDATE SET
            epoch = excluded.epoch, changed_at_ms = excluded.changed_at_ms, seal = excluded.seal,
            siblings = excluded.siblings, values_size_bytes = excluded.values_size_bytes,
            expires_at_ms = excluded.expires_at_ms, versions = excluded.versions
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

        return MergeMemTableEntries(page, newer, limit, pair => pair.Key, (key, record) => new(key, record));
    }

    /// <summary>
    /// Lists one page of a partition's keys without reading their values, for <see cref="IRecordStore.ScanKeysAsync"/>. The memtable
    /// entries in <paramref name="newer"/> override the table's rows.
    /// </summary>
    public KeyScan ScanKeys(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, CancellationToken cancellationToken)
    {
        var found = new List<ListedKey>();
        // Read extra rows, because rows that the memtable overrides do not count toward the limit.
        using var row = _scanKeys.Read(partition, after?.Utf8 ?? default, (long)limit + newer.Count);
        while (found.Count < limit && row.Read() && row.Integer(5) == partition)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!Key.TryFromUtf8(row.Bytes(0), out var key))
            {
                throw exceptions.Corrupt($"a row of partition {partition} has no valid key");
            }

            RequireKeyInPartition(partition, key);
            if (!newer.GetValueOrDefault(key).IsRecordCached)
            {
                found.Add(new ListedKey(key, (int)row.Integer(2), row.Integer(3), row.Integer(1)) { ExpiresAtMs = row.Integer(4) });
            }
        }

        found = MergeMemTableEntries(
            found, newer, limit, listed => listed.Key, (key, record) => ListedKey.Of(key, record.Versions, record.ChangedAtMs));
        var live = found.FindAll(listed => listed.SiblingCount > 0);
        return new KeyScan(live, found.Count - live.Count, found.Count < limit ? null : found[^1].Key);
    }

    /// <summary>Writes a record.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(Key key, StoredRecord record)
    {
        var versions = RecordCodec.Encode(record.Versions);
        _put.Run(
            space.PartitionOf(key),
            key.Utf8,
            unchecked((long)record.ActorEpoch),
            record.ChangedAtMs,
            RowChecksum.OfRecord("", key.Utf8.Span, record.ActorEpoch, record.ChangedAtMs, versions.Span),
            record.Versions.Siblings.Length,
            record.Versions.ValuesSizeBytes,
            record.Versions.ExpiresAtMs,
            versions);
        return key.Utf8.Length + versions.Length;
    }

    /// <summary>Removes a record, even if it is corrupt.</summary>
    public void Remove(Key key) => _remove.Run(space.PartitionOf(key), key.Utf8);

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
        _scanKeys.Dispose();
        _put.Dispose();
        _remove.Dispose();
        _selectSiblingCount.Dispose();
    }

    /// <summary>Merges the memtable's records into a page of rows, in key order.</summary>
    private static List<T> MergeMemTableEntries<T>(
        List<T> page, IReadOnlyDictionary<Key, CachedKeyState> newer, int limit, Func<T, Key> keyOf, Func<Key, StoredRecord, T> make)
    {
        if (newer.Count == 0)
        {
            return page;
        }

        var fromMemTable = newer.Where(pair => pair.Value.Record is not null).Select(pair => make(pair.Key, pair.Value.Record!));
        return [.. page.Concat(fromMemTable).OrderBy(keyOf).Take(limit)];
    }

    private void RequireKeyInPartition(int partition, Key key)
    {
        if (space.PartitionOf(key) != partition)
        {
            throw exceptions.Corrupt($"the record of the key with the hash {key.HashText} is in the wrong partition, {partition}");
        }
    }
}
