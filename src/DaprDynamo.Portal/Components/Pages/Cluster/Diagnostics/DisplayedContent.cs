using System.Collections.Concurrent;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Describes as a text what a page displays of the diagnostics, so that the page renders only when that text changes. Each text is built
/// once for all open pages. Thread-safe.
/// <para>
/// Figures such as CPU usage and round trips follow the load of the machine even if the cluster does nothing, so no tolerance keeps them
/// still. The texts of an idle cluster therefore omit the figures, and pages say that these are paused.
/// </para>
/// </summary>
internal sealed class DisplayedContent(ClusterDiagnostics diagnostics)
{
    // The node ID is null for the Cluster page.
    private readonly ConcurrentDictionary<(string? NodeId, bool IsIdle), string> _texts = new();

    /// <summary>
    /// Returns whether the cluster has had no request in the last minute, and is not moving partitions. A cluster that the portal cannot
    /// read does not count as idle, because its requests are unknown.
    /// </summary>
    internal static bool IsIdle(PortalSnapshot snapshot) =>
        RecentActivity.Of(snapshot) is null && snapshot.Cluster is { Error: null, Ring: not { IsChanging: true } };

    internal string OfClusterPage(bool isIdle) =>
        _texts.GetOrAdd((null, isIdle), _ => Join(diagnostics.Reports.SelectMany(report => ListRow(report, isIdle)).Append(isIdle)));

    // The text for an unknown node is not cached, because its ID comes from the URL.
    internal string OfNodePage(string nodeId, bool isIdle) => diagnostics.ReportOf(nodeId) is { } report
        ? _texts.GetOrAdd((nodeId, isIdle), _ => Join(ListNodePage(report, isIdle)))
        : Join(ListLikeliestCauses());

    private static string Join(IEnumerable<object?> parts) => string.Join('\n', parts);

    private static string DescribeLink(NodeReport sender, string peerId, bool isIdle)
    {
        var cell = RoundTripCell.Of(sender, peerId);
        return isIdle ? cell.CssClass : $"{cell.CssClass} {cell.Description}";
    }

    private IEnumerable<object?> ListRow(NodeReport report, bool isIdle) =>
    [
        report with { Diagnostics = null },
        .. diagnostics.FindingsOf(report.NodeId).Select(finding => finding.Title),
        diagnostics.HasBadLinkToOldNode(report.NodeId),
        report.Diagnostics?.Sidecar,
        isIdle ? null : DiagnosticsFormat.MedianFsync(report.Diagnostics?.Disk),
        .. diagnostics.Reports.Select(peer => DescribeLink(report, peer.NodeId, isIdle)),
    ];

    private IEnumerable<object?> ListNodePage(NodeReport report, bool isIdle) =>
    [
        report.Failure,
        .. diagnostics.FindingsOf(report.NodeId),
        .. diagnostics.FindingsOf(report.NodeId).Count == 0 ? ListLikeliestCauses() : [],
        .. report.Diagnostics is { } node ? ListEvidence(report, node, isIdle) : [],
    ];

    private IEnumerable<object?> ListLikeliestCauses() =>
        diagnostics.Reports.SelectMany(report => diagnostics.FindingsOf(report.NodeId).Take(1).Select(it => $"{report.NodeId} {it.Cause}"));

    private IEnumerable<object?> ListEvidence(NodeReport report, DiagnosticsResponse node, bool isIdle) =>
    [
        isIdle ? null : (node.Process, node.Disk),
        node.Process.LatestLongPause,
        node.Sidecar,
        .. node.Warnings,
        .. diagnostics.ListUnexplainedLinks(report.NodeId).Select(link => link.NodeId),
        .. diagnostics.Reports.Select(peer =>
            $"{peer.NodeId} {peer.Failure} {DescribeLink(report, peer.NodeId, isIdle)} {DescribeLink(peer, report.NodeId, isIdle)}"),
        .. node.Settings.Select(setting => $"{setting.Key} {setting.Value}"),
        .. SettingDifference.Find(node.Settings, diagnostics.Reports).SelectMany(difference =>
            difference.OtherValues.Select(nodeIds => $"{difference.Key} {nodeIds.Key} {string.Join(' ', nodeIds)}")),
    ];
}
