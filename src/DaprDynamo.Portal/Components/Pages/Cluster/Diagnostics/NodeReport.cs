using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>The result of the portal's latest request for a node's diagnostics.</summary>
/// <param name="Diagnostics">The node's measurements; null if the request failed.</param>
/// <param name="Failure">Why the request failed; null if it succeeded.</param>
/// <param name="Error">The message of the failure; null if the request succeeded.</param>
public sealed record NodeReport(string NodeId, DiagnosticsResponse? Diagnostics, ReportFailure? Failure = null, string? Error = null)
{
    /// <summary>The node's connection to a peer; null if the node has not reported it.</summary>
    public PeerDiagnostics? LinkTo(string peerId) => Diagnostics?.Peers.FirstOrDefault(peer => peer.NodeId == peerId);
}
