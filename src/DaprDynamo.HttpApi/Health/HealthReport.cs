using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The result of asking one node about its health: what it has reported at one moment, or why that is unavailable.</summary>
public sealed record HealthReport(string NodeId)
{
    /// <summary>The kind of problem for a node that may be working, but whose problems are unknown.</summary>
    public const string UncheckedKind = "unchecked";

    /// <summary>Whether the node has said that it can stop; null if it has not said.</summary>
    public SafetyResponse? Stop { get; init; }

    /// <summary>Whether the node is slow to send the next report, so that this one may be outdated.</summary>
    public bool IsStale { get; init; }

    /// <summary>The node's problems; null if they are unknown.</summary>
    internal IReadOnlyList<ClusterProblem>? Problems { get; init; }

    internal IReadOnlyList<int> IncompletePartitions { get; private init; } = [];

    internal ClusterProblem? Obstacle { get; private init; }

    internal IEnumerable<ClusterProblem> OwnProblems => Problems?.Where(problem => problem.NodeId == NodeId) ?? [];

    internal bool IsDown => Obstacle?.Condition == MemberCondition.NotResponding;

    public static HealthReport Of(string nodeId, IEnumerable<ClusterProblem> problems) => new(nodeId) { Problems = [.. problems] };

    public static HealthReport Of(string nodeId, StatsResponse stats) => stats.Problems is { } problems
        ? Of(nodeId, problems) with { Stop = stats.Stop, IncompletePartitions = stats.ConditionalWrites?.IncompletePartitions ?? [] }
        : Unchecked(nodeId, $"The statistics of {nodeId} do not list its problems.", "Upgrade the node.");

    /// <summary>Describes a node that cannot be asked. Its unknown problems must not pass for health.</summary>
    public static HealthReport Unchecked(string nodeId, string detail, string remedy) => new(nodeId)
    {
        Obstacle = ProblemFactory.Create(
            UncheckedKind, ProblemSeverity.Warning, nodeId, "Not checked", detail,
            impact: "Lost records, a nearly full disk and other problems there are not shown.", [new(remedy)]),
    };

    /// <summary>Describes a node whose statistics could not be read, or that cannot be asked and does not respond to its peers.</summary>
    public static HealthReport Down(string nodeId, ReportFailure? failure = null, string? error = null)
    {
        var (cause, remedy) = failure switch
        {
            ReportFailure.TimedOut =>
                ("paused or cut off", "Resume a suspended process or machine, and check the network. Otherwise restart the node."),
            ReportFailure.OnlySidecarResponds =>
                ("only its sidecar does", "Check that the node is running, and listens on the sidecar's app port."),
            ReportFailure.SidecarUnreachable => ("sidecar unavailable", "Check that the node's machine and its Dapr sidecar are running."),
            ReportFailure.NotFoundByDapr => (
                "not found by Dapr",
                $"Check that the node, its sidecar and any Consul agent are running. {ReportFailures.LostRegistrationAdvice}"),
            _ => (null, "Check that the node is running, and that its address can be reached from here."),
        };

        // Dapr's messages do not end with a period.
        var problem = ProblemFactory.Create(
            ClusterProblemKinds.MemberDown, MemberCondition.NotResponding, nodeId, detail: error is null ? null : $"{error.TrimEnd('.')}.",
            impact: "Its state is unknown. No other member reports it as down.", [new(remedy)]);
        return new(nodeId) { Obstacle = cause is null ? problem : problem with { Title = $"{problem.Title} ({cause})" } };
    }
}
