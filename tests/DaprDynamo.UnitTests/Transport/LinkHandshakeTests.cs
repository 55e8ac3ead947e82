using DaprDynamo.Cluster.Messages;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Tests how the handshake checks the cluster token, the cluster and the node ID.</summary>
public class LinkHandshakeTests
{
    [Theory]
    [InlineData("secret", "secret", false)]
    [InlineData("secret", "wrong", true)]
    [InlineData("secret", null, true)]
    [InlineData(null, "secret", true)]
    [InlineData(null, null, false)]
    public async Task Link_requires_the_cluster_token_on_both_sides(string? serverToken, string? clientToken, bool isRejected)
    {
        using var server = new PeerServer((_, _) => Task.FromResult<PeerResponse>(ReplicaMerged.Instance), token: serverToken);
        using var client = server.Client(token: clientToken);

        var response = await client.RequestAsync(Ping.Instance);

        if (isRejected)
        {
            var failure = Assert.IsType<PeerFailure>(response);
            Assert.Equal((PeerFailureKind.Refused, true), (failure.Kind, failure.IsLogged));
            Assert.Contains("cluster token", failure.Detail, StringComparison.Ordinal);
        }
        else
        {
            Assert.IsType<ReplicaMerged>(response);
        }
    }

    [Fact]
    public async Task Token_is_never_transmitted()
    {
        var seen = new List<byte>();
        using var server = new PeerServer((_, _) => Task.FromResult<PeerResponse>(ReplicaMerged.Instance), token: "secret");
        using var client = server.Client(token: "secret");
        server.Carrier.InterceptSent = bytes =>
        {
            seen.AddRange(bytes);
            return bytes;
        };

        Assert.IsType<ReplicaMerged>(await client.RequestAsync(Ping.Instance));

        Assert.Equal(-1, seen.ToArray().AsSpan().IndexOf("secret"u8));
    }

    [Fact]
    public async Task Peer_of_another_cluster_rejects_the_link()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        using var client = server.Client(cluster: "test/Q32/N3");

        var failure = Assert.IsType<PeerFailure>(await client.RequestAsync(Ping.Instance));

        Assert.Equal(PeerFailureKind.Refused, failure.Kind);
        Assert.Contains(
            "This node belongs to the cluster test/Q16/N3, but the sender belongs to test/Q32/N3.",
            failure.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_that_reaches_a_node_with_another_ID_fails_as_unreachable()
    {
        using var server = new PeerServer((_, _) => throw new InvalidOperationException("The request was meant for another node."));
        using var client = server.Client();

        var response = await client.SendAsync(
            PeerServer.Member with { NodeId = "node-9" }, Ping.Instance, PeerServer.InSeconds(30), CancellationToken.None);

        var failure = Assert.IsType<PeerFailure>(response);
        Assert.Equal(PeerFailureKind.Unreachable, failure.Kind);
        Assert.Contains("This is peer, not node-9.", failure.Detail, StringComparison.Ordinal);
    }
}
