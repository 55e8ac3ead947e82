using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>An immutable snapshot of all nodes' diagnostics, with the findings, which are computed once for all pages.</summary>
public sealed class ClusterDiagnostics
{
    private readonly IReadOnlyDictionary<string, IReadOnlyList<Finding>> _findings;

    private ClusterDiagnostics(IReadOnlyList<NodeReport> reports)
    {
        Reports = reports;
        _findings = DiagnosisRules.Diagnose(reports);
    }

    /// <summary>The snapshot before the first poll.</summary>
    public static ClusterDiagnostics Empty { get; } = new([]);

    /// <summary>The report of each node that has been polled, in natural ID order.</summary>
    public IReadOnlyList<NodeReport> Reports { get; }

    /// <summary>Returns a node's report; null if the node has not been polled.</summary>
    public NodeReport? ReportOf(string nodeId) => Reports.FirstOrDefault(report => report.NodeId == nodeId);

    /// <summary>Returns a node's findings, the most likely cause first.</summary>
    public IReadOnlyList<Finding> FindingsOf(string nodeId) => _findings.GetValueOrDefault(nodeId, []);

    /// <summary>Returns a node's slow or lost links that the rules cannot judge, because the peer is unreachable.</summary>
    internal List<PeerDiagnostics> ListUnexplainedLinks(string nodeId) =>
    [
        .. (ReportOf(nodeId)?.Diagnostics?.Peers ?? [])
            .Where(link => LinkRules.IsNoticeablySlow(link) && ReportOf(link.NodeId)?.Diagnostics is null),
    ];

    /// <summary>Returns the snapshot after a poll of all nodes.</summary>
    /// <param name="arrived">The reports that have arrived.</param>
    /// <param name="lateIds">The nodes whose reports are still awaited. They keep their previous reports.</param>
    internal ClusterDiagnostics With(IEnumerable<NodeReport> arrived, IReadOnlyCollection<string> lateIds)
    {
        var latest = arrived.Select(report => KeepLinksTo(lateIds, report)).Concat(lateIds.Select(ReportOf).OfType<NodeReport>());
        return new([.. latest.OrderBy(report => report.NodeId, NodePalette.NaturalOrder)]);
    }

    /// <summary>
    /// Restores a report's previous links to the late nodes. A node that has just been paused would otherwise be diagnosed with a slow
    /// link, because its peers already miss it while its own previous report shows no pause.
    /// </summary>
    private NodeReport KeepLinksTo(IReadOnlyCollection<string> lateIds, NodeReport report)
    {
        if (lateIds.Count == 0 || report.Diagnostics is not { } node)
        {
            return report;
        }

        var previous = ReportOf(report.NodeId);
        var links = node.Peers.Select(link => lateIds.Contains(link.NodeId) ? previous?.LinkTo(link.NodeId) ?? link : link);
        return report with { Diagnostics = node with { Peers = [.. links] } };
    }
}
