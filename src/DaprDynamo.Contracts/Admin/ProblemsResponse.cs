namespace DaprDynamo.Contracts.Admin;

/// <summary>The problems of all members, as one node has collected them: the response of <c>GET /admin/problems</c>.</summary>
/// <param name="ByNode">
/// The problems that each node sees, by its ID. A member is missing if it has not responded to the collecting node.
/// </param>
public sealed record ProblemsResponse(IReadOnlyDictionary<string, IReadOnlyList<ClusterProblem>> ByNode);
