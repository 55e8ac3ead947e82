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
    // The formats differ only in their receipts. Every release reads the first, so it is written whenever it can represent the register.
    private const byte LegacyFormat = 1;
    private const byte CurrentFormat = 2;

    // Holds everything but the record. It stays small, because the number of receipts in a register is limited.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _headerBuffer;

    /// <summary>Serializes one acceptor's Paxos state for one key.</summary>
    public static byte[] Encode(Register register) => [.. WriteHeader(register), .. EncodeRecord(register).Span];

    /// <summary>Returns the bytes that precede those of <see cref="EncodeRecord"/>, for a caller that must not copy the record.</summary>
    public static byte[] EncodeHeader(Register register) => WriteHeader(register).ToArray();

    /// <summary>Returns the end of the encoding: the accepted proposal's record, if any. The bytes are shared with that record.</summary>
    public static ReadOnlyMemory<byte> EncodeRecord(Register register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return register.Accepted is { NewRecord: { IsEmpty: false } proposed } ? RecordCodec.Encode(proposed) : default;
    }

    /// <summary>Deserializes a key's Paxos acceptor state (register).</summary>
    /// <param name="bytes">The bytes. They must not change afterwards: the accepted proposal's value points into them.</param>
    /// <exception cref="InvalidDataException">The bytes are malformed, or have an unknown format.</exception>
    public static Register Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [LegacyFormat or CurrentFormat, ..])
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

    /// <returns>The bytes, which are valid until this thread's next call.</returns>
    private static ReadOnlySpan<byte> WriteHeader(Register register)
    {
        ArgumentNullException.ThrowIfNull(register);
        var format = LegacyReceipts.AreAllLegacy(register.Receipts) && LegacyReceipts.AreAllLegacy(register.Accepted?.Receipts ?? [])
            ? LegacyFormat
            : CurrentFormat;
        var to = _headerBuffer ??= new(256);
        to.ResetWrittenCount();
        to.Write([format]);
        Write(to, register.PromisedBallot);
        Write(to, register.LastCommittedProposalId);
        Varint.Write(to, 0);
        Write(to, register.Receipts, format);
        if (register.Accepted is { } accepted)
        {
            Write(to, accepted.Id);
            Write(to, accepted.Receipts, format);
        }

        return to.WrittenSpan;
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
        var record = offset == register.Length ? DottedVersionVectorSet.Empty : RecordCodec.Decode(register[offset..], skipChecksum: true);
        return new(id, record, receipts);
    }

    private static Ballot ReadBallot(ReadOnlySpan<byte> from, ref int offset) =>
        new(Varint.Read(from, ref offset), Fixed64.Read(from, ref offset));

    private static ProposalId ReadProposalId(ReadOnlySpan<byte> from, ref int offset) =>
        new(ReadBallot(from, ref offset), Varint.Read(from, ref offset));

    private static ImmutableArray<Receipt> ReadReceipts(ReadOnlySpan<byte> register, ref int offset) => register[0] == LegacyFormat
        ? LegacyReceipts.ReadList(register, ref offset)
        : ReceiptCodec.ReadList(register, ref offset);
}
