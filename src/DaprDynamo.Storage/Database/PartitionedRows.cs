using System.Globalization;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Searches and scans the table of records or of registers, and detects corrupt primary keys. Not thread-safe.
/// <para>
/// A row whose partition or key is corrupt is out of order in the B-tree. It misleads SQLite's binary search, which then misses intact rows
/// and ends next to the corrupt one. It can also end a scan early. So a search proves absence, and a scan is complete, only if the rows
/// next to where it ends are intact. Otherwise this class throws <see cref="CorruptKeyException"/>, which leads to a
/// <see cref="RowRepair"/>.
/// </para>
/// </summary>
internal sealed class PartitionedRows
{
    private const string ScanSql = "WHERE partition = ?1 AND key > ?2 ORDER BY key";

    private readonly SqliteConnection _connection;
    private readonly PartitionSpace _space;
    private readonly bool _hasRecords;
    private readonly string _table;
    private readonly string _selectSql;

    // Without a snapshot, a repair could run between a misled search and its check.
    private readonly SnapshotHolder _snapshot;
    private readonly SqliteStatement _selectNext;
    private readonly SqliteStatement _selectPrevious;
    private readonly SqliteStatement _scanKeys;
    private readonly SqliteStatement _scanValues;
    private readonly SqliteStatement _find;
    private readonly SqliteStatement _remove;

    private PartitionedRows(StoreConnection connection, PartitionSpace space, bool hasRecords)
    {
        _connection = connection;
        _space = space;
        _hasRecords = hasRecords;
        _table = hasRecords ? "records" : "registers";
        var value = hasRecords ? "versions" : "register";
        var selectWithValueSql = SelectSql(LargeValueTable.ValueSql(_table, "partition", value));
        _selectSql = SelectSql(value);
        LargeValues = connection.Own(new LargeValueTable(connection, _table, "partition"));
        _snapshot = new(connection);
        _selectNext = connection.Prepare($"{_selectSql} WHERE (partition, key) >= (?1, ?2) ORDER BY partition, key LIMIT 1");
        _selectPrevious = connection.Prepare($"{_selectSql} WHERE (partition, key) < (?1, ?2) ORDER BY partition DESC, key DESC LIMIT 1");
        _scanKeys = connection.Prepare($"{_selectSql} {ScanSql}");
        _scanValues = connection.Prepare($"{selectWithValueSql} {ScanSql}");

        // Compare the key again, because a misled search can stop at another row.
        const string ExactKeySql = "WHERE partition = ?1 AND key = ?2 AND hex(key) = hex(?2)";
        _find = connection.Prepare($"{selectWithValueSql} {ExactKeySql}");
        _remove = connection.Prepare($"DELETE FROM {_table} {ExactKeySql}");

        // Both tables yield the columns of a RawRow. The last one is 1 if the row has a large value.
        string SelectSql(string valueSql) => $"""
            SELECT partition, key, {(hasRecords ? "epoch, changed_at_ms" : "0, 0")}, seal, {valueSql}, {(hasRecords ? "siblings" : "0")},
                CASE WHEN length({value}) > 0 THEN 0 ELSE EXISTS (
                    SELECT 1 FROM large_{_table} AS large WHERE large.partition = {_table}.partition AND large.key = {_table}.key) END
            FROM {_table}
            """;
    }

    public LargeValueTable LargeValues { get; }

    public static PartitionedRows OfRecords(StoreConnection connection, PartitionSpace space) => new(connection, space, hasRecords: true);

    public static PartitionedRows OfRegisters(StoreConnection connection, PartitionSpace space) =>
        new(connection, space, hasRecords: false);

    /// <summary>Searches for a key's row, which has its whole value. A miss is not proof of absence; see <see cref="IsAbsent"/>.</summary>
    public SqliteRows Find(Key key) => _find.Read(_space.PartitionOf(key), key.Utf8);

    /// <summary>Checks that the large value of a row that <see cref="Find"/> has returned was found too.</summary>
    /// <exception cref="CorruptKeyException">The search for the value may have been misled.</exception>
    public void RequireValue(SqliteRows row)
    {
        if (LacksLargeValue(row))
        {
            throw CreateException((int)row.Integer(0), row);
        }
    }

    /// <summary>Returns whether the table certainly has no row for a key.</summary>
    /// <exception cref="CorruptKeyException">The search may have been misled.</exception>
    public bool IsAbsent(Key key)
    {
        using var snapshot = _snapshot.Hold();
        VerifyRowsAround(_space.PartitionOf(key), key.Utf8);
        using var row = Find(key);
        var hasRow = row.Read();
        return !hasRow;
    }

    /// <summary>Enumerates a partition's rows after a key, in order. Each row is valid until the enumeration continues.</summary>
    /// <exception cref="CorruptKeyException">The scan may miss rows.</exception>
    public IEnumerable<(Key Key, SqliteRows Row)> Scan(int partition, Key? after, KeyCheck check, bool readsLargeValues = true)
    {
        using var snapshot = _snapshot.Hold();
        VerifyRowsAfter(after);

        // For the first page, start after an empty blob, which sorts before every key.
        using var row = (readsLargeValues ? _scanValues : _scanKeys).Read(partition, after?.Utf8 ?? default);
        while (row.Read())
        {
            var key = RowKey.Read(row, _space);
            var isValid = key is not null && row.Integer(0) == partition;
            var isAcceptable = check == KeyCheck.Full ? isValid && key > after && IsKeyProven(row) : isValid || check == KeyCheck.None;
            if (!isAcceptable)
            {
                throw CreateException(partition, row);
            }

            if (isValid)
            {
                after = key;
                yield return (key!, row);
            }
        }

        VerifyRowsAfter(after);

        void VerifyRowsAfter(Key? key)
        {
            if (check == KeyCheck.Full)
            {
                VerifyRowsAround(partition, key is null ? default : (byte[])[.. key.Utf8.Span, 0]);
            }
        }
    }

    /// <summary>Adds the ring position of each key in a partition to a filter, and returns their number.</summary>
    /// <exception cref="CorruptKeyException">The filter would lack a key, which would then read as absent.</exception>
    public long AddPartitionTo(BloomFilter filter, int partition)
    {
        var count = 0L;
        foreach (var (key, _) in Scan(partition, after: null, KeyCheck.Full, readsLargeValues: false))
        {
            filter.Add(key.RingPosition);
            count++;
        }

        return count;
    }

    /// <summary>Removes a row and its large value, even if they are corrupt.</summary>
    public void Remove(Key key)
    {
        LargeValues.Remove(_space.PartitionOf(key), key.Utf8);
        _remove.Run(_space.PartitionOf(key), key.Utf8);
    }

    /// <summary>Returns a row's value, assuming that it belongs to the given key.</summary>
    public byte[] ReadValue(RawRow row, Key key) =>
        row.InlineValue.Length > 0 ? row.InlineValue : LargeValues.Find(_space.PartitionOf(key), key.Utf8);

    /// <summary>Returns the candidate with which a row's checksum is right; null if there is none.</summary>
    public Key? FindOriginalKey(RawRow row, IEnumerable<Key> candidates) =>
        candidates.FirstOrDefault(key => row.Checksum == ChecksumOf(key.Utf8.Span, row.Epoch, row.ChangedAtMs, ReadValue(row, key)));

    /// <summary>
    /// Deletes and returns the rows of some partitions whose key may be corrupt, or that a search does not find. The remaining rows are in
    /// order. Large values stay in their table.
    /// </summary>
    public List<RawRow> ExtractMisplacedRows(long firstPartition, long lastPartition)
    {
        // A search cannot find these rows, so select them by checksum during a scan. Rows that share a checksum are extracted too.
        var checksums = ListChecksumsOfMisplacedRows(firstPartition, lastPartition);
        var whereSql = "WHERE partition BETWEEN ?1 AND ?2 AND CAST(seal AS INTEGER) IN "
            + $"({string.Join(',', checksums.Select(static checksum => checksum.ToString(CultureInfo.InvariantCulture)))})";
        var extracted = new List<RawRow>();
        using (var select = new SqliteStatement(_connection, $"{_selectSql} {whereSql}"))
        using (var row = select.Read(firstPartition, lastPartition))
        {
            while (row.Read())
            {
                extracted.Add(RawRow.Read(row));
            }
        }

        // One pass can skip rows, because SQLite searches for its position again whenever it has rebalanced a page.
        using var delete = new SqliteStatement(_connection, $"DELETE FROM {_table} {whereSql}");
        do
        {
            delete.Run(firstPartition, lastPartition);
        }
        while (raw.sqlite3_changes(_connection.Handle) > 0);
        return extracted;
    }

    private void VerifyRowsAround(int partition, ReadOnlyMemory<byte> key)
    {
        foreach (var select in (ReadOnlySpan<SqliteStatement>)[_selectNext, _selectPrevious])
        {
            using var row = select.Read(partition, key);
            var hasRow = row.Read();
            if (hasRow && !HasIntactKey(row))
            {
                throw CreateException(partition, row);
            }
        }
    }

    private static bool LacksLargeValue(SqliteRows row) =>
        row.Integer(7) == 0 && row.Integer(4) != RowChecksum.Unreadable && row.BorrowBytes(5).IsEmpty;

    private bool HasIntactKey(SqliteRows row) => RowKey.Read(row, _space) is not null && IsKeyProven(row);

    // The row of a large value repeats the key, which saves reading the value for the checksum.
    private bool IsKeyProven(SqliteRows row) => row.Integer(7) != 0
        || row.Integer(4) == RowChecksum.Unreadable
        || row.Integer(4) == ChecksumOf(row.BorrowBytes(1), unchecked((ulong)row.Integer(2)), row.Integer(3), row.BorrowBytes(5));

    private long ChecksumOf(ReadOnlySpan<byte> key, ulong epoch, long changedAtMs, ReadOnlySpan<byte> value) =>
        _hasRecords ? RowChecksum.OfRecord("", key, epoch, changedAtMs, value) : RowChecksum.OfRegister(key, value);

    private CorruptKeyException CreateException(int partition, SqliteRows row)
    {
        // If the partition number is the corrupt part, the row is misplaced relative to all rows between its stored and its real partition.
        var suspect = RawRow.Read(row);
        var intactKey = Key.TryFromUtf8(suspect.KeyBytes, out var key) ? FindOriginalKey(suspect, [key]) : null;
        long[] partitions = [partition, suspect.Partition, intactKey is null ? partition : _space.PartitionOf(intactKey)];
        var hasRecords = _hasRecords;
        var lacksLargeValue = LacksLargeValue(row);
        return new(session => session.RepairRows(hasRecords, partitions.Min(), partitions.Max(), rebuildsLargeIndex: lacksLargeValue));
    }

    private HashSet<long> ListChecksumsOfMisplacedRows(long firstPartition, long lastPartition)
    {
        using var search = new SqliteStatement(_connection, $"SELECT key, seal FROM {_table} WHERE partition = ?1 AND key = ?2");
        using var select = new SqliteStatement(_connection, $"{_selectSql} WHERE partition BETWEEN ?1 AND ?2 ORDER BY partition, key");
        using var row = select.Read(firstPartition, lastPartition);
        var misplaced = new HashSet<long>();
        (long Partition, Key? Key) previous = (long.MinValue, null);
        while (row.Read())
        {
            using var found = search.Read(row.Integer(0), row.Bytes(1));
            var hasResult = found.Read();
            var isFound = hasResult && found.BorrowBytes(0).SequenceEqual(row.BorrowBytes(1)) && found.Integer(1) == row.Integer(4);

            // Two identical rows both seem to be found, so check the order too.
            var key = RowKey.Read(row, _space);
            var isInOrder = row.Integer(0) > previous.Partition || (row.Integer(0) == previous.Partition && key > previous.Key);
            if (isFound && isInOrder && HasIntactKey(row))
            {
                previous = (row.Integer(0), key);
            }
            else
            {
                misplaced.Add(row.Integer(4));
            }
        }

        return misplaced;
    }
}
