using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of the node's own metadata through one connection. Not thread-safe.</summary>
internal sealed class MetadataTable(StoreConnection connection, StoreExceptionFactory exceptions)
{
    private readonly SqliteStatement _find = connection.Prepare("SELECT seal, value FROM metadata WHERE name = ?1");

    private readonly SqliteStatement _put = connection.Prepare(
        """
        INSERT INTO metadata (name, seal, value) VALUES (?1, ?2, ?3)
        ON CONFLICT (name) DO UPDATE SET seal = excluded.seal, value = excluded.value
        """);

    /// <summary>Returns the metadata value with the given name; null if there is none.</summary>
    /// <exception cref="StoreCorruptException">The value does not match its checksum.</exception>
    public byte[]? Find(string name)
    {
        using var row = _find.Read(name);
        if (!row.Read())
        {
            return null;
        }

        var value = row.Bytes(1);
        return row.Integer(0) == RowChecksum.OfMetadata(name, value)
            ? value
            : throw exceptions.Corrupt($"the metadata '{name}' has a wrong checksum");
    }

    public void Put(string name, byte[] value) => _put.Run(name, RowChecksum.OfMetadata(name, value), value);
}
