using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;

namespace DaprDynamo.Cluster;

/// <summary>
/// Groups the components through which the node reaches its peers, for the classes that wire up the node. Other classes receive only the
/// components that they use.
/// </summary>
/// <param name="Client">Sends requests, and updates the failure detector and the status table from the responses.</param>
/// <param name="Detector">Tracks which peers respond, and how fast.</param>
/// <param name="Statuses">The peers' latest heartbeat responses.</param>
/// <param name="RoundTrips">The round-trip times of recent heartbeats.</param>
internal sealed record PeerServices(
    ReplicaClient Client, FailureDetector Detector, PeerStatusTable Statuses, RoundTripTable RoundTrips, BrokenLinkDetector Links,
    LargeMessageCheck LargeMessages, ReportExchange Reports, OwnClaim Claim, ProcessGate Processes, IReplicaTransport Transport)
{
    internal static PeerServices Create(NodeContext node, LocalReplica local, IReplicaTransport network)
    {
        var detector = new FailureDetector(
            node.SelfId,
            node.Time,
            TimeSpan.FromMilliseconds(node.Options.MinHedgeDelayMs),
            TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs));
        var statuses = new PeerStatusTable(node.Time);
        var claim = new OwnClaim(node, statuses);
        var transport = new ClaimingTransport(node.Members, claim, network);
        var largeMessages = new LargeMessageCheck(node, transport, detector, statuses);
        var links = new BrokenLinkDetector(node, detector, statuses, largeMessages);
        var client = new ReplicaClient(node, local, transport, detector, statuses, largeMessages);
        var reports = new ReportExchange(node, client, detector, statuses);
        var processes = new ProcessGate(node, claim, client, detector, statuses);
        return new(client, detector, statuses, new RoundTripTable(node.Time), links, largeMessages, reports, claim, processes, transport);
    }
}
