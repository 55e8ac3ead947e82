using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Measures the bytes that large messages occupy on the wire.</summary>
public sealed class WireSizeTests
{
    private static readonly IReadOnlyList<MemberRecord> LargestCluster = CreateLargestCluster();

    private long _sentBytes;
    private long _receivedBytes;

    [Fact]
    public async Task Compressible_page_is_compressed()
    {
        var description = string.Concat(Enumerable.Repeat("much the same ", 40));
        var page = PageOf(number =>
            System.Text.Encoding.UTF8.GetBytes($$"""{"name":"package-{{number}}","description":"{{description}}"}"""));

        Assert.InRange(await SizeOfAsync(page), 1, UncompressedSizeOf(page) / 4);
    }

    [Fact]
    public async Task Incompressible_page_is_sent_uncompressed()
    {
        var random = new Random(1);
        var page = PageOf(_ =>
        {
            var bytes = new byte[600];
            random.NextBytes(bytes);
            return bytes;
        });

        // Allow 25 % overhead, because keys, causal contexts and framing add a few dozen bytes per record.
        Assert.InRange(await SizeOfAsync(page), UncompressedSizeOf(page), UncompressedSizeOf(page) * 5 / 4);
    }

    [Fact]
    public async Task Gossip_digest_of_the_largest_cluster_is_small()
    {
        var versions = LargestCluster.Select(record => new MemberVersion(record.NodeId, record.Incarnation, record.Version));
        await ExchangeAsync(new SyncMembers("formed", [.. versions], []), new MembersSynced("formed", [], []));

        Assert.InRange(_sentBytes, 256, 16 * 1024);
        Assert.InRange(_receivedBytes, 1, 256);
    }

    [Fact]
    public async Task Member_records_of_the_largest_cluster_fit_one_response()
    {
        var response = await ExchangeAsync(new SyncMembers("formed", [], []), new MembersSynced("formed", [.. LargestCluster], []));

        Assert.Equal(LargestCluster.Count, Assert.IsType<MembersSynced>(response).Records.Length);
        Assert.InRange(_receivedBytes, 256, 256 * 1024);
    }

    private static IReadOnlyList<MemberRecord> CreateLargestCluster()
    {
        // Use long node IDs, and far more tokens than a member of such a large cluster would claim.
        const int tokensEach = 32;
        return
        [
            .. Enumerable.Range(0, MemberGossip.MaxMembers).Select(number => new MemberRecord(
                $"node-of-some-rack-{number:000}",
                new Uri($"http://node-of-some-rack-{number:000}.example.org:5000"),
                "zone-c",
                MemberState.Ready,
                Incarnation: ulong.MaxValue,
                Version: ulong.MaxValue,
                [.. Enumerable.Range(0, tokensEach).Select(token => new Token((number * 4) + token, uint.MaxValue / 2))])),
        ];
    }

    private static RecordsPulled PageOf(Func<int, byte[]> value) => new(
        [
            .. Enumerable.Range(0, 200).Select(number => KeyValuePair.Create(
                Key.FromText($"key/{number}"),
                DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 7, 1), value(number), out _))),
        ],
        IsLastPage: true);

    private static int UncompressedSizeOf(RecordsPulled page) =>
        page.Records.Sum(pair => pair.Key.Utf8.Length + (int)pair.Value.ValuesSizeBytes);

    private async Task<long> SizeOfAsync(RecordsPulled page)
    {
        var response = Assert.IsType<RecordsPulled>(await ExchangeAsync(new PullRecords(1, null), page));
        Assert.Equal(page.Records.Select(pair => (pair.Key, pair.Value)), response.Records.Select(pair => (pair.Key, pair.Value)));
        return _receivedBytes;
    }

    private async Task<PeerResponse> ExchangeAsync(PeerRequest request, PeerResponse response)
    {
        using var server = new PeerServer(response);
        using var client = server.Client();

        // The first request opens the link, so that the handshake is not measured.
        await client.RequestAsync(request);
        var sentBefore = server.Carrier.SentBytes;
        var receivedBefore = server.Carrier.ReceivedBytes;
        var received = await client.RequestAsync(request with { SenderId = PeerServer.ClientId, Ring = new(1, ulong.MaxValue) });
        _sentBytes = server.Carrier.SentBytes - sentBefore;
        _receivedBytes = server.Carrier.ReceivedBytes - receivedBefore;
        return received;
    }
}
