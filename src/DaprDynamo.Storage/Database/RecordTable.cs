using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of the node's own records through one connection. Not thread-safe.</summary>
internal sealed class RecordTable(StoreConnection connection, PartitionSpace space, StoreExceptionFactory exceptions)
{
    /// <summary>The number of siblings of an unreadable row that the store's record counts do not include.</summary>
    public const long UncountedSiblings = -1;

    private readonly SqliteStatement _put = connection.Prepare(
        """
        INSERT INTO records (partition, key, versions, epoch, changed_at_ms, seal, siblings, values_size_bytes, expires_at_ms)
        VALUES (?1, ?2, ?3, ?5, ?6, ?7, ?8, ?9, ?10)
        ON CONFLICT (partition, key) DO UPDATE SET
            epoch = excluded.epoch, changed_at_ms = excluded.changed_at_ms, seal = excluded.seal,
            siblings = excluded.siblings, values_size_bytes = excluded.values_size_bytes,
            expires_at_ms = excluded.expires_at_ms, versions = excluded.versions
        WHERE ?4 OR length(records.versions) > 0
        """);

    private readonly SqliteStatement _selectSiblingCount =
        connection.Prepare("SELECT siblings FROM records WHERE partition = ?1 AND key = ?2");

    // Compare the key again, because a misled search can stop at another row. The checksum does not cover the size column, so
    // the length of the stored bytes caps it. SQLite gets that length without reading them.
    private readonly SqliteStatement _findUpTo = connection.Prepare(
        $"""
        SELECT CASE WHEN values_size_bytes > ?3 THEN min(values_size_bytes, length(versions) + coalesce((
                SELECT length(value) FROM large_records AS large WHERE large.partition = ?1 AND large.key = ?2), 0)) END,
            key, epoch, changed_at_ms, seal,
            CASE WHEN values_size_bytes <= ?3 THEN {LargeValueTable.ValueSql("records", "partition", "versions")} END
        FROM records WHERE partition = ?1 AND key = ?2 AND hex(key) = hex(?2)
        """);

    public PartitionedRows Rows { get; } = PartitionedRows.OfRecords(connection, space);

    /// <summary>Reads a record; null if the search finds none.</summary>
    /// <exception cref="CorruptKeyException">The record's large value was not found, and the caller can run a repair.</exception>
    public StoredRecord? Find(Key key, bool canRepair = false)
    {
        using var row = Rows.Find(key);
        var hasRow = row.Read();
        if (!hasRow)
        {
            return null;
        }

        if (canRepair)
        {
            Rows.RequireValue(row);
        }

        return RecordRow.Read(row, column: 1, owner: "", exceptions).Record;
    }

    /// <summary>Reads a record; null if the search finds none, or a corrupt one.</summary>
    public StoredRecord? FindIntact(Key key)
    {
        try
        {
            return Find(key);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return null;
        }
    }

    /// <summary>Reads a record, or only its size if its values exceed the limit.</summary>
    /// <returns>Null if the search finds no row. As with <see cref="Find"/>, that is no proof of absence.</returns>
    /// <exception cref="CorruptKeyException">The record's large value was not found.</exception>
    public SizedRecord? FindUpTo(Key key, int maxSizeBytes)
    {
        using var row = _findUpTo.Read(space.PartitionOf(key), key.Utf8, maxSizeBytes);
        var hasRow = row.Read();
        if (!hasRow)
        {
            return null;
        }

        if (row.Integer(0) > maxSizeBytes)
        {
            return new(Record: null, (int)row.Integer(0));
        }

        var isRowCorrupt = row.BorrowBytes(5).IsEmpty;
        var record = isRowCorrupt ? Find(key, canRepair: true) : RecordRow.Read(row, column: 1, owner: "", exceptions).Record;
        return SizedRecord.Of(record, maxSizeBytes);
    }

    /// <summary>
    /// Reads one page of a ring partition's records, in key order. The memtable entries in <paramref name="newer"/> override the table's
    /// rows. A corrupt row fails the read, unless <paramref name="onCorrupt"/> is given, in which case the row is reported and skipped.
    /// </summary>
    public List<KeyValuePair<Key, StoredRecord>> ReadPage(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, KeyCheck check, Action<Key>? onCorrupt,
        CancellationToken cancellationToken)
    {
        var stored = Rows.Scan(partition, after, check)
            .Where(found => !newer.GetValueOrDefault(found.Key).IsRecordCached)
            .Select(found => KeyValuePair.Create(found.Key, TryRead(found.Key, found.Row)!))
            .Where(static pair => pair.Value is not null)
            .ToPage(limit);
        var logged = newer.Where(pair => pair.Value.Record is not null).Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Record!));
        return newer.Count == 0 ? stored : stored.Concat(logged).OrderBy(pair => pair.Key).ToPage(limit);

        StoredRecord? TryRead(Key key, SqliteRows row)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return RecordRow.Read(row, column: 1, owner: "", exceptions).Record;
            }
            catch (StoreCorruptException) when (onCorrupt is not null)
            {
                onCorrupt(key);
                return null;
            }
        }
    }

    /// <summary>Summarizes a partition's records after a key lazily, in key order, with one value in memory at a time.</summary>
    /// <exception cref="CorruptKeyException">The scan may miss rows.</exception>
    public IEnumerable<SummarizedRow> ScanSummaries(int partition, Key? after, KeyCheck check) =>
        Rows.Scan(partition, after, check).Select(found => Summarize(found.Key, found.Row));

    /// <summary>Writes a record.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(Key key, StoredRecord record)
    {
        var versions = RecordCodec.Encode(record.Versions);
        Rows.LargeValues.PutWithRow(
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

    /// <summary>Writes a row that reads as corrupt. Its replacement subtracts the siblings from the record counts.</summary>
    public void PutUnreadable(Key key, long siblings) =>
        _put.Run(space.PartitionOf(key), key.Utf8, ReadOnlyMemory<byte>.Empty, 1, 0, 0, RowChecksum.Unreadable, siblings, 0, 0);

    /// <summary>Returns a record's number of siblings, even if the record is corrupt; null if there is no row.</summary>
    public long? SiblingCountOf(Key key)
    {
        using var row = _selectSiblingCount.Read(space.PartitionOf(key), key.Utf8);
        return row.Read() ? row.Integer(0) : null;
    }

    private SummarizedRow Summarize(Key key, SqliteRows row)
    {
        var sizeBytes = key.Utf8.Length + row.BorrowBytes(5).Length;
        try
        {
            return new(key, RecordSummary.Of(key, RecordRow.Read(row, column: 1, owner: "", exceptions).Record), sizeBytes);
        }
        catch (StoreCorruptException)
        {
            return new(key, Summary: null, sizeBytes);
        }
    }
}
