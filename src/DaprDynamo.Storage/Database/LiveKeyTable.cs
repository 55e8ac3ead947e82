using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the key index through one connection: the keys that have a value, in byte order, with the fields that a listing returns. The
/// records table cannot serve listings, because it is ordered by partition and contains tombstones. Not thread-safe.
/// <para>
/// The index is a table and not a SQLite index, so that a memtable flush can write it in key order, separately from the records. Each of
/// its pages is then written once per flush instead of once per key. Until a flush is complete, the memtable overrides both tables. The
/// keys of a bulk load are added only after its end; see <see cref="RebuildPosition.DefersIndexingOf"/>.
/// </para>
/// </summary>
internal sealed class LiveKeyTable(StoreConnection connection)
{
    /// <summary>The name of the table.</summary>
    public const string Name = "live_keys";

    private const string SelectSql = $"SELECT seal, {ListedKeyRow.ColumnsSql} FROM {Name}";

    private readonly SqliteStatement _selectUp = connection.Prepare($"{SelectSql} WHERE key >= ?1 ORDER BY key");
    private readonly SqliteStatement _selectDown = connection.Prepare($"{SelectSql} WHERE key <= ?1 ORDER BY key DESC");
    private readonly SqliteStatement _selectBelow = connection.Prepare($"{SelectSql} WHERE key < ?1 ORDER BY key DESC LIMIT 1");
    private readonly SqliteStatement _selectAbove = connection.Prepare($"{SelectSql} WHERE key > ?1 ORDER BY key LIMIT 1");

    /// <summary>Enumerates the index lazily, from <see cref="ScanRange.FindFirstKey"/> on. The caller stops at the range's end.</summary>
    /// <exception cref="InvalidDataException">A row is corrupt or out of order.</exception>
    /// <exception cref="SqliteException">A page is corrupt, or the disk failed.</exception>
    public IEnumerable<ListedKey> Enumerate(ScanRange range)
    {
        var first = range.FindFirstKey();
        if (first is not null)
        {
            VerifyRowBefore(first, range.IsReversed);
        }

        Key? previous = null;
        using var row = (range.IsReversed ? _selectDown : _selectUp).Read(RowKey.SeekTarget(first, range.IsReversed));
        while (row.Read())
        {
            var listed = Read(row);
            if (range.Compare(listed.Key, previous) <= 0)
            {
                throw new InvalidDataException("Its rows are out of order.");
            }

            previous = listed.Key;
            yield return listed;
        }
    }

    /// <summary>Reads the entry of one key. The entry has no siblings if the key has no value.</summary>
    /// <exception cref="InvalidDataException">A row is corrupt.</exception>
    public ListedKey Find(Key key)
    {
        using var row = _selectUp.Read(key.Utf8);
        if (row.Read() && Read(row) is var listed && listed.Key == key)
        {
            return listed;
        }

        VerifyRowBefore(key, isReversed: false);
        return new(key, SiblingCount: 0, SizeBytes: 0, ChangedAtMs: 0);
    }

    private static ListedKey Read(SqliteRows row)
    {
        if (!Key.TryFromUtf8(row.BorrowBytes(1), out var key))
        {
            throw new InvalidDataException("A row has no valid key.");
        }

        var listed = ListedKeyRow.Read(row, key);
        return row.Integer(0) == RowChecksum.OfListedKey(listed) ? listed : throw new InvalidDataException("A row has a wrong checksum.");
    }

    // A key that corruption has moved towards the start of the order misleads SQLite's binary search. The search then skips intact rows,
    // and ends just after the corrupt one, which the enumeration would never see.
    private void VerifyRowBefore(Key first, bool isReversed)
    {
        using var row = (isReversed ? _selectAbove : _selectBelow).Read(first.Utf8);
        if (row.Read())
        {
            Read(row);
        }
    }
}
