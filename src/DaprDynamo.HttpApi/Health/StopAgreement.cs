using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// Decides which nodes may be shown as safe to stop. A node's own "safe" can predate a fault, so it counts only if every member that
/// responds has a fresh report, and all fresh reports name the same faults and ring changes.
/// </summary>
internal static class StopAgreement
{
    /// <param name="fresh">The reports that are not stale, by node ID.</param>
    /// <param name="hasQuorums">Whether every partition has enough available copies.</param>
    internal static Dictionary<string, SafetyResponse> Decide(
        Dictionary<string, MemberCondition> conditions, Dictionary<string, HealthReport> fresh, List<ClusterProblem> problems,
        bool hasQuorums)
    {
        var respondingIds = conditions.Where(member => member.Value < MemberCondition.NotResponding).Select(member => member.Key).ToList();
        var affectedIds = conditions.Where(member => Matters(member.Value)).Select(member => member.Key).ToHashSet();
        var isAgreed = respondingIds.TrueForAll(fresh.ContainsKey) && fresh.Values.All(report => affectedIds.SetEquals(
            report.Problems!.Where(problem => Matters(problem.Condition)).Select(problem => problem.NodeId!)));
        var handshakes = problems.Where(problem => problem.Kind == ClusterProblemKinds.TlsHandshakeFailed)
            .ToLookup(problem => problem.NodeId, problem => problem.Detail ?? problem.Title);
        return respondingIds.ToDictionary(nodeId => nodeId, nodeId => fresh.GetValueOrDefault(nodeId) switch
        {
            { Stop: { Verdict: SafetyVerdict.Unsafe } own } => own,
            _ when !hasQuorums => Create(SafetyVerdict.Unsafe, "Some partitions already have too few copies."),
            _ when handshakes.Contains(nodeId) =>
                Create(SafetyVerdict.Unsafe, [$"{nodeId} could not reconnect after a restart.", .. handshakes[nodeId]]),
            { Stop: { } own } when isAgreed || own.Verdict != SafetyVerdict.Safe => own,
            _ => Create(SafetyVerdict.Unknown),
        });
    }

    private static bool Matters(MemberCondition? condition) => condition is { } known && (known.IsFault() || known.IsChange());

    private static SafetyResponse Create(SafetyVerdict verdict, params IReadOnlyList<string> reasons) =>
        new() { Verdict = verdict, PartitionsAtRisk = [], Reasons = reasons };
}
