using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>Reads the primary key that the tables of records and registers have in common: the partition and the key.</summary>
internal static class RowKey
{
    /// <summary>Reads the key of a row whose first columns are <c>partition</c> and <c>key</c>.</summary>
    /// <returns>Null if either column is corrupt: the key is invalid, or does not belong to that partition.</returns>
    public static Key? Read(SqliteRows row, PartitionSpace space) =>
        Key.TryFromUtf8(row.BorrowBytes(1), out var key) && space.PartitionOf(key) == row.Integer(0) ? key : null;
}
