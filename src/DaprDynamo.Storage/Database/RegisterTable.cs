using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of Paxos registers through one connection. Not thread-safe.</summary>
internal sealed class RegisterTable(SqliteConnection connection, PartitionSpace space) : IDisposable
{
    private static readonly string SelectSql =
        $"SELECT key, seal, {LargeValueTable.ValueSql("registers", "partition", "register")} FROM registers";

    private readonly LargeValueTable _largeValues = new(connection, "registers", "partition");
    private readonly SqliteStatement _find = new(connection, $"{SelectSql} WHERE partition = ?1 AND key = ?2");
    private readonly SqliteStatement _selectPage = new(connection, $"{SelectSql} WHERE partition = ?1 AND key > ?2 ORDER BY key");

    private readonly SqliteStatement _put = new(
        connection,
        """
        INSERT INTO registers (partition, key, register, seal) VALUES (?1, ?2, ?3, ?5)
        ON CONFLICT (partition, key) DO UPDATE SET seal = excluded.seal, register = excluded.register
        WHERE ?4 OR length(registers.register) > 0
        """);

    private readonly SqliteStatement _remove = new(connection, "DELETE FROM registers WHERE partition = ?1 AND key = ?2");

    public StoredRegister? Find(Key key)
    {
        using var row = _find.Read(space.PartitionOf(key), key.Utf8);
        return row.Read() ? Read(row) : null;
    }

    /// <summary>
    /// Reads one page of a ring partition's Paxos registers, in key order. The memtable entries in <paramref name="newer"/> override the
    /// table's rows.
    /// </summary>
    public List<KeyValuePair<Key, StoredRegister>> ReadPage(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, CancellationToken cancellationToken)
    {
        var page = newer
            .Where(pair => pair.Value.Register is not null)
            .Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Register!))
            .ToList();
        var rows = 0;
        using var row = _selectPage.Read(partition, after?.Utf8 ?? default);
        while (rows < limit && row.Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Skip a row with a corrupt key, because its real key is unknown.
            if (Key.TryFromUtf8(row.Bytes(0), out var key) && space.PartitionOf(key) == partition
                && !newer.GetValueOrDefault(key).IsRegisterCached)
            {
                page.Add(new(key, Read(row)));
                rows++;
            }
        }

        return [.. page.OrderBy(pair => pair.Key).Take(limit)];
    }

    /// <summary>Writes a key's Paxos state (register) to the table.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(Key key, StoredRegister register)
    {
        var checksum = RowChecksum.OfRegister(key.Utf8.Span, register.Bytes.Span);
        _largeValues.PutWithRow(_put, space.PartitionOf(key), key.Utf8, register.Bytes, checksum);
        return key.Utf8.Length + register.Bytes.Length;
    }

    public void Remove(Key key)
    {
        _largeValues.Remove(space.PartitionOf(key), key.Utf8);
        _remove.Run(space.PartitionOf(key), key.Utf8);
    }

    public void Dispose()
    {
        _largeValues.Dispose();
        _find.Dispose();
        _selectPage.Dispose();
        _put.Dispose();
        _remove.Dispose();
    }

    private static StoredRegister Read(SqliteRows row)
    {
        var bytes = row.Bytes(2);
        var isIntact = row.Integer(1) == RowChecksum.OfRegister(row.Bytes(0), bytes);
        return isIntact ? new StoredRegister(bytes) : StoredRegister.Corrupt;
    }
}
