using System.Buffers.Binary;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Computes the checksum of a database row, which is stored in its <c>seal</c> column. An encoded record has its own checksum, but this one
/// also covers the other columns, so it detects a corrupt key or actor epoch, and a value that ended up in the wrong row.
/// </summary>
internal static class RowChecksum
{
    /// <summary>A checksum that no row has. It marks a row that <see cref="RowRepair"/> could not restore.</summary>
    public const long Unreadable = -1;

    /// <summary>Computes the checksum of a record or a hint.</summary>
    /// <param name="owner">The hint's owner, empty for the node's own records.</param>
    /// <param name="key">The key's bytes.</param>
    /// <param name="epoch">The record's actor epoch.</param>
    /// <param name="changedAtMs">The time of the record's last change, in Unix milliseconds.</param>
    /// <param name="versions">The encoded record. Only its trailing checksum is hashed.</param>
    public static long OfRecord(string owner, ReadOnlySpan<byte> key, ulong epoch, long changedAtMs, ReadOnlySpan<byte> versions)
    {
        Span<byte> parts = stackalloc byte[28];
        BinaryPrimitives.WriteUInt32LittleEndian(parts, OfText(owner));
        BinaryPrimitives.WriteUInt32LittleEndian(parts[4..], Crc32C.Of(key));
        BinaryPrimitives.WriteUInt64LittleEndian(parts[8..], epoch);
        BinaryPrimitives.WriteInt64LittleEndian(parts[16..], changedAtMs);
        versions[^Math.Min(versions.Length, sizeof(uint))..].CopyTo(parts[24..]);
        return Crc32C.Of(parts);
    }

    /// <summary>Computes the checksum of the database row that holds a key's Paxos state (its register).</summary>
    public static long OfRegister(ReadOnlySpan<byte> key, ReadOnlySpan<byte> register) => OfNameHashAndValue(Crc32C.Of(key), register);

    /// <summary>
    /// Computes the checksum of a row in the receipts table, from the key's hash and the encoded receipt. The request ID is covered because
    /// the encoded receipt contains it.
    /// </summary>
    public static long OfReceipt(ulong keyHash, ReadOnlySpan<byte> receipt) =>
        OfNameHashAndValue((uint)(keyHash ^ (keyHash >> 32)), receipt);

    /// <summary>Computes the checksum of a row in the key index.</summary>
    public static long OfListedKey(ListedKey listed)
    {
        Span<byte> parts = stackalloc byte[32];
        BinaryPrimitives.WriteUInt32LittleEndian(parts, Crc32C.Of(listed.Key.Utf8.Span));
        BinaryPrimitives.WriteInt32LittleEndian(parts[4..], listed.SiblingCount);
        BinaryPrimitives.WriteInt64LittleEndian(parts[8..], listed.SizeBytes);
        BinaryPrimitives.WriteInt64LittleEndian(parts[16..], listed.ChangedAtMs);
        BinaryPrimitives.WriteInt64LittleEndian(parts[24..], listed.ExpiresAtMs);

        // Return a signed number, which SQLite stores in four bytes. An unsigned one would often take six.
        return unchecked((int)Crc32C.Of(parts));
    }

    /// <summary>Computes the checksum of a row that <see cref="IndexRows"/> reads. It is signed, like that of a listed key.</summary>
    public static long OfIndexRow(long group, ReadOnlySpan<byte> key, long number, ReadOnlySpan<byte> details)
    {
        Span<byte> parts = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(parts, group);
        BinaryPrimitives.WriteUInt32LittleEndian(parts[8..], Crc32C.Of(key));
        BinaryPrimitives.WriteInt64LittleEndian(parts[12..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(parts[20..], Crc32C.Of(details));
        return unchecked((int)Crc32C.Of(parts));
    }

    /// <summary>Computes the checksum of a metadata entry.</summary>
    public static long OfMetadata(string name, ReadOnlySpan<byte> value) => OfNameHashAndValue(OfText(name), value);

    private static long OfNameHashAndValue(uint nameHash, ReadOnlySpan<byte> value)
    {
        Span<byte> parts = stackalloc byte[8];
        BinaryPrimitives.WriteUInt32LittleEndian(parts, nameHash);
        BinaryPrimitives.WriteUInt32LittleEndian(parts[4..], Crc32C.Of(value));
        return Crc32C.Of(parts);
    }

    // Hashes the string's UTF-16 bytes in native byte order, which in practice is little endian. On a big-endian machine, a copied store
    // would fail its checksums instead of being misread.
    private static uint OfText(string text) => Crc32C.Of(MemoryMarshal.AsBytes(text.AsSpan()));
}
