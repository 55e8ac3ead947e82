using System.Buffers.Binary;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

public class CodecTests
{
    private static readonly Key SomeKey = Key.FromText("some key");
    private static readonly ContextTokens Clocks = new("cluster", "formed", "token");

    [Fact]
    public void Record_survives_a_round_trip() =>
        Prop.ForAll(Records(), record =>
        {
            var read = RecordCodec.Decode(RecordCodec.Encode(record));
            return read.Equals(record)
                && read.ExpiresAtMs == record.ExpiresAtMs
                && read.Siblings.Zip(record.Siblings).All(pair => pair.First.Value.Span.SequenceEqual(pair.Second.Value.Span)
                    && pair.First.ExpiresAtMs == pair.Second.ExpiresAtMs);
        }).CheckSeeded();

    [Theory]
    [InlineData(0, "02010161010101030101610101040501" + "37")]
    [InlineData(300, "030101610101010301016101010405" + "AC02" + "00" + "0137")]
    public void Record_uses_the_old_format_unless_it_has_an_expiry(long expiresAtMs, string body)
    {
        var dot = new Dot(new Actor("a", 1, 1), 4);
        var record = DottedVersionVectorSet.FromParts(
            VersionVector.Of(dot),
            [new Sibling(dot, "7"u8.ToArray(), ContextHash: 5) { ExpiresAtMs = expiresAtMs }]);

        Assert.Equal(body, Convert.ToHexString(RecordCodec.Encode(record).Span[..^sizeof(uint)]));
    }

    [Fact]
    public void Record_with_a_content_type_keeps_its_value_and_its_bytes()
    {
        var bytes = Convert.FromHexString("030101610101010301016101010405" + "00" + "03612F62" + "0137" + "00000000");

        var record = RecordCodec.Decode(bytes, skipChecksum: true);

        Assert.Equal("7"u8.ToArray(), Assert.Single(record.Siblings).Value.ToArray());
        Assert.Equal(bytes, RecordCodec.Encode(record).ToArray());
    }

    [Fact]
    public void Corrupt_or_truncated_record_is_rejected() =>
        Prop.ForAll(Records(), ArbMap.Default.ArbFor<NonNegativeInt>(), (record, position) =>
        {
            var bytes = RecordCodec.Encode(record).ToArray();
            var flipped = bytes.ToArray();
            flipped[position.Get / 8 % bytes.Length] ^= (byte)(1 << (position.Get % 8));
            return IsRejected(flipped) && IsRejected(bytes[..(position.Get % bytes.Length)]);
        }).CheckSeeded();

    [Fact]
    public void Causal_context_survives_a_round_trip_and_is_URL_safe() =>
        Prop.ForAll(VersionVectorTests.Vectors(), context =>
        {
            var token = Clocks.Encode(SomeKey, context);
            return new ContextTokens("cluster", "formed", "token").TryDecode(SomeKey, token, out var read)
                && read.Equals(context)
                && Uri.EscapeDataString(token) == token;
        }).CheckSeeded();

    [Theory]
    [InlineData("another cluster", "formed", "token")]
    [InlineData("cluster", "formed anew", "token")]
    [InlineData("cluster", "formed", "another token")]
    public void Causal_context_of_another_cluster_is_rejected(string name, string clusterId, string token) =>
        Assert.False(
            Clocks.TryDecode(
                SomeKey,
                new ContextTokens(name, clusterId, token).Encode(SomeKey, VersionVector.Of(new Dot(new Actor("a", 1, 1), 1))),
                out _));

    // Clients keep clocks across upgrades, and nodes of different releases verify each other's clocks.
    [Fact]
    public void Clock_has_the_format_and_signature_of_earlier_releases() =>
        Assert.Equal("AgEBYQEBAQA0nt0Hp3hcxwyd57OdAG0_", Clocks.Encode(SomeKey, VersionVector.Of(new Dot(new Actor("a", 1, 1), 1))));

    [Fact]
    public void Causal_context_of_another_key_is_rejected()
    {
        var token = Clocks.Encode(SomeKey, VersionVector.Of(new Dot(new Actor("a", 1, 1), 1)));

        Assert.False(Clocks.TryDecode(Key.FromText("another key"), token, out _));
    }

    [Fact]
    public void Tampered_causal_context_is_rejected()
    {
        var token = Clocks.Encode(SomeKey, VersionVector.Of(new Dot(new Actor("a", 1, 1), 1)));

        Assert.All(Enumerable.Range(0, token.Length - 1), position =>
            Assert.False(
                Clocks.TryDecode(SomeKey, $"{token[..position]}{(token[position] == 'A' ? 'B' : 'A')}{token[(position + 1)..]}", out _)));
    }

    [Fact]
    public void Random_text_is_rejected_as_a_causal_context() =>
        Prop.ForAll(ArbMap.Default.ArbFor<string>(), text => !Clocks.TryDecode(SomeKey, text, out _)).CheckSeeded();

    [Theory]
    [InlineData("")]
    [InlineData("A")]
    [InlineData("AQ==")]
    [InlineData("AQ ")]
    [InlineData("not a clock")]
    [InlineData("AgEGbm9kZS0x")]
    public void Malformed_causal_context_is_rejected(string text) => Assert.False(Clocks.TryDecode(SomeKey, text, out _));

    [Fact]
    public void Encoded_record_keeps_no_second_copy_of_its_value()
    {
        var (record, sent) = Written();
        var encoded = RecordCodec.Encode(record);

        GC.Collect();

        Assert.False(sent.TryGetTarget(out _));
        Assert.Equal(1000, record.Siblings[0].Value.Length);
        Assert.True(encoded.Span.Overlaps(record.Siblings[0].Value.Span));

        static (DottedVersionVectorSet Record, WeakReference<byte[]> Value) Written()
        {
            var value = new byte[1000];
            return (DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("a", 1, 1), value, out _), new(value));
        }
    }

    [Fact]
    public void Record_with_many_actors_survives_a_round_trip()
    {
        var context = VersionVector.Of(
            Enumerable.Range(1, 5000).Select(number => new Dot(new Actor($"node-{number % 7}", 1, (ulong)number), ulong.MaxValue)));
        var record = DottedVersionVectorSet.FromParts(context, []);

        Assert.Equal(record, RecordCodec.Decode(RecordCodec.Encode(record)));
        Assert.True(Clocks.TryDecode(SomeKey, Clocks.Encode(SomeKey, context), out var read) && read.Equals(context));
    }

    [Fact]
    public void Encoding_throws_when_the_node_ID_in_a_record_is_too_long()
    {
        var context = VersionVector.Of(new Dot(new Actor(new string('n', 256), 1, 1), 1));

        Assert.Throws<ArgumentException>(() => RecordCodec.Encode(DottedVersionVectorSet.FromParts(context, [])));
    }

    [Fact]
    public void Record_of_the_first_format_is_readable()
    {
        // The context holds counters 1, 2 and 4 of actor a/1/1. The only sibling has counter 4 and the value '7'.
        byte[] body = [1, 1, 1, (byte)'a', 1, 1, 2, 1, 1, (byte)'a', 1, 1, 4, 1, 1, (byte)'a', 1, 1, 4, 1, (byte)'7'];
        var checksum = new byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, Crc32C.Of(body));

        var record = RecordCodec.Decode((byte[])[.. body, .. checksum]);

        var four = new Dot(new Actor("a", 1, 1), 4);
        Assert.Equal(
            DottedVersionVectorSet.FromParts(VersionVector.Of(four with { Counter = 2 }).With(four), [new Sibling(four, default)]), record);
        Assert.Equal("7"u8.ToArray(), record.Siblings[0].Value.ToArray());
    }

    [Fact]
    public void Checksum_is_CRC_32C_of_RFC_3720() => Assert.Equal(0xE3069283u, Crc32C.Of("123456789"u8));

    private static bool IsRejected(byte[] bytes)
    {
        try
        {
            RecordCodec.Decode(bytes);
            return false;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }

    private static Arbitrary<DottedVersionVectorSet> Records() => (
        from context in VersionVectorTests.Vectors().Generator
        from kept in Gen.ListOf(Gen.Choose(0, 1), context.Ranges.Length)
        from values in Gen.ListOf(ArbMap.Default.GeneratorFor<byte[]>(), context.Ranges.Length)
        from expiriesMs in Gen.ListOf(Gen.Elements(0L, 0L, 300L, long.MaxValue), context.Ranges.Length)
        select DottedVersionVectorSet.FromParts(
            context,
            [
                .. context.Ranges.Where((_, i) => kept[i] == 1).Select((range, i) =>
                    new Sibling(new Dot(range.Actor, range.Last), values[i], (uint)i)
                    {
                        ExpiresAtMs = expiriesMs[i],
                    }),
            ])).ToArbitrary();
}
