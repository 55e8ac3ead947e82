using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>An unverified row of <see cref="PartitionedRows"/>. <c>InlineValue</c> is empty if the value is large.</summary>
internal sealed record RawRow(
    long Partition, byte[] KeyBytes, ulong Epoch, long ChangedAtMs, long Checksum, byte[] InlineValue, long Siblings)
{
    public static RawRow Read(SqliteRows row) =>
        new(row.Integer(0), row.Bytes(1), unchecked((ulong)row.Integer(2)), row.Integer(3), row.Integer(4), row.Bytes(5), row.Integer(6));

    /// <summary>Enumerates the stored key and those that differ from it in a single bit, as far as they are valid.</summary>
    public IEnumerable<Key> EnumerateLikelyKeys()
    {
        if (Key.TryFromUtf8(KeyBytes, out var stored))
        {
            yield return stored;
        }

        for (var bit = 0; bit < Math.Min(KeyBytes.Length, Key.MaxSizeBytes) * 8; bit++)
        {
            var bytes = KeyBytes.ToArray();
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            if (Key.TryFromUtf8(bytes, out var key))
            {
                yield return key;
            }
        }
    }
}
