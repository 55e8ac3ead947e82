using System.Security.Cryptography;
using DaprDynamo.Benchmarks.Codecs.Generated;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Google.Protobuf;

namespace DaprDynamo.Benchmarks.Codecs;

/// <summary>
/// Benchmarks our MD5 against .NET's, and our protobuf field codec against Google.Protobuf. Both codecs do the same work as a connection
/// between nodes: they encode an engine message into a send buffer, and decode one from a receive buffer that is reused afterwards.
/// </summary>
internal static class CodecsRun
{
    private const string SenderId = "node-1";

    private static readonly int[] HashedSizes = [16, 48, 100, 256, 1024];
    private static readonly int[] ValueSizes = [128, 16 * 1024];

    internal static void Run(TimeSpan durationPerRow)
    {
        List<Comparison> comparisons =
        [
            .. HashedSizes.Select(CompareMd5), .. ValueSizes.SelectMany(CompareRequests), .. ValueSizes.SelectMany(CompareResponses),
            .. CompareBundles(),
        ];

        // Warm up, so that the JIT compiler has optimized all code before the first comparison is measured.
        comparisons.ForEach(comparison => comparison.Measure(durationPerRow / 2));
        Console.WriteLine(Comparison.Header);
        comparisons.ForEach(comparison => Console.WriteLine(comparison.Measure(durationPerRow)));
    }

    private static Comparison CompareMd5(int sizeBytes)
    {
        var input = RandomNumberGenerator.GetBytes(sizeBytes);
        var hash = new byte[MD5.HashSizeInBytes];
        Md5.HashData(input, hash);
        RequireEqual(hash, MD5.HashData(input));
        return new($"MD5 of {sizeBytes} bytes", () => Md5.HashData(input, hash), () => MD5.HashData(input, hash));
    }

    private static IEnumerable<Comparison> CompareRequests(int valueSizeBytes)
    {
        var echo = new ClockEcho(0x1234_5678_9abc_def0, 86_400_000);
        var request =
            new MergeReplica(Key.FromText("cart/1234567"), CreateRecord(valueSizeBytes), MergeCause.Write, echo) { Ring = new(7, 0) };
        var bytes = request.Encode().ToArray();
        RequireEqual(bytes, ToGenerated(request).ToByteArray());
        var frame = new byte[bytes.Length];
        yield return new(
            $"Encode a replica write of {valueSizeBytes} bytes",
            () => request.Encode().CopyTo(frame),
            () => ToGenerated(request).WriteTo(frame.AsSpan()));
        yield return new(
            $"Decode a replica write of {valueSizeBytes} bytes",
            () => PeerRequest.Decode(bytes.AsSpan().ToArray(), SenderId),
            () => GC.KeepAlive(FromGenerated(Request.Parser.ParseFrom(bytes.AsSpan()))));
    }

    private static IEnumerable<Comparison> CompareResponses(int valueSizeBytes)
    {
        var response = new ReplicaRead(CreateRecord(valueSizeBytes));
        var bytes = response.Encode().ToArray();
        RequireEqual(bytes, ToGenerated(response).ToByteArray());
        var frame = new byte[bytes.Length];
        yield return new(
            $"Encode a read response of {valueSizeBytes} bytes",
            () => response.Encode().CopyTo(frame),
            () => ToGenerated(response).WriteTo(frame.AsSpan()));
        yield return new(
            $"Decode a read response of {valueSizeBytes} bytes",
            () => PeerResponse.Decode(bytes.AsSpan().ToArray()),
            () => GC.KeepAlive(new ReplicaRead(DecodeRecord(Response.Parser.ParseFrom(bytes.AsSpan()).Record))));
    }

    private static IEnumerable<Comparison> CompareBundles()
    {
        var bundle = new RequestBundle([.. Enumerable.Range(0, 100).Select(i => new ReadReplica(Key.FromText($"cart/{i}")))]);
        var bytes = bundle.Encode().ToArray();
        RequireEqual(bytes, ToGenerated(bundle).ToByteArray());
        var frame = new byte[bytes.Length];
        yield return new(
            "Encode a bundle of 100 reads",
            () => bundle.Encode().CopyTo(frame),
            () => ToGenerated(bundle).WriteTo(frame.AsSpan()));
        yield return new(
            "Decode a bundle of 100 reads",
            () => PeerRequest.Decode(bytes.AsSpan().ToArray(), SenderId),
            () => GC.KeepAlive(FromGenerated(Request.Parser.ParseFrom(bytes.AsSpan()).Bundle)));
    }

    private static Request ToGenerated(RequestBundle bundle)
    {
        var generated = new Bundle { Requests = { Capacity = bundle.Requests.Length } };
        foreach (var read in bundle.Requests.Cast<ReadReplica>())
        {
            generated.Requests.Add(new Request { Read = new() { Key = UnsafeByteOperations.UnsafeWrap(read.Key.Utf8) } });
        }

        return new() { Bundle = generated };
    }

    private static RequestBundle FromGenerated(Bundle bundle) =>
        new([.. bundle.Requests.Select(
            static request => new ReadReplica(Key.FromUtf8(request.Read.Key.Span)) { Ring = new(request.Epoch, Digest: 0) })]);

    private static DottedVersionVectorSet CreateRecord(int valueSizeBytes) =>
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor(SenderId, 1, 1), new byte[valueSizeBytes], out _);

    private static Request ToGenerated(MergeReplica request) => new()
    {
        Merge = new()
        {
            Key = UnsafeByteOperations.UnsafeWrap(request.Key.Utf8),
            Record = EncodeRecord(request.Versions),
            Cause = (int)request.Cause,
            Echo = new() { Session = request.ReceiverClockReading.Session, ClockMs = request.ReceiverClockReading.ClockMs },
        },
        Epoch = request.Ring.Epoch,
    };

    private static Response ToGenerated(ReplicaRead response) => new() { Record = EncodeRecord(response.Versions) };

    private static MergeReplica FromGenerated(Request request)
    {
        var merge = request.Merge;
        var echo = new ClockEcho(merge.Echo.Session, merge.Echo.ClockMs);
        return new(Key.FromUtf8(merge.Key.Span), DecodeRecord(merge.Record), (MergeCause)merge.Cause, echo)
        {
            SenderId = SenderId,
            Ring = new(request.Epoch, Digest: 0),
        };
    }

    private static ByteString EncodeRecord(DottedVersionVectorSet record) => UnsafeByteOperations.UnsafeWrap(RecordCodec.Encode(record));

    private static DottedVersionVectorSet DecodeRecord(ByteString bytes) => RecordCodec.Decode(bytes.Memory, skipChecksum: true);

    private static void RequireEqual(byte[] own, byte[] library)
    {
        if (!own.AsSpan().SequenceEqual(library))
        {
            throw new InvalidOperationException("Our implementation and the library produce different bytes.");
        }
    }
}
