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

    /// <summary>Returns the snapshot after a poll of all nodes; this instance if nothing has changed materially.</summary>
    internal ClusterDiagnostics With(IEnumerable<NodeReport> latest)
    {
        var exact = new ClusterDiagnostics([.. latest.OrderBy(report => report.NodeId, NodePalette.NaturalOrder)]);
        var reports = exact.Reports.Select(Smooth).ToList();
        var smoothed = reports.SequenceEqual(Reports) ? this : new ClusterDiagnostics(reports);

        // A figure can cross a rule's threshold with a change that is too small to display. The causes must follow the exact figures.
        return smoothed.ListCauses().SequenceEqual(exact.ListCauses()) ? smoothed : exact;
    }

    private IEnumerable<(string NodeId, Cause Cause)> ListCauses() =>
        Reports.SelectMany(report => FindingsOf(report.NodeId).Select(finding => (report.NodeId, finding.Cause)));

    private NodeReport Smooth(NodeReport report) => report.Diagnostics is { } latest
        ? report with { Diagnostics = ReportSmoothing.Apply(ReportOf(report.NodeId)?.Diagnostics, latest) }
        : report;
}
