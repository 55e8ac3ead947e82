using System.Globalization;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.Node.Health;

/// <summary>Finds the faults that a node detects in its own code: violated invariants, and background loops that do not work.</summary>
internal static class SelfCheckRules
{
    internal static IEnumerable<ClusterProblem> List(NodeFacts facts) =>
        new[] { FindViolation(facts), FindStalledLoops(facts) }.OfType<ClusterProblem>();

    private static ClusterProblem? FindViolation(NodeFacts facts) => facts.Violations is not { } violations ? null : Create(
        InvariantViolated, Critical, facts.NodeId, "An internal invariant was violated",
        detail: string.Create(
            CultureInfo.InvariantCulture,
            $"{violations.Count} since the start. The latest, at {violations.LatestAt:u}: {violations.Latest}"),
        impact: "The operation failed instead of storing a wrong state. Further operations may fail too.",
        [new("Report this bug with the node's log, then restart the node.")]);

    private static ClusterProblem? FindStalledLoops(NodeFacts facts)
    {
        var stalled = (facts.Diagnostics.Loops ?? []).Where(loop => loop.IsStuck || loop.IsFailing).ToList();
        return stalled.Count == 0 ? null : Create(
            LoopStalled, Warning, facts.NodeId, "Background work is stuck or failing",
            detail: string.Join(' ', stalled.Select(Describe)),
            impact: "The work of these loops, such as repairing replicas or freeing disk space, is not being done.",
            [new("Look for the cause in the node's log, and check its disk."), new("If neither shows one, restart the node.")]);
    }

    private static string Describe(LoopDiagnostics loop) => loop.IsStuck
        ? $"The loop {loop.Name} has made no progress for {(int)BackgroundLoop.StuckAfter.TotalMinutes} minutes or more."
        : $"The loop {loop.Name} has failed {loop.FailureCount} times in a row.";
}
