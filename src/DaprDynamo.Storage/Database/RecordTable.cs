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
    private readonly SqliteStatement _findByScan = new(connection, $"{SelectSql} WHERE partition = ?1 AND +key = ?2");
    private readonly SqliteStatement _selectPage = new(connection, $"{SelectSql} WHERE partition = ?1 AND key > ?2 ORDER BY key");

    private readonly SqliteStatement _selectKeysUpTo =
        new(connection, "SELECT key FROM records WHERE partition = ?1 AND key <= ?2 ORDER BY key DESC LIMIT 2");

    private readonly SqliteStatement _selectRowUpTo =
        new(connection, $"{SelectSql} WHERE partition = ?1 AND key <= ?2 ORDER BY key DESC LIMIT 1");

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

    // The key is compared again, because a search that a corrupt key has misled can stop at another row.
    private readonly SqliteStatement _remove =
        new(connection, "DELETE FROM records WHERE partition = ?1 AND key = ?2 AND hex(key) = hex(?2)");

    private readonly SqliteStatement _selectSiblingCount =
        new(connection, "SELECT siblings FROM records WHERE partition = ?1 AND key = ?2");

    public StoredRecord? Find(Key key)
    {
        using var row = _find.Read(space.PartitionOf(key), key.Utf8);
        if (!row.Read())
        {
            return null;
        }

        if (row.BorrowBytes(0).SequenceEqual(key.Utf8.Span))
        {
            return RecordRow.Read(row, column: 0, owner: "", exceptions).Record;
        }

        // A corrupt key has misled SQLite, which saw the right row during its search but then stopped at another one.
        using var scanned = _findByScan.Read(space.PartitionOf(key), key.Utf8);
        return scanned.Read() ? RecordRow.Read(scanned, column: 0, owner: "", exceptions).Record : null;
    }

    /// <summary>
    /// Reads one page of a ring partition's records, in key order. The memtable entries in <paramref name="newer"/> override the table's
    /// rows. A corrupt row fails the read, unless <paramref name="onCorrupt"/> is given, in which case the row is reported and skipped.
    /// </summary>
    /// <returns>Null if a row's key is corrupt, so that the partition needs a <see cref="PartitionRewrite"/>.</returns>
    public List<KeyValuePair<Key, StoredRecord>>? ReadPage(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, Action<Key>? onCorrupt,
        CancellationToken cancellationToken)
    {
        if (after is not null && IsSeekMisled(partition, after))
        {
            return null;
        }

        var page = new List<KeyValuePair<Key, StoredRecord>>();
        var corruptKeys = new List<Key>();
        var previous = after;

        // For the first page, start after an empty blob, which sorts before every key.
        using var row = _selectPage.Read(partition, after?.Utf8 ?? default);
        while (page.Count < limit && row.Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            Key key;
            try
            {
                (key, var record) = RecordRow.Read(row, column: 0, owner: "", exceptions);
                if (!newer.GetValueOrDefault(key).IsRecordCached)
                {
                    page.Add(new(key, record));
                }
            }
            catch (StoreCorruptException corruption)
            {
                if (corruption.Key is null || MayHaveCorruptKey(row))
                {
                    return null;
                }

                // Ignore the corrupt row if the memtable has a newer, intact version of this record.
                key = corruption.Key;
                if (!newer.GetValueOrDefault(key).IsRecordCached)
                {
                    if (onCorrupt is null)
                    {
                        throw;
                    }

                    corruptKeys.Add(key);
                }
            }

            if (key <= previous || space.PartitionOf(key) != partition)
            {
                return null;
            }

            previous = key;
        }

        corruptKeys.ForEach(key => onCorrupt?.Invoke(key));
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

    /// <summary>Writes a row as it is, and leaves its large value in place.</summary>
    /// <param name="key">The key, which replaces that of the row.</param>
    /// <param name="row">The row.</param>
    /// <param name="record">Its decoded record; null if it is corrupt.</param>
    public void PutRaw(Key key, RawRecordRow row, StoredRecord? record) => _put.Run(
        space.PartitionOf(key), key.Utf8, row.InlineVersions, 1, unchecked((long)row.Epoch), row.ChangedAtMs, row.Checksum, row.Siblings,
        record?.Versions.ValuesSizeBytes ?? 0, record?.Versions.ExpiresAtMs ?? 0);

    /// <summary>Parses a stored key; null if it is invalid or belongs to another partition.</summary>
    public Key? KeyOf(ReadOnlySpan<byte> utf8, int partition) =>
        Key.TryFromUtf8(utf8, out var key) && space.PartitionOf(key) == partition ? key : null;

    /// <summary>Verifies and decodes a row; null if it is corrupt.</summary>
    public (Key Key, StoredRecord Record)? DecodeWithOwnKey(RawRecordRow row) =>
        Key.TryFromUtf8(row.KeyBytes, out var key) ? DecodeWithAnyKey(row, space.PartitionOf(key), [key]) : null;

    /// <summary>Finds the candidate with which a row's checksum is right, and decodes the row; null if there is none.</summary>
    public (Key Key, StoredRecord Record)? DecodeWithAnyKey(RawRecordRow row, int partition, IEnumerable<Key> candidates)
    {
        foreach (var key in candidates.Where(key => space.PartitionOf(key) == partition))
        {
            var versions = row.InlineVersions.Length > 0 ? row.InlineVersions : _largeValues.Find(partition, key.Utf8);
            if (row.DecodeAs(key, versions) is { } record)
            {
                return (key, record);
            }
        }

        return null;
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
        _findByScan.Dispose();
        _selectPage.Dispose();
        _selectKeysUpTo.Dispose();
        _selectRowUpTo.Dispose();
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

    /// <summary>
    /// Returns whether the fault of a corrupt row may be in its key. It is not if the row's checksum is right, because that covers the key
    /// but only the end of the value, or if a rewrite has already examined the row.
    /// </summary>
    private static bool MayHaveCorruptKey(SqliteRows row)
    {
        var expected = RowChecksum.OfRecord("", row.Bytes(0), unchecked((ulong)row.Integer(1)), row.Integer(2), row.BorrowBytes(4));
        return row.Integer(3) != expected && row.Integer(3) != RowChecksum.Unreadable;
    }

    // A key that corruption has made lower misleads SQLite's binary search. The search then skips intact rows, and ends just after the
    // corrupt one, which the page would never see.
    private bool IsSeekMisled(int partition, Key after)
    {
        // Usually the last two keys are in order and end with the cursor, which saves reading a value that may be large.
        using var keys = _selectKeysUpTo.Read(partition, after.Utf8);
        var last = keys.Read() ? keys.Bytes(0) : null;
        var isInOrder = last is null || !keys.Read() || keys.BorrowBytes(0).SequenceCompareTo(last) < 0;
        if (last is null || (isInOrder && after.Utf8.Span.SequenceEqual(last)))
        {
            return false;
        }

        using var row = _selectRowUpTo.Read(partition, after.Utf8);
        return row.Read() && MayHaveCorruptKey(row);
    }
}
