using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Finds slow links between nodes, by comparing heartbeat round trips with those of the cluster's faster links. A slow link is attributed
/// to the end that has more of them, so that one badly connected node does not make all its peers look faulty.
/// </summary>
internal sealed class LinkRules
{
    // A link is slow if its round trip is both noticeable and several times that of the faster links, or if it is high by any standard.
    private const double SlowerThanBaselineFactor = 5;
    private const double NoticeableRoundTripMs = 20;
    private const double HighRoundTripMs = 250;

    private const int MaxNamedPeers = 4;

    // The round trip at the lower quartile of the links, which is unaffected by one node's links even in a cluster of three.
    private readonly double _baselineMs;
    private readonly ILookup<string, Link> _slowLinksByNode;

    /// <param name="running">The reports of the nodes that have no stall or sidecar outage. Only the links among them are judged.</param>
    internal LinkRules(IReadOnlyList<NodeReport> running)
    {
        var links = (
            from one in running
            from other in running
            let roundTripMs = SlowerOf(one.LinkTo(other.NodeId), other.LinkTo(one.NodeId))
            where roundTripMs is not null
            orderby roundTripMs
            select new Link(one.NodeId, other.NodeId, roundTripMs.Value)).ToList();
        _baselineMs = links.Count == 0 ? 0 : links[links.Count / 4].RoundTripMs;
        var thresholdMs = Math.Clamp(SlowerThanBaselineFactor * _baselineMs, NoticeableRoundTripMs, HighRoundTripMs);
        _slowLinksByNode = links.Where(link => link.RoundTripMs >= thresholdMs).ToLookup(link => link.NodeId, StringComparer.Ordinal);
    }

    /// <summary>Returns the finding about a node's slow links; null if none is attributed to the node.</summary>
    internal Finding? FindSlowLinks(string nodeId)
    {
        var slow = _slowLinksByNode[nodeId].OrderBy(link => link.PeerId, NodePalette.NaturalOrder).ToList();
        if (!slow.Exists(link => _slowLinksByNode[link.PeerId].Count() <= slow.Count))
        {
            return null;
        }

        var named = string.Join(", ", slow.Take(MaxNamedPeers).Select(link => $"{link.PeerId} ({Describe(link.RoundTripMs)})"));
        var unnamed = slow.Count > MaxNamedPeers ? $" and {slow.Count - MaxNamedPeers} more" : "";
        var comparison = _baselineMs < HighRoundTripMs ? $" The cluster's faster links take {Describe(_baselineMs)}." : "";
        return new Finding(
            Cause.SlowLink, $"Heartbeat round trips are slow between this node and {named}{unnamed}.{comparison} Neither end is paused.");
    }

    private static double? SlowerOf(PeerDiagnostics? outbound, PeerDiagnostics? inbound) =>
        new[] { RoundTripMsOf(outbound), RoundTripMsOf(inbound) }.Max();

    /// <summary>Returns the median round trip; infinity if the peer does not respond, and null if there are too few samples.</summary>
    private static double? RoundTripMsOf(PeerDiagnostics? peer) => peer switch
    {
        { IsSuspect: true } => double.PositiveInfinity,
        { RoundTrip: { SampleCount: >= DiagnosisRules.MinSampleCount } roundTrip } => roundTrip.P50Ms,
        _ => null,
    };

    private static string Describe(double roundTripMs) =>
        double.IsInfinity(roundTripMs) ? "no response" : DiagnosticsFormat.Milliseconds(roundTripMs);

    /// <summary>A link as one of its ends sees it. The round trip is that of the slower direction.</summary>
    private sealed record Link(string NodeId, string PeerId, double RoundTripMs);
}
