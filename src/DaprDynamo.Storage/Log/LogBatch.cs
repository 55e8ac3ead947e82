using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// What one commit has made of keys, as a log holds it. Layout, little endian: CRC-32C of all that follows (4 bytes), size of the whole
/// (4), number of the log (8), checksum of the batch before (4), counts of live keys, conflicts and tombstones (8 each); then for each record
/// the size of its key (2) and of its versions (4; 0 when it was removed), its epoch (8), its time of change (8), its key and its versions. A
/// register stands there as a record does, with the highest bit of its key's size set and nothing for epoch and time. A receipt has
/// the second highest bit set and no key; its ring position takes the place of the epoch.
/// </summary>
/// <param name="Checksum">Its checksum.</param>
/// <param name="PreviousChecksum">The checksum of the batch before it, which may be in the log before; 0 for the first of all.</param>
/// <param name="SizeBytes">The size of the whole, in bytes.</param>
/// <param name="Counts">What the store holds after it.</param>
/// <param name="Keys">What it says of keys. One whose record and register have both changed comes twice.</param>
/// <param name="Receipts">The receipts that it adds.</param>
internal sealed record LogBatch(
    uint Checksum, uint PreviousChecksum, int SizeBytes, RecordCounts Counts, IReadOnlyList<KeyValuePair<Key, KnownKey>> Keys,
    IReadOnlyList<StoredReceipt> Receipts)
{
    /// <summary>Where in a batch the number of its log stands.</summary>
    public const int NumberOffset = 8;

    private const int HeaderSizeBytes = 44;
    private const int EntryHeaderSizeBytes = 22;

    // In the size of a key, which has 1,024 bytes at most.
    private const ushort RegisterMark = 0x8000;
    private const ushort ReceiptMark = 0x4000;

    /// <summary>How many bytes a batch takes that says this of keys.</summary>
    public static long SizeBytesOf(LogChanges changes)
    {
        long sizeBytes = HeaderSizeBytes;
        foreach (var receipt in changes.Receipts)
        {
            sizeBytes += EntryHeaderSizeBytes + receipt.Bytes.Length;
        }

        foreach (var (key, known) in changes.Keys)
        {
            sizeBytes += known.HasRecord ? SizeBytesOf(key, BytesOf(known.Record)) : 0;
            sizeBytes += known.HasRegister ? SizeBytesOf(key, BytesOf(known.Register)) : 0;
        }

        return sizeBytes;
    }

    /// <summary>Writes a batch.</summary>
    /// <param name="batch">Where to: as many bytes as it takes.</param>
    /// <param name="log">The number of the log.</param>
    /// <param name="previousChecksum">The checksum of the batch before.</param>
    /// <param name="changes">The content.</param>
    /// <returns>Its checksum.</returns>
    public static uint Write(Span<byte> batch, ulong log, uint previousChecksum, LogChanges changes)
    {
        var (keys, receipts, counts) = changes;
        BinaryPrimitives.WriteInt32LittleEndian(batch[4..], batch.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(batch[NumberOffset..], log);
        BinaryPrimitives.WriteUInt32LittleEndian(batch[16..], previousChecksum);
        BinaryPrimitives.WriteInt64LittleEndian(batch[20..], counts.LiveKeys);
        BinaryPrimitives.WriteInt64LittleEndian(batch[28..], counts.Conflicts);
        BinaryPrimitives.WriteInt64LittleEndian(batch[36..], counts.Tombstones);
        var rest = batch[HeaderSizeBytes..];
        foreach (var (key, known) in keys)
        {
            if (known.HasRecord)
            {
                Write(ref rest, key.Utf8.Span, mark: 0, known.Record?.Epoch ?? 0, known.Record?.ChangedAtMs ?? 0, BytesOf(known.Record));
            }

            if (known.HasRegister)
            {
                Write(ref rest, key.Utf8.Span, RegisterMark, epoch: 0, changedAtMs: 0, BytesOf(known.Register));
            }
        }

        foreach (var receipt in receipts)
        {
            Write(ref rest, key: [], ReceiptMark, receipt.Position, receipt.StoredAtMs, receipt.Bytes.Span);
        }

        var checksum = Crc32C.Of(batch[4..]);
        BinaryPrimitives.WriteUInt32LittleEndian(batch, checksum);
        return checksum;
    }

    /// <summary>Whether a whole batch of a log begins here.</summary>
    public static bool IsAt(ReadOnlySpan<byte> bytes, ulong log) =>
        bytes.Length >= HeaderSizeBytes
        && BinaryPrimitives.ReadUInt64LittleEndian(bytes[NumberOffset..]) == log
        && BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]) is var sizeBytes
        && sizeBytes >= HeaderSizeBytes
        && sizeBytes <= bytes.Length
        && Crc32C.Of(bytes[4..sizeBytes]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    /// <summary>Reads the batch that begins here; false when there is no whole one of this log.</summary>
    /// <exception cref="InvalidDataException">Its checksum is right, and yet it cannot be read.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, ulong log, [NotNullWhen(true)] out LogBatch? batch)
    {
        batch = null;
        if (!IsAt(bytes, log))
        {
            return false;
        }

        var sizeBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        var keys = new List<KeyValuePair<Key, KnownKey>>();
        var receipts = new List<StoredReceipt>();
        for (var rest = bytes[HeaderSizeBytes..sizeBytes]; rest.Length > 0;)
        {
            var markedSizeBytes = BinaryPrimitives.ReadUInt16LittleEndian(rest);
            var keyEnd = EntryHeaderSizeBytes + (markedSizeBytes & ~(RegisterMark | ReceiptMark));
            var end = keyEnd + BinaryPrimitives.ReadInt32LittleEndian(rest[2..]);
            var epoch = BinaryPrimitives.ReadUInt64LittleEndian(rest[6..]);
            var changedAtMs = BinaryPrimitives.ReadInt64LittleEndian(rest[14..]);
            if (markedSizeBytes == ReceiptMark)
            {
                receipts.Add(new(Position: epoch, ReceiptCodec.Decode(rest[keyEnd..end]), changedAtMs));
            }
            else
            {
                // Copied, so that what is used for long does not keep the whole log in memory.
                var content = rest[keyEnd..end].ToArray();
                var known = (markedSizeBytes & RegisterMark) != 0 ? RegisterIn(content) : RecordIn(content, epoch, changedAtMs);
                keys.Add(new(Key.FromUtf8(rest[EntryHeaderSizeBytes..keyEnd]), known));
            }

            rest = rest[end..];
        }

        batch = new LogBatch(
            BinaryPrimitives.ReadUInt32LittleEndian(bytes),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]),
            sizeBytes,
            new RecordCounts(
                BinaryPrimitives.ReadInt64LittleEndian(bytes[20..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[28..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[36..])),
            keys,
            receipts);
        return true;
    }

    private static KnownKey RegisterIn(byte[] content) => KnownKey.Of(content.Length == 0 ? null : new StoredRegister(content));

    private static KnownKey RecordIn(byte[] content, ulong epoch, long changedAtMs) =>
        KnownKey.Of(content.Length == 0 ? null : new StoredRecord(RecordCodec.Decode(content, isChecked: true), epoch, changedAtMs));

    private static int SizeBytesOf(Key key, ReadOnlySpan<byte> content) => EntryHeaderSizeBytes + key.Utf8.Length + content.Length;

    private static ReadOnlySpan<byte> BytesOf(StoredRecord? record) => record is null ? default : RecordCodec.Encode(record.Versions).Span;

    private static ReadOnlySpan<byte> BytesOf(StoredRegister? register) => register is null ? default : register.Bytes.Span;

    private static void Write(
        ref Span<byte> rest, ReadOnlySpan<byte> key, ushort mark, ulong epoch, long changedAtMs, ReadOnlySpan<byte> content)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(rest, (ushort)(key.Length | mark));
        BinaryPrimitives.WriteInt32LittleEndian(rest[2..], content.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(rest[6..], epoch);
        BinaryPrimitives.WriteInt64LittleEndian(rest[14..], changedAtMs);
        key.CopyTo(rest[EntryHeaderSizeBytes..]);
        content.CopyTo(rest[(EntryHeaderSizeBytes + key.Length)..]);
        rest = rest[(EntryHeaderSizeBytes + key.Length + content.Length)..];
    }
}
