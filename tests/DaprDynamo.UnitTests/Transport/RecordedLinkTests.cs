using System.IO.Pipelines;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Links;
using DaprDynamo.Transport.Protocol;
using Google.Protobuf;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// Replays the exact bytes that a node with protocol version 1 sends. Clusters upgrade node by node, so every release must understand these
/// bytes. Never regenerate them.
/// </summary>
public class RecordedLinkTests
{
    private const string RecordedHello =
        "5F861FD47112C6614800000000000000000000000108011001190100000000000000220B746573742F5131362F4E332A0473656C663204706565723A20"
        + "000102030405060708090A0B0C0D0E0F101112131415161718191A1B1C1D1E1F";

    private const string RecordedProof = "1D50BDC90000000000000000000000000000000003";
    private const string RecordedRead = "7675D4F9731C36BD090000000100000060EA0000061A050A036B65796007";

    [Fact]
    public async Task Server_responds_to_a_recorded_handshake_and_read_of_protocol_version_1()
    {
        var received = new TaskCompletionSource<PeerRequest>();
        using var server = new PeerServer((request, _) =>
        {
            received.TrySetResult(request);
            return Task.FromResult<PeerResponse>(new ReplicaRead(DottedVersionVectorSet.Empty));
        });
        var toServer = new Pipe();
        var toClient = new Pipe();
        using var cancellation = new CancellationTokenSource();
        var served = server.Links.ServeAsync(new DuplexPipe(toServer.Reader, toClient.Writer), "a test", cancellation.Token);

        await toServer.Writer.WriteAsync(Convert.FromHexString(RecordedHello));
        Assert.Equal(1u, Challenge.Parser.ParseFrom(await ReadAsync(toClient.Reader, FrameKind.Challenge)).Version);
        await toServer.Writer.WriteAsync(Convert.FromHexString(RecordedProof));
        await ReadAsync(toClient.Reader, FrameKind.Welcome);
        await toServer.Writer.WriteAsync(Convert.FromHexString(RecordedRead));
        Assert.IsType<ReplicaRead>(PeerResponse.Decode(await ReadAsync(toClient.Reader, FrameKind.Response)));

        Assert.Equal(new ReadReplica(Key.FromText("key")) { SenderId = "self", Ring = new(7, Digest: 0) }, await received.Task);
        await cancellation.CancelAsync();
        await served;
    }

    [Fact]
    public async Task Newest_common_version_is_negotiated()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);

        var (kind, payload) = await SendHelloAsync(
            server, new Hello { MinVersion = 1, MaxVersion = 9, Features = ulong.MaxValue, Cluster = PeerServer.Cluster, Sender = "new" });

        Assert.Equal(FrameKind.Challenge, kind);
        var challenge = Challenge.Parser.ParseFrom(payload);
        Assert.Equal((LinkHandshake.MaxVersion, (ulong)LinkFeatures.All), (challenge.Version, challenge.Features));
    }

    [Fact]
    public async Task Peer_without_a_common_version_is_rejected()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);

        var (kind, payload) = await SendHelloAsync(
            server, new Hello { MinVersion = 8, MaxVersion = 9, Cluster = PeerServer.Cluster, Sender = "new" });

        Assert.Equal(FrameKind.Refusal, kind);
        Assert.Contains("new supports 8 to 9. Upgrade the older node.", Refusal.Parser.ParseFrom(payload).Detail, StringComparison.Ordinal);
    }

    private static async Task<(FrameKind Kind, byte[] Payload)> SendHelloAsync(PeerServer server, Hello hello)
    {
        var toServer = new Pipe();
        var toClient = new Pipe();
        using var cancellation = new CancellationTokenSource();
        var served = server.Links.ServeAsync(new DuplexPipe(toServer.Reader, toClient.Writer), "a test", cancellation.Token);
        FrameCodec.Write(toServer.Writer, FrameKind.Hello, message: new EncodedMessage(hello.ToByteArray()));
        await toServer.Writer.FlushAsync();
        var response = await ReadAsync(toClient.Reader);
        await cancellation.CancelAsync();
        await served;
        return response;
    }

    private static async Task<byte[]> ReadAsync(PipeReader reader, FrameKind expected)
    {
        var (kind, payload) = await ReadAsync(reader);
        Assert.Equal(expected, kind);
        return payload;
    }

    private static async Task<(FrameKind Kind, byte[] Payload)> ReadAsync(PipeReader reader)
    {
        while (true)
        {
            var buffer = (await reader.ReadAsync()).Buffer;
            if (FrameCodec.TryRead(ref buffer, 10_000, out var frame))
            {
                var response = (frame.Kind, System.Buffers.BuffersExtensions.ToArray(frame.Payload));
                reader.AdvanceTo(buffer.Start);
                return response;
            }

            reader.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
