using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>The result of the portal's latest request for a node's diagnostics.</summary>
/// <param name="NodeId">The node's ID.</param>
/// <param name="Diagnostics">The node's measurements; null if the request failed.</param>
/// <param name="Failure">Why the request failed; null if it succeeded.</param>
/// <param name="Error">The message of the failure; null if the request succeeded.</param>
public sealed record NodeReport(string NodeId, DiagnosticsResponse? Diagnostics, ReportFailure? Failure = null, string? Error = null)
{
    /// <summary>The node's connection to a peer; null if the node has not reported it.</summary>
    public PeerDiagnostics? LinkTo(string peerId) => Diagnostics?.Peers.FirstOrDefault(peer => peer.NodeId == peerId);
}

/// <summary>The reason why the portal has no diagnostics of a node.</summary>
public enum ReportFailure
{
    /// <summary>The node runs a release before 0.3.0, which has no diagnostics.</summary>
    Unsupported,

    /// <summary>The request got no response in time.</summary>
    TimedOut,

    /// <summary>The node's Dapr sidecar responded, but could not pass the request to the node.</summary>
    OnlySidecarResponds,

    /// <summary>The portal's Dapr sidecar could not connect to the node's sidecar.</summary>
    SidecarUnreachable,

    /// <summary>Dapr's name resolution found no healthy instance of the node.</summary>
    NotFoundByDapr,

    /// <summary>The connection failed, or the response was another error.</summary>
    Failed,
}
