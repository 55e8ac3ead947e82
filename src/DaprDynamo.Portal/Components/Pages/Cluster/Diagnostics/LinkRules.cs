using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Finds slow links between nodes, by comparing heartbeat round trips with those of the cluster's faster links. A slow link is attributed
/// to the end that has more of them, so that one badly connected node does not make all its peers look faulty. A link between two
/// zones must also be much slower than usual for those zones, because their distance is no fault.
/// </summary>
internal sealed class LinkRules
{
    // A link is slow if its round trip is both noticeable and several times that of the faster links, or if it is high by any standard.
    private const double SlowerThanBaselineFactor = 5;
    private const double NoticeableRoundTripMs = 20;
    private const double HighRoundTripMs = 250;

    // No distance on Earth explains a longer round trip, even if a link has never been faster.
    private const double MaxRoundTripBetweenZonesMs = 500;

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
            let directions = new[] { one.LinkTo(other.NodeId), other.LinkTo(one.NodeId) }
            let roundTripMs = directions.Max(RoundTripMsOf)
            where roundTripMs is not null
            orderby roundTripMs
            select new Link(one.NodeId, other.NodeId, roundTripMs.Value, directions.Min(peer => peer?.ZoneRoundTripMs))).ToList();
        _baselineMs = links.Count == 0 ? 0 : links[links.Count / 4].RoundTripMs;
        var thresholdMs = Math.Clamp(SlowerThanBaselineFactor * _baselineMs, NoticeableRoundTripMs, HighRoundTripMs);
        _slowLinksByNode = links.Where(link => link.RoundTripMs >= thresholdMs && !IsExplainedByDistance(link.RoundTripMs, link.ZoneMs))
            .ToLookup(link => link.NodeId, StringComparer.Ordinal);
    }

    /// <summary>Returns whether a link is lost or slow, judging from one end alone.</summary>
    internal static bool IsNoticeablySlow(PeerDiagnostics link) =>
        RoundTripMsOf(link) is { } ms && ms >= NoticeableRoundTripMs && !IsExplainedByDistance(ms, link.ZoneRoundTripMs);

    /// <summary>Returns the finding about a node's slow links; null if none is attributed to the node.</summary>
    internal Finding? FindSlowLinks(string nodeId)
    {
        var slow = _slowLinksByNode[nodeId].OrderBy(link => link.PeerId, NodePalette.NaturalOrder).ToList();
        if (!slow.Exists(link => _slowLinksByNode[link.PeerId].Count() <= slow.Count))
        {
            return null;
        }

        var named = string.Join(", ", slow.Take(MaxNamedPeers).Select(Describe));
        var unnamed = slow.Count > MaxNamedPeers ? $" and {slow.Count - MaxNamedPeers} more" : "";
        var comparison = _baselineMs < HighRoundTripMs ? $" The cluster's faster links take {Describe(_baselineMs)}." : "";
        return new Finding(
            Cause.SlowLink, $"Heartbeat round trips are slow between this node and {named}{unnamed}.{comparison} Neither end is paused.");
    }

    /// <summary>Returns whether a link connects two zones, and takes less than twice or not noticeably more than usual for them.</summary>
    private static bool IsExplainedByDistance(double roundTripMs, double? zoneRoundTripMs) => zoneRoundTripMs is { } usualMs
        && roundTripMs < Math.Min(usualMs + Math.Max(usualMs, NoticeableRoundTripMs), MaxRoundTripBetweenZonesMs);

    /// <summary>Returns the median round trip; infinity if the peer does not respond, and null if there are too few samples.</summary>
    private static double? RoundTripMsOf(PeerDiagnostics? peer) => peer switch
    {
        { IsSuspect: true } => double.PositiveInfinity,
        { RoundTrip: { SampleCount: >= DiagnosisRules.MinSampleCount } roundTrip } => roundTrip.P50Ms,
        _ => null,
    };

    private static string Describe(Link link) => link.ZoneMs is { } usualMs and < MaxRoundTripBetweenZonesMs
        ? $"{link.PeerId} ({Describe(link.RoundTripMs)}; usually {Describe(usualMs)} between these zones)"
        : $"{link.PeerId} ({Describe(link.RoundTripMs)})";

    private static string Describe(double roundTripMs) =>
        double.IsInfinity(roundTripMs) ? "no response" : DiagnosticsFormat.Milliseconds(roundTripMs);

    /// <summary>A link as one of its ends sees it.</summary>
    /// <param name="NodeId">This end.</param>
    /// <param name="PeerId">The other end.</param>
    /// <param name="RoundTripMs">The median round trip of the slower direction; infinity if an end gets no response.</param>
    /// <param name="ZoneMs">The usual round trip between the zones of the two ends; null if they are in the same zone.</param>
    private sealed record Link(string NodeId, string PeerId, double RoundTripMs, double? ZoneMs);
}
