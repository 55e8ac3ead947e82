using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>Reads the primary key that the tables of records and registers have in common: the partition and the key.</summary>
internal static class RowKey
{
    // No UTF-8 contains this byte.
    private static readonly byte[] AboveAllKeys = [0xFF];

    /// <summary>Reads the key of a row whose first columns are <c>partition</c> and <c>key</c>.</summary>
    /// <returns>Null if either column is corrupt: the key is invalid, or does not belong to that partition.</returns>
    public static Key? Read(SqliteRows row, PartitionSpace space) =>
        Key.TryFromUtf8(row.BorrowBytes(1), out var key) && space.PartitionOf(key) == row.Integer(0) ? key : null;

    /// <summary>Returns the bytes at which a scan of keys begins.</summary>
    /// <param name="first">Null to begin with the first key of the order.</param>
    public static ReadOnlyMemory<byte> SeekTarget(Key? first, bool isReversed) => first?.Utf8 ?? (isReversed ? AboveAllKeys : []);
}
