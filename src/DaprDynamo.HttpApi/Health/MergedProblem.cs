using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>All reports of a <see cref="ClusterProblem"/> that have the same kind and title.</summary>
/// <param name="NodeIds">The nodes that have the problem; empty if it concerns the whole cluster.</param>
/// <param name="Detail">The evidence of the first few reports; null if they have none.</param>
public sealed record MergedProblem(
    string Kind, ProblemSeverity Severity, string Title, IReadOnlyList<string> NodeIds, string? Detail, string Impact,
    IReadOnlyList<RemedyStep> Steps, MemberCondition? Condition)
{
    public string Remedy => ProblemFactory.Join(Steps);

    /// <summary>Returns the title with the nodes, such as "Disk nearly full: node-1 and node-2".</summary>
    public string FormatHeadline() => NodeIds.Count == 0 || IsSymptom() ? Title : $"{Title}: {ProblemText.ListNodes(NodeIds)}";

    // The nodes that receive such requests are rarely their cause. After an outage, they are the survivors.
    private bool IsSymptom() =>
        Kind is ClusterProblemKinds.RequestsFailing or ClusterProblemKinds.RequestsSlow or ClusterProblemKinds.RequestsRejected;
}
