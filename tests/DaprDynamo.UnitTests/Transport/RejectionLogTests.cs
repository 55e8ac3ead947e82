using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>What a node logs when a peer rejects its link.</summary>
public class RejectionLogTests
{
    [Fact]
    public async Task Repeated_link_rejection_by_a_peer_is_logged_once_until_it_is_resolved()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        var log = new FakeLogger<PeerLinks>();
        using var client = server.Client(new TransportOptions { MaxRetryDelayMs = 0 }, logger: log);

        async Task<int> CountEntriesAfterAsync(LinkRejectedException? rejection)
        {
            server.Carrier.ConnectFailure = rejection;
            server.Carrier.BreakAll();
            await Poll.UntilAsync(
                async () =>
                {
                    var response = await client.RequestAsync(Ping.Instance);
                    var isRejected = response is PeerFailure { Kind: not PeerFailureKind.NoAnswer, WasNeverSent: false };
                    return isRejected == (rejection is not null);
                },
                () => "The link's state did not change.");
            return log.Collector.Count;
        }

        var wrongToken = new LinkRejectedException(new PeerFailure(PeerFailureKind.Refused, "peer refuses: wrong token"), "wrong token");
        var unexpectedPeer = new LinkRejectedException(
            new PeerFailure(PeerFailureKind.Unreachable, "Something else is there."), isUnexpectedPeer: true);
        Assert.Equal(1, await CountEntriesAfterAsync(wrongToken));
        Assert.Equal(1, await CountEntriesAfterAsync(wrongToken));
        Assert.Equal(2, await CountEntriesAfterAsync(unexpectedPeer));
        Assert.Equal(2, await CountEntriesAfterAsync(wrongToken));

        Assert.Equal(4, await CountEntriesAfterAsync(null));
        Assert.All(
            log.Collector.GetSnapshot().TakeLast(2), entry => Assert.StartsWith("Resolved: ", entry.Message, StringComparison.Ordinal));
        Assert.Equal(4, await CountEntriesAfterAsync(null));
        Assert.Equal(5, await CountEntriesAfterAsync(wrongToken));
    }
}
