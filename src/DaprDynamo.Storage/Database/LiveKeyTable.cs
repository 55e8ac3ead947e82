using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Accesses the key index through one connection: the keys that have a value, in byte order, with the fields that a listing returns. The
/// records table cannot serve listings, because it is ordered by partition and contains tombstones. Not thread-safe.
/// <para>
/// The index is a table and not a SQLite index, so that a memtable flush can write it in key order, separately from the records. Each of
/// its pages is then written once per flush instead of once per key. Until a flush is complete, the memtable overrides both tables.
/// </para>
/// </summary>
internal sealed class LiveKeyTable(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions) : IDisposable
{
    /// <summary>The columns that <see cref="ReadListedKey"/> reads. The records table has them too.</summary>
    public const string ColumnsSql = "partition, key, siblings, values_size_bytes, changed_at_ms, expires_at_ms";

    private readonly SqliteStatement _selectFrom = new(connection, $"SELECT {ColumnsSql} FROM live_keys WHERE key >= ?1 ORDER BY key");

    private readonly SqliteStatement _put =
        new(connection, $"INSERT OR REPLACE INTO live_keys ({ColumnsSql}) VALUES (?1, ?2, ?3, ?4, ?5, ?6)");

    private readonly SqliteStatement _remove = new(connection, "DELETE FROM live_keys WHERE key = ?1");

    /// <summary>Reads the key of a row whose first columns are <c>partition</c> and <c>key</c>.</summary>
    /// <returns>Null if either column is corrupt: the key is invalid, or does not belong to that partition.</returns>
    public static Key? ReadKey(SqliteRows row, PartitionSpace space) =>
        Key.TryFromUtf8(row.BorrowBytes(1), out var key) && space.PartitionOf(key) == row.Integer(0) ? key : null;

    /// <summary>Reads the other columns of <see cref="ColumnsSql"/> for a key that <see cref="ReadKey"/> has returned.</summary>
    public static ListedKey ReadListedKey(SqliteRows row, Key key) =>
        new(key, (int)row.Integer(2), row.Integer(3), row.Integer(4)) { ExpiresAtMs = row.Integer(5) };

    /// <summary>Enumerates the index lazily, starting at <paramref name="first"/>, or at the lowest key if that is null.</summary>
    /// <exception cref="Cluster.Records.StoreCorruptException">A row has a corrupt key.</exception>
    public IEnumerable<ListedKey> EnumerateFrom(Key? first)
    {
        using var row = _selectFrom.Read(first?.Utf8 ?? default);
        while (row.Read())
        {
            yield return ReadListedKey(row, ReadKey(row, space) ?? throw exceptions.Corrupt("a row of the key index has no valid key"));
        }
    }

    /// <summary>Adds or updates a key that has a value, and removes a key that has none.</summary>
    public void Set(ListedKey listed)
    {
        if (listed.SiblingCount == 0)
        {
            _remove.Run(listed.Key.Utf8);
            return;
        }

        _put.Run(
            space.PartitionOf(listed.Key), listed.Key.Utf8, listed.SiblingCount, listed.SizeBytes, listed.ChangedAtMs, listed.ExpiresAtMs);
    }

    public void Dispose()
    {
        _selectFrom.Dispose();
        _put.Dispose();
        _remove.Dispose();
    }
}
