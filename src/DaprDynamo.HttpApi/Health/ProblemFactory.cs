using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Creates problems and their steps.</summary>
public static class ProblemFactory
{
    /// <summary>Creates a problem whose <see cref="ClusterProblem.Remedy"/> repeats its steps, for readers that know no steps.</summary>
    public static ClusterProblem Create(
        string kind, ProblemSeverity severity, string? nodeId, string title, string? detail, string impact, IReadOnlyList<RemedyStep> steps)
    {
        ClusterProblem problem = new() { Kind = kind, Severity = severity, Title = title, Impact = impact, Remedy = Join(steps) };
        return problem with { NodeId = nodeId, Detail = detail, Steps = steps };
    }

    /// <summary>Creates the warning that a member is in a condition, which is also its title.</summary>
    public static ClusterProblem Create(
        string kind, MemberCondition condition, string nodeId, string? detail, string impact, IReadOnlyList<RemedyStep> steps)
    {
        var title = MemberConditions.LabelOf(condition);
        return Create(kind, ProblemSeverity.Warning, nodeId, title, detail, impact, steps) with { Condition = condition };
    }

    /// <summary>Creates a step that runs the tool.</summary>
    /// <param name="text">The step, with <c>{0}</c> in place of the command.</param>
    public static RemedyStep Run(string text, string arguments) =>
        new(text.Replace("{0}", $"'daprdynamo {arguments}'", StringComparison.Ordinal)) { Command = $"daprdynamo {arguments}" };

    public static ClusterProblem WithSteps(this ClusterProblem problem, IReadOnlyList<RemedyStep> steps) =>
        problem with { Steps = steps, Remedy = Join(steps) };

    public static string Join(IEnumerable<RemedyStep> steps) => string.Join(' ', steps.Select(step => step.Text));
}
