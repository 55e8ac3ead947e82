using System.Text.Json.Serialization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>What a <see cref="HealthReason"/> means for the record of incidents.</summary>
public enum ReasonKind
{
    /// <summary>A problem that is no outage, and so starts no incident.</summary>
    Notice,

    /// <summary>A node is down for its turn in a rolling restart.</summary>
    PlannedRestart,

    /// <summary>A node or its disk does not work now.</summary>
    Fault,

    /// <summary>Requests have failed repeatedly. Only earlier portals stored this kind.</summary>
    Failures,

    /// <summary>Requests were rejected repeatedly. Only earlier portals stored this kind.</summary>
    Rejections,
}

/// <summary>One reason why the cluster is not healthy.</summary>
/// <param name="Text">The cause, without a final period.</param>
/// <param name="Href">The relative URL of the page with details.</param>
public sealed record HealthReason(string Text, string Href)
{
    /// <summary>What the operator should do, as sentences; null if nothing is needed.</summary>
    public string? Remedy { get; init; }

    /// <summary>The <see cref="Remedy"/> as steps.</summary>
    public IReadOnlyList<RemedyStep> Steps { get; init; } = [];

    /// <summary>Whether the reason is part of an incident.</summary>
    public ReasonKind Kind { get; init; }

    /// <summary>The nodes that have the fault.</summary>
    public IReadOnlyList<string> NodeIds { get; init; } = [];

    /// <summary>The problem's <see cref="ClusterProblem.Kind"/>; null in the history of earlier portals.</summary>
    public string? ProblemKind { get; init; }

    public ProblemSeverity Severity { get; init; }

    /// <summary>The effect on applications, as sentences; null in the history of earlier portals.</summary>
    public string? Impact { get; init; }

    /// <summary>The evidence, as sentences. In the history of earlier portals, it is null or includes the impact.</summary>
    public string? Explanation { get; init; }

    internal HealthReason WithRemedy(string step) => this with { Remedy = step, Steps = [new(step)] };
}

/// <summary>A kind of request that does not work as clients expect.</summary>
/// <param name="Headline">What fails and where, without a final period.</param>
/// <param name="Detail">The affected requests, as sentences.</param>
/// <param name="Evidence">What the requests lack; null in the history of earlier portals, where the detail includes it.</param>
public sealed record Impact(string Headline, string Detail, string? Evidence = null);

/// <summary>
/// The <see cref="ClusterAssessment"/> in the form that pages show and the history stores: a verdict, the requests that fail, and the other
/// problems with their remedies. Problems that are only informative are left to the nodes' pages.
/// </summary>
/// <param name="Level">The verdict.</param>
/// <param name="Reasons">The causes, most severe first; empty if the cluster is healthy.</param>
public sealed record ClusterHealth(HealthLevel Level, IReadOnlyList<HealthReason> Reasons)
{
    private const string ClusterPagePath = "cluster";

    /// <inheritdoc cref="ClusterAssessment.Effect"/>
    public string? Effect { get; init; }

    /// <summary>How far the cluster has formed; null unless it is starting.</summary>
    public string? StartProgress { get; init; }

    /// <summary>Whether a node can fail without making keys unavailable.</summary>
    public DataSafety Safety { get; init; } = DataSafety.Checking;

    /// <summary>What fails, widest first. The JSON name is the one in the history of release 0.3.0.</summary>
    [JsonPropertyName("ConditionalWriteOutages")]
    public IReadOnlyList<Impact> Impacts { get; init; } = [];

    /// <summary>The source of this health; null in a snapshot from the history.</summary>
    internal ClusterAssessment? Assessment { get; init; }

    /// <summary>Merges the nodes' problems; returns null while the cluster may be healthy, but a node has yet to respond.</summary>
    /// <param name="ofPortal">The portal's own problems, besides its errors.</param>
    public static ClusterHealth? Evaluate(ClusterSnapshot cluster, RecentErrors errors, params IEnumerable<ClusterProblem> ofPortal)
    {
        var assessment = cluster.Assess().With(errors.ListProblemsOfPortal().Concat(ofPortal));
        var isIncomplete = cluster.Ring is null || cluster.Nodes.Values.Any(node => node.Feed == FeedState.Connecting);
        var progress = ClusterStart.DescribeProgress(cluster);
        if (assessment.Level == HealthLevel.Healthy && isIncomplete && progress is null)
        {
            return null;
        }

        var problems = assessment.Problems.Where(problem => problem.Severity > ProblemSeverity.Info).ToList();
        var reasons = cluster is { ErrorKind: ClusterErrorKind.TokenRejected, Error: { } error }
            ? [DescribeRejectedToken(error)]
            : problems.Where(problem => !IsImpact(problem)).Select(problem => ToReason(problem, cluster, errors));
        return new(assessment.Level, [.. reasons])
        {
            Impacts = [.. problems.Where(IsImpact).Select(problem => new Impact(problem.Title, problem.Impact, problem.Detail))],
            Assessment = assessment,
            Effect = assessment.Effect,
            Safety = DataSafety.Of(cluster),
            StartProgress = progress,
        };
    }

    private static HealthReason DescribeRejectedToken(string error) =>
        new HealthReason(error.TrimEnd('.'), ClusterPagePath) { Kind = ReasonKind.Fault, Impact = "Applications are not affected." }
            .WithRemedy("Set it to the nodes' Dynamo:ClusterToken, and restart the portal.");

    private static bool IsImpact(MergedProblem problem) => problem.GetRole() == ProblemRole.Consequence && problem.NodeIds.Count == 0;

    private static HealthReason ToReason(MergedProblem problem, ClusterSnapshot cluster, RecentErrors errors)
    {
        var callers = problem.Kind == ClusterProblemKinds.RequestsRejected ? errors.DescribeRejections() : null;
        var isFault = problem.Severity == ProblemSeverity.Outage || problem.GetRole() == ProblemRole.Fault;
        var reason = new HealthReason(problem.FormatHeadline(), HrefOf(problem))
        {
            Kind = isFault ? ReasonKind.Fault : ReasonKind.Notice,
            NodeIds = problem.Kind == ClusterAssessment.UnreachableKind ? [.. cluster.Nodes.Keys] : problem.NodeIds,
            ProblemKind = problem.Kind,
            Severity = problem.Severity,
            Explanation = string.Join(' ', new[] { problem.Detail, callers }.OfType<string>()),
            Impact = problem.Impact,
            Remedy = problem.Remedy,
            Steps = problem.Steps,
        };
        var isPlanned = problem is { Kind: ClusterProblemKinds.MemberDown, NodeIds: [var nodeId] } && nodeId == cluster.RestartingNodeId;
        return !isPlanned ? reason : reason.WithRemedy("The rolling restart continues when the node is ready again.") with
        {
            Text = $"Restarting as planned: {cluster.RestartingNodeId}",
            Kind = ReasonKind.PlannedRestart,
            Explanation = null,
            Impact = null,
        };
    }

    private static string HrefOf(MergedProblem problem) => (problem.GetRole(), problem.NodeIds) switch
    {
        (ProblemRole.Errors, _) => "traces?failures=1",
        (not ProblemRole.DataLoss, [var nodeId]) => HealthWording.PathOf(nodeId),
        _ => ClusterPagePath,
    };
}
