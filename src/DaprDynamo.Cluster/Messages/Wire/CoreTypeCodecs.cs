using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>The wire formats of Core's types.</summary>
internal static class CoreTypeCodecs
{
    internal static string Text(ref FieldCodec f, string? m) => f.RawText(m, static bytes => Encoding.UTF8.GetString(bytes));

    internal static ReadOnlyMemory<byte> Bytes(ref FieldCodec f, ReadOnlyMemory<byte> m) =>
        f.RawContent(m, bytes => bytes, bytes => bytes, mayBeLarge: true);

    internal static Key Key(ref FieldCodec f, Key? m) => f.RawContent(
        m,
        key => key.Utf8,
        bytes => Core.Ring.Key.TryFromUtf8(bytes.Span, out var key) ? key : throw new InvalidDataException("Malformed key from a peer."));

    /// <summary>Encodes or decodes a member record, in the format of <see cref="MemberRecordCodec"/>.</summary>
    internal static MemberRecord Member(ref FieldCodec f, MemberRecord? m) =>
        f.RawContent(m, member => MemberRecordCodec.Encode(member), MemberRecordCodec.Decode);

    /// <summary>
    /// Encodes or decodes a key's record in the format of <see cref="RecordCodec"/>, as on disk; no bytes for an empty record. Decoding
    /// skips the record's checksum, because the frame's checksum has already been verified.
    /// </summary>
    internal static DottedVersionVectorSet Record(ref FieldCodec f, DottedVersionVectorSet? m) => f.RawContent(
        m,
        record => record.IsEmpty ? default : RecordCodec.Encode(record),
        bytes => bytes.IsEmpty ? DottedVersionVectorSet.Empty : RecordCodec.Decode(DetachFromMessage(bytes), skipChecksum: true),
        mayBeLarge: true);

    internal static RememberedWatermarks Remembered(ref FieldCodec f, RememberedWatermarks? m) =>
        new(f.Number(1, m?.Latest), f.List(2, m?.Received, DiskVersionFields)) { LatestRingEpoch = f.Number(3, m?.LatestRingEpoch) };

    private static DiskVersion DiskVersionFields(ref FieldCodec f, DiskVersion m) =>
        new(f.Fixed64(1, m.HistoryId), f.Number(2, m.Watermark));

    internal static ImmutableArray<ulong> Hashes(ref FieldCodec f, ImmutableArray<ulong> m) => f.RawContent(
        m, hashes => MemoryMarshal.AsBytes(hashes.AsSpan()).ToArray(), bytes => [.. MemoryMarshal.Cast<byte, ulong>(bytes.Span)]);

    internal static VersionVector Context(ref FieldCodec f, VersionVector? m)
    {
        var ranges = f.List(3, m?.Ranges, DotRangeFields);
        return m ?? VersionVector.FromRanges(ranges);
    }

    internal static RecordTag Tag(ref FieldCodec f, RecordTag m) => new(f.Fixed64(1, m.High), f.Fixed64(2, m.Low));

    /// <summary>Encodes or decodes a key's Paxos register, in the format of <see cref="RegisterCodec"/>.</summary>
    internal static Register Register(ref FieldCodec f, Register? m) =>
        f.RawContent(m, RegisterCodec.EncodeHeader, register => RegisterCodec.EncodeRecord(register.Accepted), DecodeRegister);

    /// <summary>Encodes or decodes a receipt (the outcome of an idempotent write), in the format of <see cref="ReceiptCodec"/>.</summary>
    internal static Receipt Receipt(ref FieldCodec f, Receipt m) =>
        f.RawContent(m, receipt => ReceiptCodec.Encode(receipt), bytes => ReceiptCodec.Decode(bytes.Span));

    internal static Ballot Ballot(ref FieldCodec f, int number, Ballot? ballot) => f.LengthDelimitedField(
        number,
        ballot.GetValueOrDefault(),
        (ref f, m) => new(f.Number(1, m.Number), f.Fixed64(2, m.ProposerId)),
        isPresent: ballot != Core.Paxos.Ballot.None);

    /// <summary>
    /// Encodes or decodes a Paxos proposal. To reuse the format of <see cref="RegisterCodec"/>, it wraps the proposal in an acceptor state
    /// (register) that contains nothing else.
    /// </summary>
    internal static Proposal Proposal(ref FieldCodec f, int number, Proposal? proposal) =>
        f.LengthDelimitedField(number, proposal, ProposalInRegister) ?? throw FieldCodec.CreateMissingFieldException("proposal");

    /// <summary>Encodes or decodes a condition in the fields 3 to 5.</summary>
    internal static Condition Condition(ref FieldCodec f, Condition? m) =>
        new(ValueRequirementField(ref f, 3, m?.Requirement))
        {
            IfMatchTags = f.List(4, m?.IfMatchTags, Tag),
            IfNoneMatchTags = f.List(5, m?.IfNoneMatchTags, Tag),
        };

    private static ValueRequirement ValueRequirementField(ref FieldCodec f, int number, ValueRequirement? m) =>
        f.Number(number, m switch { ValueRequirement.Absent => 1, ValueRequirement.Present => 2, _ => 0 }) switch
        {
            0 => ValueRequirement.None,
            1 => ValueRequirement.Absent,
            _ => ValueRequirement.Present,
        };

    private static Proposal ProposalInRegister(ref FieldCodec f, Proposal? m) => f.RawContent(
        m, RegisterCodec.EncodeHeader, RegisterCodec.EncodeRecord,
        bytes => DecodeRegister(bytes).Accepted ?? throw FieldCodec.CreateMissingFieldException("proposal"));

    private static Register DecodeRegister(ReadOnlyMemory<byte> bytes) => RegisterCodec.Decode(DetachFromMessage(bytes));

    private static string DecodeNodeId(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) ? NodeIdPool.FromUtf8(bytes) : "";

    private static DotRange DotRangeFields(ref FieldCodec f, DotRange m)
    {
        var nodeId = f.LengthDelimitedField(1, m.Actor.NodeId, (ref f, m) => f.RawText(m, DecodeNodeId), absent: "");
        var actor = new Actor(nodeId, f.Number(2, m.Actor.Generation), f.Number(3, m.Actor.Epoch));
        var range = new DotRange(actor, f.Number(4, m.First), f.Number(5, m.Last));
        return actor.NodeId.Length > 0 && range.First > 0 && range.First <= range.Last
            ? range
            : throw new InvalidDataException("Malformed context from a peer.");
    }

    /// <summary>
    /// Returns a copy of a record's bytes if they fill less than half of the received message's buffer, and otherwise the original slice.
    /// Storing a small slice would keep the whole buffer in memory.
    /// </summary>
    private static ReadOnlyMemory<byte> DetachFromMessage(ReadOnlyMemory<byte> record) =>
        MemoryMarshal.TryGetArray(record, out var message) && message.Array!.Length <= record.Length * 2L ? record : record.ToArray();

    internal static IndexChange IndexChange(ref FieldCodec f, IndexChange? m) =>
        new(Index(ref f, m?.Index), f.Number(3, m?.Version), f.Flag(4, m?.IsRemoval));

    internal static IndexDefinition Index(ref FieldCodec f, IndexDefinition? m) =>
        new(f.OptionalKey(1, m?.Prefix), Parse(f.Text(2, m?.Path.Text), IndexedPath.Parse));

    /// <exception cref="InvalidDataException">The parser has rejected the text.</exception>
    internal static T Parse<T>(string text, Func<string, T> parse)
    {
        try
        {
            return parse(text);
        }
        catch (FormatException failure)
        {
            throw new InvalidDataException(failure.Message, failure);
        }
    }
}
