using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.Components;

/// <summary>A cluster's identity and members. The property names are those of the saved file.</summary>
/// <param name="ClusterId">The cluster ID. A server at a member's address must return it before it gets a request.</param>
/// <param name="Nodes">The members.</param>
internal sealed record ClusterMembers(string ClusterId, IReadOnlyList<NodeResponse> Nodes);
