using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Serializes receipts, to store them on disk and to send them to peers. Layout: request ID (8 bytes), request fingerprint (4 bytes), kind
/// of outcome (1 byte), and for a successful write its dot and expiry, or for a rejected transaction the operation's number. If the kind
/// has its highest bit set, the outcome of a patch comes before these. The caller adds a checksum.
/// </summary>
public static class ReceiptCodec
{
    private const byte ConditionFailedOutcome = 0;
    private const byte WrittenOutcome = 1;
    private const byte UnknownOutcome = 2;
    private const byte TransactionRejectedOutcome = 3;
    private const byte PatchFlag = 0x80;
    private const int HeaderSizeBytes = 13;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>Serializes one receipt.</summary>
    public static byte[] Encode(Receipt receipt)
    {
        var to = _buffer ??= new(64);
        to.ResetWrittenCount();
        Write(to, receipt);
        return to.WrittenSpan.ToArray();
    }

    /// <summary>Deserializes one receipt.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static Receipt Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var offset = 0;
            var receipt = Read(bytes, ref offset);
            return offset == bytes.Length ? receipt : throw new InvalidDataException("A receipt has trailing bytes.");
        }
        catch (ArgumentException error)
        {
            throw new InvalidDataException("Cannot read a receipt: " + error.Message, error);
        }
    }

    internal static void WriteList(IBufferWriter<byte> to, ImmutableArray<Receipt> receipts)
    {
        Varint.Write(to, (ulong)receipts.Length);
        foreach (var receipt in receipts)
        {
            Write(to, receipt);
        }
    }

    internal static ImmutableArray<Receipt> ReadList(ReadOnlySpan<byte> from, ref int offset)
    {
        var receipts = new Receipt[ReadCount(from, ref offset)];
        for (var i = 0; i < receipts.Length; i++)
        {
            receipts[i] = Read(from, ref offset);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(receipts);
    }

    private static void Write(IBufferWriter<byte> to, Receipt receipt)
    {
        var header = to.GetSpan(HeaderSizeBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(header, receipt.RequestId);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], receipt.RequestFingerprint);
        header[12] = receipt switch
        {
            { Write: not null } => WrittenOutcome,
            { IsOutcomeUnknown: true } => UnknownOutcome,
            { RejectedOperationNumber: > 0 } => TransactionRejectedOutcome,
            _ => ConditionFailedOutcome,
        };
        var hasNumber = header[12] == TransactionRejectedOutcome;
        header[12] |= receipt.Patch is null ? default : PatchFlag;
        to.Advance(HeaderSizeBytes);
        if (receipt.Patch is { } patch)
        {
            Varint.Write(to, (ulong)patch.Failure);
            Varint.Write(to, (ulong)patch.OperationNumber);
            Varint.Write(to, (ulong)patch.Incremented.Length);
            Encoding.ASCII.GetBytes(patch.Incremented, to);
        }

        if (hasNumber)
        {
            Varint.Write(to, (ulong)receipt.RejectedOperationNumber);
        }

        if (receipt.Write is { } dot)
        {
            VersionVectorCodec.Write(to, dot);
            Varint.Write(to, (ulong)receipt.ExpiresAtMs);
        }
    }

    private static Receipt Read(ReadOnlySpan<byte> from, ref int offset)
    {
        var header = from.Slice(offset, HeaderSizeBytes);
        offset += HeaderSizeBytes;
        var receipt = new Receipt(BinaryPrimitives.ReadUInt64LittleEndian(header), Write: null)
        {
            RequestFingerprint = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]),
            Patch = (header[12] & PatchFlag) == 0 ? null : ReadPatchOutcome(from, ref offset),
        };
        switch (header[12] & ~PatchFlag)
        {
            case ConditionFailedOutcome:
                return receipt;
            case UnknownOutcome:
                return receipt with { IsOutcomeUnknown = true };
            case TransactionRejectedOutcome:
                return receipt with { RejectedOperationNumber = ReadInt32(from, ref offset) };
            case WrittenOutcome:
                var dot = VersionVectorCodec.ReadDot(from, ref offset);
                return receipt with { Write = dot, ExpiresAtMs = (long)Varint.Read(from, ref offset) };
            default:
                throw new ArgumentException("Unknown kind of receipt.");
        }
    }

    private static PatchOutcome ReadPatchOutcome(ReadOnlySpan<byte> from, ref int offset)
    {
        var failure = (PatchFailure)ReadInt32(from, ref offset);
        var operationNumber = ReadInt32(from, ref offset);
        var sizeBytes = ReadInt32(from, ref offset);
        var incremented = Encoding.ASCII.GetString(from.Slice(offset, sizeBytes));
        offset += sizeBytes;
        return new(failure, operationNumber, incremented);
    }

    private static int ReadInt32(ReadOnlySpan<byte> from, ref int offset) => (int)Math.Min(Varint.Read(from, ref offset), int.MaxValue);

    /// <summary>
    /// Reads the number of entries in a list, and checks it against the remaining bytes, so that corrupt input cannot cause a huge
    /// allocation.
    /// </summary>
    internal static int ReadCount(ReadOnlySpan<byte> from, ref int offset)
    {
        var count = Varint.Read(from, ref offset);
        return count <= (ulong)(from.Length - offset) / sizeof(ulong)
            ? (int)count
            : throw new ArgumentException("A list is truncated.");
    }
}
