using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The result of asking one node for its problems: its list, or the reason why the list is unavailable.</summary>
public sealed record NodeProblems
{
    /// <summary>The kind of problem for a node that may be working, but whose list is unknown.</summary>
    public const string UncheckedKind = "unchecked";

    private NodeProblems(string nodeId) => NodeId = nodeId;

    internal string NodeId { get; }

    /// <summary>The node's list; null if an <see cref="Obstacle"/> hides it.</summary>
    internal IReadOnlyList<ClusterProblem>? Reported { get; init; }

    internal ClusterProblem? Obstacle { get; private init; }

    public bool IsDown => Obstacle?.Kind == ClusterProblemKinds.MemberDown;

    public static NodeProblems Of(string nodeId, IReadOnlyList<ClusterProblem> problems) =>
        new(nodeId) { Reported = [.. problems.Select(NameDeadNode)] };

    /// <summary>Takes the list from a node's statistics.</summary>
    public static NodeProblems Of(string nodeId, StatsResponse stats)
    {
        ArgumentNullException.ThrowIfNull(stats);
        return stats.Problems is { } problems
            ? Of(nodeId, problems)
            : Unchecked(
                nodeId, $"{nodeId} runs release {stats.Version}. The tool and the portal need 0.5.0 or later.", "Upgrade the node.");
    }

    /// <summary>Describes a node that cannot be asked. Its unknown problems must not pass for health.</summary>
    public static NodeProblems Unchecked(string nodeId, string detail, string remedy) => new(nodeId)
    {
        Obstacle = new()
        {
            Kind = UncheckedKind,
            Severity = ProblemSeverity.Warning,
            NodeId = nodeId,
            Title = "Not checked",
            Detail = detail,
            Impact = "Lost records, a nearly full disk and other problems there are not shown.",
            Remedy = remedy,
        },
    };

    /// <summary>Describes a node whose statistics could not be read, or that cannot be asked and does not respond to its peers.</summary>
    public static NodeProblems Down(string nodeId, ReportFailure? failure = null, string? error = null)
    {
        var (title, remedy) = failure switch
        {
            ReportFailure.TimedOut =>
                ("Paused or cut off", "Resume a suspended process or machine, and check the network. Otherwise restart the node."),
            ReportFailure.OnlySidecarResponds =>
                ("Only the sidecar responds", "Check that the node is running, and listens on the sidecar's app port."),
            ReportFailure.SidecarUnreachable => ("Sidecar unavailable", "Check that the node's machine and its Dapr sidecar are running."),
            ReportFailure.NotFoundByDapr => (
                "Not found by Dapr",
                "Check that the node, its sidecar and any Consul agent are running. If the agent lost its data, restart the sidecar."),
            _ => ("Not responding", "Check that the node is running, and that its address can be reached from here."),
        };
        return new(nodeId)
        {
            Obstacle = new()
            {
                Kind = ClusterProblemKinds.MemberDown,
                Severity = ProblemSeverity.Warning,
                NodeId = nodeId,
                Title = title,

                // Dapr's messages do not end with a period.
                Detail = error is null ? null : $"{error.TrimEnd('.')}.",
                Impact = "Its state is unknown. No other member reports it as down.",
                Remedy = remedy,
            },
        };
    }

    /// <summary>During an upgrade, nodes of 0.5.0 report a command with a placeholder.</summary>
    private static ClusterProblem NameDeadNode(ClusterProblem problem) => problem.Kind == ClusterProblemKinds.MemberDown
        ? problem with { Remedy = problem.Remedy.Replace("remove NODE'", $"remove {problem.NodeId}'", StringComparison.Ordinal) }
        : problem;
}
