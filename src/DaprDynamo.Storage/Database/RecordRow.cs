using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the columns that the tables of records and hints have in common. In order, they are the key, the actor epoch, the time of the last
/// change, the row's checksum (<c>seal</c>) and the encoded record (<c>versions</c>).
/// </summary>
internal static class RecordRow
{
    /// <summary>Reads a record from the current row, starting at the given column index, and verifies its checksum.</summary>
    /// <exception cref="StoreCorruptException">The row is corrupt.</exception>
    public static (Key Key, StoredRecord Record) Read(SqliteRows row, int column, string owner, StoreExceptionFactory exceptions)
    {
        // Read the columns without checking their types. If corruption changed a type, SQLite converts the value, and the checksum then
        // fails.
        var utf8 = row.BorrowBytes(column);
        Key.TryFromUtf8(utf8, out var key);
        var epoch = unchecked((ulong)row.Integer(column + 1));
        var changedAtMs = row.Integer(column + 2);
        var checksum = row.Integer(column + 3);
        var versions = row.Bytes(column + 4);
        if (key is null || checksum != RowChecksum.OfRecord(owner, utf8, epoch, changedAtMs, versions))
        {
            throw exceptions.Corrupt($"a row of {utf8.Length + versions.Length} bytes has a wrong checksum", key: key);
        }

        try
        {
            return (key, new StoredRecord(RecordCodec.Decode(versions), epoch, changedAtMs));
        }
        catch (InvalidDataException error)
        {
            throw exceptions.Corrupt($"the key with the hash {key.HashText} cannot be read ({error.Message})", error, key);
        }
    }
}
