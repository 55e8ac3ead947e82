using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the tables behind <see cref="Cluster.Records.IRecordIndex"/>. Their queries yield the same columns: a group, a key, a number, a
/// blob, and a checksum of the others. Any corruption throws <see cref="InvalidDataException"/>, because they can be rebuilt.
/// </summary>
internal static class IndexRows
{
    /// <summary>Advances to the next row and verifies it.</summary>
    /// <returns>False if there is no further row in the group.</returns>
    public static bool ReadNextInGroup(SqliteRows row, long group)
    {
        var hasRow = row.Read();
        if (hasRow && row.Integer(4) != RowChecksum.OfIndexRow(row.Integer(0), row.BorrowBytes(1), row.Integer(2), row.BorrowBytes(3)))
        {
            throw new InvalidDataException("A row has a wrong checksum.");
        }

        return hasRow && row.Integer(0) == group;
    }

    /// <summary>
    /// Verifies the row before the start of a scan. A corrupt row misleads SQLite's binary search, which then skips intact rows and ends
    /// next to the corrupt one.
    /// </summary>
    public static void VerifyPrevious(SqliteRows previous)
    {
        using (previous)
        {
            ReadNextInGroup(previous, group: 0);
        }
    }

    public static Key KeyOf(SqliteRows row) =>
        Key.TryFromUtf8(row.BorrowBytes(1), out var key) ? key : throw new InvalidDataException("A row has no valid key.");
}
