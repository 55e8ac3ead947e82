using System.Buffers;
using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Serializes Paxos registers, to store them on disk and to send them to peers. Layout: format (1 byte), promised ballot, committed
/// proposal ID, a retired number, receipts, and the accepted proposal, if any, with its record last. The caller adds a checksum.
/// </summary>
public static class RegisterCodec
{
    // The oldest format that can represent a register is written. The second has richer receipts, and the third a transaction's role.
    private const byte LegacyFormat = 1;
    private const byte ReceiptsFormat = 2;
    private const byte TransactionFormat = 3;

    // Holds everything but the record. It stays small: the number of receipts is limited, and a decision gets a buffer of its own.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _headerBuffer;

    /// <summary>Serializes one acceptor's Paxos state for one key.</summary>
    public static byte[] Encode(Register register) => [.. EncodeHeader(register), .. EncodeRecord(register.Accepted).Span];

    /// <summary>Returns the end of the encoding: the accepted proposal's record, if any. The bytes are shared with that record.</summary>
    public static ReadOnlyMemory<byte> EncodeRecord(Proposal? accepted) =>
        accepted is { NewRecord: { IsEmpty: false } proposed } ? RecordCodec.Encode(proposed) : default;

    /// <summary>Deserializes a key's Paxos acceptor state (register).</summary>
    /// <param name="bytes">The bytes. They must not change afterwards: the accepted proposal's value points into them.</param>
    /// <exception cref="InvalidDataException">The bytes are malformed, or have an unknown format.</exception>
    public static Register Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [LegacyFormat or ReceiptsFormat or TransactionFormat, ..])
        {
            throw new InvalidDataException("Unknown format of a register.");
        }

        try
        {
            var offset = 1;
            var promised = ReadBallot(bytes.Span, ref offset);
            var committed = ReadProposalId(bytes.Span, ref offset);
            _ = Varint.Read(bytes.Span, ref offset);
            return new Register
            {
                PromisedBallot = promised,
                LastCommittedProposalId = committed,
                Receipts = ReadReceipts(bytes.Span, ref offset),
                Accepted = offset == bytes.Length ? null : ReadProposal(bytes, offset),
            };
        }
        catch (Exception error) when (error is ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            throw new InvalidDataException("Cannot read the register: " + error.Message, error);
        }
    }

    /// <summary>Returns the bytes that precede those of <see cref="EncodeRecord"/>, for a caller that must not copy the record.</summary>
    /// <returns>The bytes, which are valid until this thread's next call.</returns>
    public static ReadOnlySpan<byte> EncodeHeader(Register register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return EncodeHeader(register, register.Accepted);
    }

    /// <summary>Like the other overload, for a register that holds nothing but a proposal.</summary>
    public static ReadOnlySpan<byte> EncodeHeader(Proposal accepted) => EncodeHeader(Register.Empty, accepted);

    private static ReadOnlySpan<byte> EncodeHeader(Register register, Proposal? accepted)
    {
        var format = FormatOf(register.Receipts, accepted);
        var to = accepted?.Role is Decision ? new(256) : _headerBuffer ??= new(256);
        to.ResetWrittenCount();
        to.Write([format]);
        Write(to, register.PromisedBallot);
        Write(to, register.LastCommittedProposalId);
        Varint.Write(to, 0);
        Write(to, register.Receipts, format);
        if (accepted is not null)
        {
            Write(to, accepted.Id);
            Write(to, accepted.Receipts, format);
        }

        if (accepted?.Role is { } role)
        {
            TransactionRoleCodec.Write(to, role);
        }

        return to.WrittenSpan;
    }

    private static byte FormatOf(ImmutableArray<Receipt> receipts, Proposal? accepted)
    {
        if (accepted?.Role is not null)
        {
            return TransactionFormat;
        }

        return LegacyReceipts.AreAllLegacy(receipts) && LegacyReceipts.AreAllLegacy(accepted?.Receipts ?? [])
            ? LegacyFormat
            : ReceiptsFormat;
    }

    private static void Write(IBufferWriter<byte> to, Ballot ballot)
    {
        Varint.Write(to, ballot.Number);
        Fixed64.Write(to, ballot.ProposerId);
    }

    private static void Write(IBufferWriter<byte> to, ProposalId id)
    {
        Write(to, id.Ballot);
        Varint.Write(to, id.Step);
    }

    private static void Write(IBufferWriter<byte> to, ImmutableArray<Receipt> receipts, byte format)
    {
        if (format == LegacyFormat)
        {
            LegacyReceipts.WriteList(to, receipts);
        }
        else
        {
            ReceiptCodec.WriteList(to, receipts);
        }
    }

    private static Proposal ReadProposal(ReadOnlyMemory<byte> register, int offset)
    {
        var id = ReadProposalId(register.Span, ref offset);
        var receipts = ReadReceipts(register.Span, ref offset);
        var role = register.Span[0] == TransactionFormat ? TransactionRoleCodec.Read(register.Span, ref offset) : null;
        var record = offset == register.Length ? DottedVersionVectorSet.Empty : RecordCodec.Decode(register[offset..], skipChecksum: true);
        return new(id, record, receipts) { Role = role };
    }

    private static Ballot ReadBallot(ReadOnlySpan<byte> from, ref int offset) =>
        new(Varint.Read(from, ref offset), Fixed64.Read(from, ref offset));

    private static ProposalId ReadProposalId(ReadOnlySpan<byte> from, ref int offset) =>
        new(ReadBallot(from, ref offset), Varint.Read(from, ref offset));

    private static ImmutableArray<Receipt> ReadReceipts(ReadOnlySpan<byte> register, ref int offset) => register[0] == LegacyFormat
        ? LegacyReceipts.ReadList(register, ref offset)
        : ReceiptCodec.ReadList(register, ref offset);
}
