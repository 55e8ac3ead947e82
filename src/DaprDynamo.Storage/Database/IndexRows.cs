using System.Buffers.Binary;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Reads the tables behind <see cref="Cluster.Records.IRecordIndex"/>. Their queries yield the same columns: a group, a key, a number, a
/// blob, and a checksum of the others. Any corruption throws <see cref="InvalidDataException"/>, because they can be rebuilt.
/// </summary>
internal static class IndexRows
{
    public static long ChecksumOf(long group, ReadOnlySpan<byte> key, long number, ReadOnlySpan<byte> details)
    {
        Span<byte> parts = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(parts, group);
        BinaryPrimitives.WriteUInt32LittleEndian(parts[8..], Crc32C.Of(key));
        BinaryPrimitives.WriteInt64LittleEndian(parts[12..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(parts[20..], Crc32C.Of(details));

        // Return a signed number, which SQLite stores in four bytes.
        return unchecked((int)Crc32C.Of(parts));
    }

    /// <summary>Advances to the next row and verifies it.</summary>
    /// <returns>False if there is no further row in the group.</returns>
    public static bool ReadNextInGroup(SqliteRows row, long group)
    {
        var hasRow = row.Read();
        if (hasRow && row.Integer(4) != ChecksumOf(row.Integer(0), row.BorrowBytes(1), row.Integer(2), row.BorrowBytes(3)))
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
