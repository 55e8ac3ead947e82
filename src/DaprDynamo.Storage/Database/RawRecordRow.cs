using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Storage.Database;

/// <summary>A row of the records table that has not been verified. <c>InlineVersions</c> is empty if the value is large.</summary>
internal sealed record RawRecordRow(byte[] KeyBytes, ulong Epoch, long ChangedAtMs, long Checksum, byte[] InlineVersions, long Siblings)
{
    /// <summary>The columns that <see cref="Read"/> expects.</summary>
    public const string ColumnsSql = "key, epoch, changed_at_ms, seal, versions, siblings";

    public static RawRecordRow Read(SqliteRows row) =>
        new(row.Bytes(0), unchecked((ulong)row.Integer(1)), row.Integer(2), row.Integer(3), row.Bytes(4), row.Integer(5));

    /// <summary>Returns the record if the checksums prove that the row was written with this key and value; otherwise null.</summary>
    public StoredRecord? DecodeAs(Key key, byte[] versions)
    {
        if (Checksum != RowChecksum.OfRecord("", key.Utf8.Span, Epoch, ChangedAtMs, versions))
        {
            return null;
        }

        try
        {
            return new StoredRecord(RecordCodec.Decode(versions), Epoch, ChangedAtMs);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Enumerates the valid keys that differ from the stored one in a single bit.</summary>
    public IEnumerable<Key> EnumerateKeysOneBitAway()
    {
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
