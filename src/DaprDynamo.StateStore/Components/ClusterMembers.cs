using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.Components;

/// <summary>A cluster's identity and members. The property names are those of the saved file.</summary>
/// <param name="ClusterId">The cluster ID. Requests carry it, so a node of another cluster at a member's address rejects them.</param>
/// <param name="Nodes">The members.</param>
internal sealed record ClusterMembers(string ClusterId, IReadOnlyList<NodeResponse> Nodes);
