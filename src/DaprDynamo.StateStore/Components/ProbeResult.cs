using DaprDynamo.Client;

namespace DaprDynamo.StateStore.Components;

/// <summary>The responses of the nodes that a component lists.</summary>
/// <param name="Clusters">One entry for each cluster whose members a node listed. Nodes that are not ready, and proxies, list none.</param>
/// <param name="Failure">Null if a node accepted the token, even if the cluster is currently overloaded or lacks replicas.</param>
internal sealed record ProbeResult(IReadOnlyList<ClusterMembers> Clusters, DaprDynamoException? Failure)
{
    /// <summary>The client that the token belongs to, as the nodes name it; null if none did.</summary>
    internal string? ClientName { get; init; }

    /// <summary>The members of the listed nodes' cluster; null if it is unknown or ambiguous.</summary>
    internal ClusterMembers? Members => Clusters is [var only] ? only : null;

    /// <summary>Whether nodes have confirmed that both probes' tokens have the same rights, as the values of a rotated token do.</summary>
    internal bool HasSameRightsAs(ProbeResult other) => ClientName is not null && ClientName == other.ClientName;
}
