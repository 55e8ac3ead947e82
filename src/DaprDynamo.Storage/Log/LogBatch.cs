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
/// The write-ahead log entry of one commit. All numbers are little endian; sizes in bytes are in parentheses.
/// <list type="bullet">
/// <item>Header: CRC-32C of the rest of the batch (4), batch size (4), log number (8), checksum of the previous batch (4), and the counts
/// of live keys, conflicts and tombstones (8 each).</item>
/// <item>Each record: key size (2), content size (4; 0 for a removal), actor epoch (8), time of change (8), key, content.</item>
/// <item>Each Paxos register: the same layout, with the highest bit of the key size set, and 0 for epoch and time.</item>
/// <item>Each receipt: the same layout, with the second highest bit of the key size set, no key,
/// and the key's hash in the epoch field.</item>
/// <item>A record whose content is the end of the key's previous register in the same log, as when a proposal is committed, has the third
/// highest bit of the key size set, and omits the content.</item>
/// </list>
/// </summary>
/// <param name="PreviousChecksum">The checksum of the previous batch, which may be in the previous log; 0 for the first batch.</param>
/// <param name="SizeBytes">The encoded size of the batch, in bytes.</param>
/// <param name="Counts">The store's record counts after this batch.</param>
/// <param name="Keys">The changed keys. A key appears twice if both its record and its register changed.</param>
/// <param name="Receipts">The receipts that the batch adds.</param>
internal sealed record LogBatch(
    uint Checksum, uint PreviousChecksum, int SizeBytes, RecordCounts Counts, IReadOnlyList<KeyValuePair<Key, CachedKeyState>> Keys,
    IReadOnlyList<StoredReceipt> Receipts)
{
    /// <summary>The byte offset, in a batch's header, of the sequence number of the write-ahead log to which the batch belongs.</summary>
    public const int LogNumberOffset = 8;

    private const int HeaderSizeBytes = 44;
    private const int EntryHeaderSizeBytes = 22;

    // The flag that marks a log entry as a Paxos register instead of a record. It is the highest bit of the entry's key size field, which
    // is free because a key has at most 1,024 bytes.
    private const ushort RegisterFlag = 0x8000;
    private const ushort ReceiptFlag = 0x4000;
    private const ushort OmittedContentFlag = 0x2000;

    /// <summary>Returns the encoded size of a batch with these changes, in bytes.</summary>
    public static long SizeBytesOf(LogChanges changes)
    {
        long sizeBytes = HeaderSizeBytes;
        foreach (var receipt in changes.Receipts)
        {
            sizeBytes += EntryHeaderSizeBytes + receipt.Bytes.Length;
        }

        foreach (var (key, state) in changes.Keys)
        {
            sizeBytes += state.IsRecordCached ? SizeBytesOf(key, IsRecordLogged(changes, key, state) ? [] : BytesOf(state.Record)) : 0;
            sizeBytes += state.IsRegisterCached ? SizeBytesOf(key, BytesOf(state.Register)) : 0;
        }

        return sizeBytes;
    }

    /// <summary>Encodes a batch.</summary>
    /// <param name="batch">The destination, with exactly the encoded size of the batch.</param>
    /// <param name="log">The number of the log.</param>
    /// <param name="previousChecksum">The checksum of the previous batch.</param>
    /// <param name="changes">The changes to encode.</param>
    /// <returns>The batch's checksum.</returns>
    public static uint Write(Span<byte> batch, ulong log, uint previousChecksum, LogChanges changes)
    {
        var (keys, receipts, counts) = changes;
        BinaryPrimitives.WriteInt32LittleEndian(batch[4..], batch.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(batch[LogNumberOffset..], log);
        BinaryPrimitives.WriteUInt32LittleEndian(batch[16..], previousChecksum);
        BinaryPrimitives.WriteInt64LittleEndian(batch[20..], counts.LiveKeys);
        BinaryPrimitives.WriteInt64LittleEndian(batch[28..], counts.Conflicts);
        BinaryPrimitives.WriteInt64LittleEndian(batch[36..], counts.Tombstones);
        var rest = batch[HeaderSizeBytes..];
        foreach (var (key, state) in keys)
        {
            if (state.IsRecordCached)
            {
                var mark = IsRecordLogged(changes, key, state) ? OmittedContentFlag : default;
                Write(
                    ref rest, key.Utf8.Span, mark, state.Record?.ActorEpoch ?? 0, state.Record?.ChangedAtMs ?? 0, BytesOf(state.Record));
            }

            if (state.IsRegisterCached)
            {
                Write(ref rest, key.Utf8.Span, RegisterFlag, epoch: 0, changedAtMs: 0, BytesOf(state.Register));
            }
        }

        foreach (var receipt in receipts)
        {
            Write(ref rest, key: [], ReceiptFlag, receipt.Position, receipt.StoredAtMs, receipt.Bytes.Span);
        }

        var checksum = Crc32C.Of(batch[4..]);
        BinaryPrimitives.WriteUInt32LittleEndian(batch, checksum);
        return checksum;
    }

    /// <summary>
    /// Returns whether the bytes start with a complete, intact batch (one commit's log entry) that has the given log number.
    /// </summary>
    public static bool StartsWithBatch(ReadOnlySpan<byte> bytes, ulong log) =>
        bytes.Length >= HeaderSizeBytes
        && BinaryPrimitives.ReadUInt64LittleEndian(bytes[LogNumberOffset..]) == log
        && BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]) is var sizeBytes
        && sizeBytes >= HeaderSizeBytes
        && sizeBytes <= bytes.Length
        && Crc32C.Of(bytes[4..sizeBytes]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    /// <summary>Decodes the batch at the start of the bytes. Returns false if there is no intact batch of the given log.</summary>
    /// <param name="bytes">The rest of the log.</param>
    /// <param name="log">The number of the log.</param>
    /// <param name="registers">Each key's latest register in the log's earlier batches. This batch's are added.</param>
    /// <exception cref="InvalidDataException">The checksum is correct, but the content is malformed.</exception>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes, ulong log, Dictionary<Key, ReadOnlyMemory<byte>> registers, [NotNullWhen(true)] out LogBatch? batch)
    {
        batch = null;
        if (!StartsWithBatch(bytes, log))
        {
            return false;
        }

        var sizeBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        var keys = new List<KeyValuePair<Key, CachedKeyState>>();
        var receipts = new List<StoredReceipt>();
        for (var rest = bytes[HeaderSizeBytes..sizeBytes]; rest.Length > 0;)
        {
            var markedSizeBytes = BinaryPrimitives.ReadUInt16LittleEndian(rest);
            var keyEnd = EntryHeaderSizeBytes + (markedSizeBytes & ~(RegisterFlag | ReceiptFlag | OmittedContentFlag));
            var contentSizeBytes = BinaryPrimitives.ReadInt32LittleEndian(rest[2..]);
            var isOmitted = (markedSizeBytes & OmittedContentFlag) != 0;
            var end = keyEnd + (isOmitted ? 0 : contentSizeBytes);
            var epoch = BinaryPrimitives.ReadUInt64LittleEndian(rest[6..]);
            var changedAtMs = BinaryPrimitives.ReadInt64LittleEndian(rest[14..]);
            if (markedSizeBytes == ReceiptFlag)
            {
                receipts.Add(new(Position: epoch, ReceiptCodec.Decode(rest[keyEnd..end]), changedAtMs));
            }
            else
            {
                // Copy the content, so that a long-lived record does not keep the whole log in memory.
                var key = Key.FromUtf8(rest[EntryHeaderSizeBytes..keyEnd]);
                var content = isOmitted ? CopyEnd(registers.GetValueOrDefault(key), contentSizeBytes) : rest[keyEnd..end].ToArray();
                var isRegister = (markedSizeBytes & RegisterFlag) != 0;
                keys.Add(new(key, isRegister ? DecodeRegister(content) : DecodeRecord(content, epoch, changedAtMs)));
                if (isRegister)
                {
                    registers[key] = content;
                }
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

    private static bool IsRecordLogged(LogChanges changes, Key key, CachedKeyState state) =>
        state is { IsRegisterCached: true, Record: not null }
        && BytesOf(changes.Logged?.Find(key).Register).EndsWith(BytesOf(state.Record));

    private static byte[] CopyEnd(ReadOnlyMemory<byte> register, int sizeBytes) => sizeBytes <= register.Length
        ? register[^sizeBytes..].ToArray()
        : throw new InvalidDataException("A record refers to a proposal that is not in the log.");

    private static CachedKeyState DecodeRegister(byte[] content) =>
        CachedKeyState.Of(content.Length == 0 ? null : new StoredRegister(content));

    private static CachedKeyState DecodeRecord(byte[] content, ulong epoch, long changedAtMs) =>
        CachedKeyState.Of(
            content.Length == 0 ? null : new StoredRecord(RecordCodec.Decode(content, skipChecksum: true), epoch, changedAtMs));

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
        var written = mark == OmittedContentFlag ? [] : content;
        written.CopyTo(rest[(EntryHeaderSizeBytes + key.Length)..]);
        rest = rest[(EntryHeaderSizeBytes + key.Length + written.Length)..];
    }
}
