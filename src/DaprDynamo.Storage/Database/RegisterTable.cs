using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of Paxos registers through one connection. Not thread-safe.</summary>
internal sealed class RegisterTable(StoreConnection connection, PartitionSpace space)
{
    private readonly SqliteStatement _put = connection.Prepare(
        """
        INSERT INTO registers (partition, key, register, seal) VALUES (?1, ?2, ?3, ?5)
        ON CONFLICT (partition, key) DO UPDATE SET seal = excluded.seal, register = excluded.register
        WHERE ?4 OR length(registers.register) > 0
        """);

    public PartitionedRows Rows { get; } = PartitionedRows.OfRegisters(connection, space);

    public StoredRegister? Find(Key key)
    {
        using var row = Rows.Find(key);
        return row.Read() ? Read(row) : null;
    }

    /// <summary>
    /// Reads one page of a ring partition's Paxos registers, in key order. The memtable entries in <paramref name="newer"/> override the
    /// table's rows.
    /// </summary>
    public List<KeyValuePair<Key, StoredRegister>> ReadPage(
        int partition, Key? after, int limit, IReadOnlyDictionary<Key, CachedKeyState> newer, KeyCheck check,
        CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var stored = Rows.Scan(partition, after, check)
            .Where(found => !newer.GetValueOrDefault(found.Key).IsRegisterCached)
            .Select(static found => KeyValuePair.Create(found.Key, Read(found.Row)))
            .ToPage(limit);
        var logged = newer.Where(pair => pair.Value.Register is not null)
            .Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Register!));
        return stored.Concat(logged).OrderBy(pair => pair.Key).ToPage(limit);
    }

    /// <summary>Enumerates a partition's registers after a key lazily, in key order.</summary>
    /// <exception cref="CorruptKeyException">The scan may miss rows.</exception>
    public IEnumerable<(Key Key, StoredRegister Register)> Scan(int partition, Key? after) =>
        Rows.Scan(partition, after, KeyCheck.Full).Select(static found => (found.Key, Read(found.Row)));

    /// <summary>Writes a key's Paxos state (register) to the table.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(Key key, StoredRegister register)
    {
        var checksum = RowChecksum.OfRegister(key.Utf8.Span, register.Bytes.Span);
        Rows.LargeValues.PutWithRow(_put, space.PartitionOf(key), key.Utf8, register.Bytes, checksum);
        return key.Utf8.Length + register.Bytes.Length;
    }

    /// <summary>Writes a row that reads as corrupt.</summary>
    public void PutUnreadable(Key key) => _put.Run(space.PartitionOf(key), key.Utf8, ReadOnlyMemory<byte>.Empty, 1, RowChecksum.Unreadable);

    private static StoredRegister Read(SqliteRows row)
    {
        var bytes = row.Bytes(5);
        var isIntact = row.Integer(4) == RowChecksum.OfRegister(row.BorrowBytes(1), bytes);
        return isIntact ? new StoredRegister(bytes) : StoredRegister.Corrupt;
    }
}
