using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>
/// Lists what an item consists of between nodes, for both ways: it is given the item that is to be written, or null (the default of a
/// struct) when one is to be read, and returns the item that the walk has gone through.
/// </summary>
internal delegate T Content<T>(ref FieldWalk f, T? m);

/// <summary>
/// Goes through the fields of a message: writes what it is given, or returns what it reads. Their numbers are on the wire, so they never
/// change; they are asked for from the lowest to the highest. A new field gets the next number: releases that do not know it skip it, and
/// where it is absent it reads as 0, empty or null. Those are never written.
/// </summary>
internal ref struct FieldWalk(FieldWriter to, FieldReader from, bool isReading)
{
    [ThreadStatic]
    private static byte[]? _scratch;

    private readonly bool _isReading = isReading;
    private FieldWriter _to = to;
    private FieldReader _from = from;

    /// <param name="m">The item.</param>
    /// <param name="content">What it consists of.</param>
    /// <param name="wholeSizeBytes">About how many bytes it takes, when they are to be in one piece.</param>
    internal static EncodedMessage Write<T>(T m, Content<T> content, int? wholeSizeBytes = null)
    {
        var buffer = wholeSizeBytes is { } size ? new byte[size] : _scratch ??= new byte[FieldWriter.ScratchSizeBytes];
        var walk = new FieldWalk(new(buffer, copiesAll: wholeSizeBytes is not null), default, isReading: false);
        content(ref walk, m);
        return walk._to.ToMessage();
    }

    /// <param name="bytes">The bytes; never changed from now on.</param>
    /// <param name="content">What they should hold.</param>
    /// <exception cref="InvalidDataException">They hold something else.</exception>
    internal static T Read<T>(ReadOnlyMemory<byte> bytes, Content<T> content)
    {
        var walk = new FieldWalk(default, new(bytes), isReading: true);
        var m = content(ref walk, default);
        walk._from.TryTake(int.MaxValue);
        return m;
    }

    internal static InvalidDataException Missing(string what) => new($"A {what} is missing from a peer's message.");

    internal ulong Number(int number, ulong? value) => Number(number, WireType.Varint, value.GetValueOrDefault());

    internal long Number(int number, long? value) => (long)Number(number, (ulong?)value);

    internal int Number(int number, int? value) => ToInt32(Number(number, (ulong?)value));

    /// <summary>A number that may be below 0.</summary>
    internal long Signed(int number, long? value)
    {
        var bits = Number(number, (ulong?)((value << 1) ^ (value >> 63)));
        return (long)(bits >> 1) ^ -(long)(bits & 1);
    }

    internal bool Flag(int number, bool? value) => Number(number, value == true ? 1UL : 0) != 0;

    internal T Choice<T>(int number, T? value)
        where T : struct, Enum => Unsafe.BitCast<int, T>(Number(number, Unsafe.BitCast<T, int>(value.GetValueOrDefault())));

    /// <summary>A number that is hardly ever small: it takes 8 bytes.</summary>
    internal ulong Fixed(int number, ulong? value) => Number(number, WireType.Fixed64, value.GetValueOrDefault());

    internal double Fixed(int number, double? value) =>
        BitConverter.UInt64BitsToDouble(Fixed(number, BitConverter.DoubleToUInt64Bits(value.GetValueOrDefault())));

    internal string Text(int number, string? text) => Item(number, text, Plain.Text, absent: "", isThere: text is not "");

    internal string? OptionalText(int number, string? text) => Item(number, text, Plain.Text);

    internal string NodeId(int number, string? nodeId) =>
        Text(number, nodeId) is var id && Core.Ring.NodeId.IsValid(id) ? id : throw Missing("node ID");

    internal ReadOnlyMemory<byte> Bytes(int number, ReadOnlyMemory<byte>? bytes) =>
        Item(number, bytes.GetValueOrDefault(), Plain.Bytes, isThere: bytes is { IsEmpty: false });

    internal Key Key(int number, Key? key) => OptionalKey(number, key) ?? throw Missing("key");

    internal Key? OptionalKey(int number, Key? key) => Item(number, key, Plain.Key);

    /// <summary>What a replica holds: empty when it knows nothing of the key.</summary>
    internal DottedVersionVectorSet Record(int number, DottedVersionVectorSet? record) =>
        Item(number, record, Plain.Record, absent: DottedVersionVectorSet.Empty, isThere: record is { IsEmpty: false });

    /// <summary>A record that is to be stored.</summary>
    internal DottedVersionVectorSet NewRecord(int number, DottedVersionVectorSet? record) =>
        Item(number, record, Plain.Record) ?? throw Missing("record");

    /// <summary>What a replica has promised and accepted: nothing where the field is absent.</summary>
    internal Register Register(int number, Register? register) =>
        Item(number, register, Plain.Register, absent: Core.Paxos.Register.Empty, isThere: register is not null && register != Core.Paxos.Register.Empty);

    /// <summary>What a client has read.</summary>
    internal VersionVector? OptionalContext(int number, VersionVector? context) => Item(number, context, Plain.Context);

    /// <summary>Without it a message has no age: it is refused like one that is too old.</summary>
    internal ClockEcho Echo(int number, ClockEcho? echo) =>
        Item(number, echo.GetValueOrDefault(), (ref f, m) => new(f.Fixed(1, m.Session), f.Signed(2, m.ClockMs)), absent: new(0, -1));

    internal MemberRecord Member(int number, MemberRecord? member) => Item(number, member, Plain.Member) ?? throw Missing("member");

    /// <summary>Numbers, or choices, behind one tag.</summary>
    internal ImmutableArray<T> Numbers<T>(int number, ImmutableArray<T>? values)
        where T : unmanaged =>
        Item(number, values.GetValueOrDefault(), Numbers, absent: [], isThere: values is { IsDefaultOrEmpty: false });

    internal ImmutableArray<ulong> Hashes(int number, ImmutableArray<ulong> hashes) => Item(number, hashes, Plain.Hashes, absent: []);

    /// <summary>Anything that has a length.</summary>
    /// <param name="number">The field.</param>
    /// <param name="m">What to write; null for nothing.</param>
    /// <param name="content">What it consists of.</param>
    /// <param name="absent">What is read where the field is absent.</param>
    /// <param name="isThere">Whether there is something to write.</param>
    [return: NotNullIfNotNull(nameof(absent))]
    internal T? Item<T>(int number, T? m, Content<T> content, T? absent = default, bool isThere = true)
    {
        if (_isReading)
        {
            return _from.TryTake(number) ? Read(_from.Bytes, content) : absent;
        }

        if (m is not null && isThere)
        {
            Put(number, m, content);
        }

        return m ?? absent;
    }

    internal ImmutableArray<T> List<T>(int number, ImmutableArray<T>? items, Content<T> content)
    {
        foreach (var m in _isReading ? [] : items!.Value)
        {
            Put(number, m, content);
        }

        var read = new List<T>();
        while (_isReading && _from.TryTake(number))
        {
            read.Add(Read(_from.Bytes, content));
        }

        return _isReading ? [.. read] : items!.Value;
    }

    /// <summary>What is known of some members: one thing of each.</summary>
    internal ImmutableArray<T> PerMember<T>(int number, ImmutableArray<T>? items, Content<T> content, Func<T, string> nodeIdOf)
    {
        var all = List(number, items, content);
        return _isReading && all.DistinctBy(nodeIdOf, StringComparer.Ordinal).Count() < all.Length
            ? throw new InvalidDataException("Duplicate member in a peer's message.")
            : all;
    }

    /// <summary>All bytes of something that has no fields.</summary>
    internal T Whole<T>(T? m, Func<T, ReadOnlyMemory<byte>> write, Func<ReadOnlyMemory<byte>, T> read, bool mayBeLarge = false)
    {
        if (_isReading)
        {
            return read(_from.TakeRest());
        }

        _to.Raw(write(m!), mayBeLarge);
        return m!;
    }

    private ulong Number(int number, WireType type, ulong value)
    {
        if (_isReading)
        {
            return _from.TryTake(number) ? _from.Number : 0;
        }

        if (value > 0)
        {
            _to.Number(number, type, value);
        }

        return value;
    }

    private void Put<T>(int number, T m, Content<T> content)
    {
        _to.Tag(number, WireType.Delimited);
        var start = _to.End;
        content(ref this, m);
        _to.InsertLength(start);
    }

    private static ImmutableArray<T> Numbers<T>(ref FieldWalk f, ImmutableArray<T> values)
        where T : unmanaged
    {
        var read = new List<T>();
        while (f._isReading && !f._from.IsAtEnd)
        {
            read.Add(Unsafe.BitCast<int, T>(ToInt32(f._from.TakeVarint())));
        }

        foreach (var value in f._isReading ? [] : values)
        {
            f._to.Varint((ulong)Unsafe.BitCast<T, int>(value));
        }

        return f._isReading ? [.. read] : values;
    }

    private static int ToInt32(ulong value) => (int)Math.Min(value, int.MaxValue);
}
