using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.TestKit.Processes;
using Google.Protobuf;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// Compares today's encoding with messages that were recorded from the release with protocol version 1. Clusters upgrade node by node, so
/// the encoding must not change. Never regenerate the recording. Its heartbeat responses are only decoded: they lack fields that every
/// compatible release sends.
/// </summary>
public class RecordedMessageTests
{
    private const int SeedCount = 3;

    private static readonly string[] Recorded =
        File.ReadAllLines(Path.Combine(Programs.RepositoryRoot, "tests/DaprDynamo.UnitTests/Transport/messages-of-version-1.txt"));

    [Fact]
    public void Encoded_messages_match_the_recorded_bytes_of_version_1() =>
        Assert.Equal(WithoutPongs(Recorded[1..]), WithoutPongs(GenerateMessages().Select(Line)));

    [Fact]
    public void Forwarded_write_keeps_its_link_and_its_ID()
    {
        var write = WriteKey.Linearizable(Key.FromUtf8("k"u8.ToArray()), null, "1"u8.ToArray(), Condition.None) with { Link = new(7, 2) };
        var sent = new CoordinateOperation(write, new(3, 4), new(5, 6));

        var received = Assert.IsType<CoordinateOperation>(PeerRequest.Decode(sent.Encode().ToArray(), "node-1"));

        Assert.Equal((write.Link, sent.Id), (((WriteKey)received.Operation).Link, received.Id));
    }

    [Fact]
    public void Heartbeat_response_of_an_old_release_is_recognized() => Assert.Equal(
        Enumerable.Repeat(false, SeedCount),
        Recorded.Where(IsPong).Select(line => Assert.IsType<Pong>(PeerResponse.Decode(BytesOf(line))).IsUpgraded));

    [Fact]
    public void Heartbeat_response_of_release_0_5_0_is_recognized()
    {
        // A clock reading in field 1, and the flag that this release sets in field 27.
        var ofRelease = Assert.IsType<Pong>(PeerResponse.Decode(Convert.FromHexString("2A070A021002D80101")));

        Assert.Equal((1, false), (ofRelease.ReleaseNumber, ofRelease.IsUpgraded));
    }

    [Fact]
    public void Heartbeat_response_keeps_the_wall_clock_in_the_field_of_release_0_4_0()
    {
        // A clock reading in field 1, and the wall-clock time 7 in field 14.
        var ofRelease = Assert.IsType<Pong>(PeerResponse.Decode(Convert.FromHexString("2A060A0210027007")));
        var withDigest = ofRelease with { Status = ofRelease.Status with { RingDigest = 9 } };

        Assert.Equal((7, 0UL), (ofRelease.WallClockUnixMs, ofRelease.Status.RingDigest));
        Assert.StartsWith("0A0210027007", Convert.ToHexString(withDigest.Encode().ToArray().AsSpan(2)), StringComparison.Ordinal);
    }

    /// <summary>A round trip hides a shared number, because a release reads two fields in the order in which it wrote them.</summary>
    [Fact]
    [Trait("Tier", "CI")]
    public void No_two_fields_of_a_message_share_a_number()
    {
        var later = Enumerable.Range(0, 50).SelectMany(static seed => new MessageGenerator((ulong)seed).LaterMessages());

        // A ReplicaRead holds a record instead of fields.
        foreach (var message in GenerateMessages().Concat(later).Where(static message => message is not ReplicaRead))
        {
            var untraced = message is PeerRequest request ? request with { TraceParent = "" } : message;
            var variant = FieldsOf(BytesOf(Line(untraced))).Find(static field => field.Content is not null);
            var fields = FieldsOf(variant.Content ?? []);

            // Only a list repeats its number.
            Assert.All(
                fields.Zip(fields.Skip(1)),
                pair => Assert.True(
                    pair.First.Number < pair.Second.Number || pair is ({ Content: not null }, { Content: not null }),
                    $"{message.GetType().Name} has field {pair.Second.Number} after {pair.First.Number}."));
        }

        static List<(int Number, byte[]? Content)> FieldsOf(byte[] bytes)
        {
            using var input = new CodedInputStream(bytes);
            List<(int Number, byte[]? Content)> fields = [];
            while (!input.IsAtEnd)
            {
                var tag = input.ReadTag();
                var content = WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited ? input.ReadBytes() : null;
                fields.Add((WireFormat.GetTagFieldNumber(tag), content?.ToByteArray()));
                if (content is null)
                {
                    input.SkipLastField();
                }
            }

            return fields;
        }
    }

    /// <summary>Fails if a new message type is missing from the generator, because the wire format tests would then not cover it.</summary>
    [Fact]
    public void Test_message_generator_produces_every_peer_message_type() => Assert.Equal(
        typeof(PeerRequest).Assembly.GetTypes()
            .Where(type => !type.IsAbstract && (type.IsAssignableTo(typeof(PeerRequest)) || type.IsAssignableTo(typeof(PeerResponse))))
            .Select(type => type.Name).Order(),
        GenerateMessages().Concat(new MessageGenerator(0).LaterMessages()).Select(message => message.GetType().Name).Distinct().Order());

    [Fact]
    public void Recorded_messages_of_version_1_survive_a_round_trip() => Assert.Equal(
        WithoutPongs(Recorded[1..]),
        WithoutPongs(GenerateMessages().Zip(Recorded[1..], (generated, line) =>
            Line(generated is PeerRequest ? PeerRequest.Decode(BytesOf(line), "") : PeerResponse.Decode(BytesOf(line))))));

    [Fact]
    public void Messages_added_after_version_1_survive_a_round_trip()
    {
        for (var seed = 0UL; seed < 50; seed++)
        {
            var written = new MessageGenerator(seed).LaterMessages().ToList();
            var read = written.Select(message => message is PeerRequest
                ? PeerRequest.Decode(BytesOf(Line(message)), "")
                : (object)PeerResponse.Decode(BytesOf(Line(message))));

            Assert.Equal(written.Select(Line), read.Select(Line));
            Assert.DoesNotContain(
                written, message => message is CoordinateOperation { Operation: { IsLinearizable: false, NotAfterMs: 0 } });
        }
    }

    [Fact]
    public void Compressed_record_page_from_protocol_version_1_can_still_be_decoded()
    {
        // Compare the decoded records only, because the compressed bytes depend on the compressor's version.
        var page = Assert.IsType<RecordsPulled>(PeerResponse.Decode(BytesOf(Recorded[0])));

        Assert.Equal(new MessageGenerator(0).LargePage().Records.AsEnumerable(), page.Records);
    }

    /// <summary>Decoding must skip unknown fields, because a newer release may send fields that this one does not know.</summary>
    [Fact]
    public void Unknown_fields_are_skipped()
    {
        byte[] unknown = [0xC8, 0x3E, 0x05, 0xD1, 0x3E, 1, 2, 3, 4, 5, 6, 7, 8, 0xDA, 0x3E, 2, 1, 2];
        var read = PeerRequest.Decode(
            (byte[])[0x1A, (byte)(5 + unknown.Length), 0x0A, 3, .. "key"u8, .. unknown, 0x60, 7, .. unknown], "node-1");

        Assert.Equal(new ReadReplica(Core.Ring.Key.FromText("key")) { SenderId = "node-1", Ring = new(7, Digest: 0) }, read);
    }

    [Fact]
    public void Malformed_message_is_decoded_or_rejected_with_bounded_allocation()
    {
        foreach (var line in Recorded)
        {
            var bytes = BytesOf(line);
            for (var offset = 0; offset < bytes.Length; offset += 1 + (bytes.Length / 16))
            {
                Read(bytes[..offset]);
                Read([.. bytes[..offset], (byte)(bytes[offset] ^ 0x81), .. bytes[(offset + 1)..]]);
                Read([.. bytes[..offset], 0xFF, .. bytes[(offset + 1)..]]);
            }
        }
    }

    private static void Read(byte[] malformed)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var read in (Action[])[() => PeerRequest.Decode(malformed, ""), () => PeerResponse.Decode(malformed)])
        {
            try
            {
                read();
            }
            catch (InvalidDataException)
            {
                // Ignore this exception, which is the expected way to reject a corrupt message. Any other exception fails the test.
            }
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 256 * 1024);
    }

    private static IEnumerable<object> GenerateMessages()
    {
        for (var seed = 0UL; seed < SeedCount; seed++)
        {
            var generator = new MessageGenerator(seed);
            foreach (var message in generator.Requests().Concat<object>(generator.Responses()))
            {
                yield return message;
            }
        }
    }

    private static bool IsPong(string line) => line.StartsWith($"{nameof(Pong)} ", StringComparison.Ordinal);

    private static IEnumerable<string> WithoutPongs(IEnumerable<string> lines) => lines.Where(line => !IsPong(line));

    private static string Line(object message)
    {
        var bytes = message is PeerRequest request ? request.Encode() : ((PeerResponse)message).Encode();
        return $"{message.GetType().Name} {Convert.ToBase64String(bytes.ToArray())}";
    }

    private static byte[] BytesOf(string line) => Convert.FromBase64String(line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]);
}
