using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>
/// Defines the wire format of a type once, for both directions. To encode, it is called with the item. To decode, it is called with null or
/// the default value, and returns the decoded item.
/// </summary>
internal delegate T FieldLayout<T>(ref FieldCodec f, T? m);

/// <summary>
/// A two-way protobuf field codec: each method writes the value that it is given when encoding, and returns the field's value when
/// decoding. Fields must be visited in ascending order, and their numbers must never change.
/// <para>
/// A new field gets the next number, and older releases skip it. An absent field decodes as 0, empty or null, so those values are not
/// written.
/// </para>
/// <para>
/// It replaces Google.Protobuf, which needs a generated object and a mapping for each message. The gain is in allocation, not in time: in
/// the benchmark <c>codecs</c> it allocates up to a third less, and takes up to 0.1 µs more per message.
/// </para>
/// </summary>
internal ref struct FieldCodec(FieldWriter writer, FieldReader reader, bool isReading)
{
    [ThreadStatic]
    private static byte[]? _scratchBuffer;

    private readonly bool _isReading = isReading;
    private FieldWriter _writer = writer;
    private FieldReader _reader = reader;

    /// <summary>Encodes an item as a message in the protobuf wire format.</summary>
    /// <param name="m">The item.</param>
    /// <param name="content">The item's wire format.</param>
    /// <param name="contiguousSizeBytes">
    /// The estimated size, to encode everything into one buffer; null to keep a large value apart (see <see cref="EncodedMessage"/>).
    /// </param>
    internal static EncodedMessage Write<T>(T m, FieldLayout<T> content, int? contiguousSizeBytes = null)
    {
        var buffer = contiguousSizeBytes is { } size ? new byte[size] : _scratchBuffer ??= new byte[FieldWriter.ScratchSizeBytes];
        var codec = new FieldCodec(new(buffer, copiesLargeValues: contiguousSizeBytes is not null), default, isReading: false);
        content(ref codec, m);
        return codec._writer.ToMessage();
    }

    /// <summary>Decodes an item from a message in the protobuf wire format.</summary>
    /// <param name="bytes">The encoded item. The result may refer to this memory, so the caller must not reuse it.</param>
    /// <param name="content">The item's wire format.</param>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    internal static T Read<T>(ReadOnlyMemory<byte> bytes, FieldLayout<T> content)
    {
        var codec = new FieldCodec(default, new(bytes), isReading: true);
        var m = content(ref codec, default);
        codec._reader.TryReadField(int.MaxValue);
        return m;
    }

    internal static InvalidDataException CreateMissingFieldException(string what) => new($"A {what} is missing from a peer's message.");

    internal ulong Number(int number, ulong? value) => Number(number, WireType.Varint, value.GetValueOrDefault());

    internal long Number(int number, long? value) => (long)Number(number, (ulong?)value);

    internal int Number(int number, int? value) => ToInt32(Number(number, (ulong?)value));

    /// <summary>Encodes or decodes a signed number, with ZigZag encoding.</summary>
    internal long SignedNumber(int number, long? value)
    {
        var bits = Number(number, (ulong?)((value << 1) ^ (value >> 63)));
        return (long)(bits >> 1) ^ -(long)(bits & 1);
    }

    internal bool Flag(int number, bool? value) => Number(number, value == true ? 1UL : 0) != 0;

    internal T EnumValue<T>(int number, T? value)
        where T : struct, Enum => Unsafe.BitCast<int, T>(Number(number, Unsafe.BitCast<T, int>(value.GetValueOrDefault())));

    /// <summary>Encodes or decodes a number as 8 fixed bytes, which suits usually large numbers such as hashes.</summary>
    internal ulong Fixed64(int number, ulong? value) => Number(number, WireType.Fixed64, value.GetValueOrDefault());

    internal double Fixed64(int number, double? value) =>
        BitConverter.UInt64BitsToDouble(Fixed64(number, BitConverter.DoubleToUInt64Bits(value.GetValueOrDefault())));

    internal string Text(int number, string? text) =>
        LengthDelimitedField(number, text, CoreTypeCodecs.Text, absent: "", isPresent: text is not "");

    internal string? OptionalText(int number, string? text) => LengthDelimitedField(number, text, CoreTypeCodecs.Text);

    internal string NodeId(int number, string? nodeId) =>
        Text(number, nodeId) is var id && Core.Ring.NodeId.IsValid(id) ? id : throw CreateMissingFieldException("node ID");

    internal ReadOnlyMemory<byte> Bytes(int number, ReadOnlyMemory<byte>? bytes) =>
        LengthDelimitedField(number, bytes.GetValueOrDefault(), CoreTypeCodecs.Bytes, isPresent: bytes is { IsEmpty: false });

    /// <summary>Encodes or decodes filler bytes, of which only the count matters.</summary>
    internal int Padding(int number, int? sizeBytes) => Bytes(number, sizeBytes > 0 ? new byte[sizeBytes.Value] : null).Length;

    internal Key Key(int number, Key? key) => OptionalKey(number, key) ?? throw CreateMissingFieldException("key");

    internal Key? OptionalKey(int number, Key? key) => LengthDelimitedField(number, key, CoreTypeCodecs.Key);

    /// <summary>Encodes or decodes a key's record in an optional field. An absent field decodes as the empty record.</summary>
    internal DottedVersionVectorSet Record(int number, DottedVersionVectorSet? record) =>
        LengthDelimitedField(
            number, record, CoreTypeCodecs.Record, absent: DottedVersionVectorSet.Empty, isPresent: record is { IsEmpty: false });

    /// <summary>Encodes or decodes a key's record in a field that must be present.</summary>
    internal DottedVersionVectorSet RequiredRecord(int number, DottedVersionVectorSet? record) =>
        LengthDelimitedField(number, record, CoreTypeCodecs.Record) ?? throw CreateMissingFieldException("record");

    /// <summary>Encodes or decodes a key's Paxos register. An absent field decodes as the empty register.</summary>
    internal Register Register(int number, Register? register) => LengthDelimitedField(
        number,
        register,
        CoreTypeCodecs.Register,
        absent: Core.Paxos.Register.Empty,
        isPresent: register is not null && register != Core.Paxos.Register.Empty);

    /// <summary>Encodes or decodes a causal context. An absent field decodes as null.</summary>
    internal VersionVector? OptionalContext(int number, VersionVector? context) =>
        LengthDelimitedField(number, context, CoreTypeCodecs.Context);

    /// <summary>
    /// Encodes or decodes a <see cref="ClockEcho"/>, from which the receiver determines a message's age. If the field is absent, the result
    /// is a value that makes the receiver reject the message as too old.
    /// </summary>
    internal ClockEcho PeerClockReading(int number, ClockEcho? echo) =>
        LengthDelimitedField(
            number, echo.GetValueOrDefault(), (ref f, m) => new(f.Fixed64(1, m.Session), f.SignedNumber(2, m.ClockMs)), absent: new(0, -1));

    internal MemberRecord Member(int number, MemberRecord? member) =>
        LengthDelimitedField(number, member, CoreTypeCodecs.Member) ?? throw CreateMissingFieldException("member");

    /// <summary>Encodes or decodes a packed repeated protobuf field of 32-bit integers or enum values.</summary>
    internal ImmutableArray<T> PackedIntegers<T>(int number, ImmutableArray<T>? values)
        where T : unmanaged =>
        LengthDelimitedField(
            number, values.GetValueOrDefault(), PackedIntegers, absent: [], isPresent: values is { IsDefaultOrEmpty: false });

    internal ImmutableArray<ulong> Hashes(int number, ImmutableArray<ulong> hashes) =>
        LengthDelimitedField(number, hashes, CoreTypeCodecs.Hashes, absent: []);

    /// <summary>Encodes or decodes a length-delimited field, such as a nested message.</summary>
    /// <param name="number">The field number.</param>
    /// <param name="m">The item to encode; null to omit the field.</param>
    /// <param name="content">The item's wire format.</param>
    /// <param name="absent">The result of decoding if the field is absent.</param>
    /// <param name="isPresent">False to omit the field when encoding.</param>
    [return: NotNullIfNotNull(nameof(absent))]
    internal T? LengthDelimitedField<T>(int number, T? m, FieldLayout<T> content, T? absent = default, bool isPresent = true)
    {
        if (_isReading)
        {
            return _reader.TryReadField(number) ? Read(_reader.Bytes, content) : absent;
        }

        if (m is not null && isPresent)
        {
            WriteItem(number, m, content);
        }

        return m ?? absent;
    }

    internal ImmutableArray<T> List<T>(int number, ImmutableArray<T>? items, FieldLayout<T> content)
    {
        if (!_isReading)
        {
            foreach (var m in items!.Value)
            {
                WriteItem(number, m, content);
            }

            return items.Value;
        }

        var count = _reader.CountFields(number);
        T[] read = count == 0 ? [] : new T[count];
        for (var i = 0; i < count; i++)
        {
            _reader.TryReadField(number);
            read[i] = Read(_reader.Bytes, content);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(read);
    }

    /// <summary>
    /// Encodes or decodes a repeated field with at most one item per cluster member. Decoding rejects duplicate node IDs.
    /// </summary>
    internal ImmutableArray<T> PerMemberList<T>(int number, ImmutableArray<T>? items, FieldLayout<T> content, Func<T, string> nodeIdOf)
    {
        var all = List(number, items, content);
        return _isReading && all.DistinctBy(nodeIdOf, StringComparer.Ordinal).Count() < all.Length
            ? throw new InvalidDataException("Duplicate member in a peer's message.")
            : all;
    }

    /// <summary>Encodes or decodes the whole content of a length-delimited field, for a type that has its own binary format.</summary>
    internal T RawContent<T>(T? m, Func<T, ReadOnlyMemory<byte>> write, Func<ReadOnlyMemory<byte>, T> read, bool mayBeLarge = false)
    {
        if (_isReading)
        {
            return read(_reader.ReadRemaining());
        }

        _writer.WriteRaw(write(m!), mayBeLarge);
        return m!;
    }

    /// <summary>Encodes or decodes the whole content of a length-delimited field as UTF-8.</summary>
    internal string RawText(string? text, Func<ReadOnlySpan<byte>, string> read)
    {
        if (_isReading)
        {
            return read(_reader.ReadRemaining().Span);
        }

        _writer.WriteText(text!);
        return text!;
    }

    /// <summary>Like the other overload, but writes the content in two parts, of which the second may be large.</summary>
    internal T RawContent<T>(
        T? m, Func<T, ReadOnlySpan<byte>> writeHead, Func<T, ReadOnlyMemory<byte>> writeTail, Func<ReadOnlyMemory<byte>, T> read)
    {
        if (!_isReading)
        {
            _writer.WriteCopy(writeHead(m!));
        }

        return RawContent(m, writeTail, read, mayBeLarge: true);
    }

    private ulong Number(int number, WireType type, ulong value)
    {
        if (_isReading)
        {
            return _reader.TryReadField(number) ? _reader.NumericValue : 0;
        }

        if (value > 0)
        {
            _writer.WriteNumberField(number, type, value);
        }

        return value;
    }

    private void WriteItem<T>(int number, T m, FieldLayout<T> content)
    {
        _writer.WriteTag(number, WireType.Delimited);
        var start = _writer.Length;
        content(ref this, m);
        _writer.InsertLengthPrefix(start);
    }

    private static ImmutableArray<T> PackedIntegers<T>(ref FieldCodec f, ImmutableArray<T> values)
        where T : unmanaged
    {
        if (!f._isReading)
        {
            foreach (var value in values)
            {
                f._writer.WriteVarint((ulong)Unsafe.BitCast<T, int>(value));
            }

            return values;
        }

        var read = new List<T>();
        while (!f._reader.IsAtEnd)
        {
            read.Add(Unsafe.BitCast<int, T>(ToInt32(f._reader.ReadVarint())));
        }

        return [.. read];
    }

    private static int ToInt32(ulong value) => (int)Math.Min(value, int.MaxValue);
}
