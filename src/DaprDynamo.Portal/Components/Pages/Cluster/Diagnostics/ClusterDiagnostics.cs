using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>An immutable snapshot of all nodes' diagnostics.</summary>
public sealed class ClusterDiagnostics
{
    private ClusterDiagnostics(IReadOnlyList<NodeReport> reports) => Reports = reports;

    /// <summary>The snapshot before the first poll.</summary>
    public static ClusterDiagnostics Empty { get; } = new([]);

    /// <summary>The report of each node that has been polled, in natural ID order.</summary>
    public IReadOnlyList<NodeReport> Reports { get; }

    /// <summary>Returns a node's report; null if the node has not been polled.</summary>
    public NodeReport? ReportOf(string nodeId) => Reports.FirstOrDefault(report => report.NodeId == nodeId);

    /// <summary>Returns the snapshot after a poll of all nodes.</summary>
    /// <param name="arrived">The reports that have arrived.</param>
    /// <param name="lateIds">The nodes whose reports are still awaited. They keep their previous reports.</param>
    internal ClusterDiagnostics With(IEnumerable<NodeReport> arrived, IReadOnlyCollection<string> lateIds) =>
        new([.. arrived.Concat(lateIds.Select(ReportOf).OfType<NodeReport>()).OrderBy(report => report.NodeId, NodePalette.NaturalOrder)]);
}
