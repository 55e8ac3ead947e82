using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// Turns the nodes' lists of problems into one. The nodes decide what a problem is. Merging only drops reports that another node knows
/// better. For a node without a list, it applies the nodes' <see cref="ClusterRules"/> to the member list.
/// </summary>
internal static class ProblemMerger
{
    private const int MaxDetails = 3;

    /// <summary>The kinds of problem that explain another one of the same node, which is then not shown.</summary>
    private static readonly Dictionary<string, string> SymptomByCause = new(StringComparer.Ordinal)
    {
        [ClusterProblemKinds.NotServing] = ClusterProblemKinds.NotReady,
        [ClusterProblemKinds.NoQuorum] = ClusterProblemKinds.NotReady,
        [ClusterProblemKinds.DiskFull] = ClusterProblemKinds.DiskNearlyFull,

        // These hide a slow link: heartbeats to a node that does not run, or waits for a processor, are slow whatever the network does.
        [ClusterProblemKinds.MemberDown] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.SidecarUnavailable] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.ProcessStalled] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.HostBusy] = ClusterProblemKinds.SlowLink,
    };

    /// <summary>Returns the single reports that remain after the comparison of the nodes' views.</summary>
    internal static IEnumerable<ClusterProblem> SelectCredible(IReadOnlyList<HealthReport> nodes)
    {
        // A stale report vouches for nothing: the last one of a node that has just frozen says that all is well.
        var current = nodes.Where(node => node is { IsDown: false, IsStale: false }).ToList();
        var isAnyServing = !current.TrueForAll(HasOutage);
        var isAnyConnected = !current.TrueForAll(IsCutOff);
        var reported =
            from node in nodes
            from problem in node.Problems ?? []
            where IsFirstHand(problem, node) || !(isAnyConnected && IsCutOff(node))
            select isAnyServing && IsUnconfirmed(problem, current) ? AsDisagreement(problem) : Rate(problem, isAnyServing);

        // Report a node that is down with the observer's own error, which says more than its peers' missed heartbeats.
        var downIds = nodes.Where(node => node.IsDown).Select(node => node.NodeId).ToList();
        var byIsObserved = reported.ToLookup(
            problem => problem.Kind == ClusterProblemKinds.MemberDown && downIds.Contains(problem.NodeId!));
        var obstacles = nodes.Select(node => node.Obstacle).OfType<ClusterProblem>()
            .Select(obstacle => Combine(obstacle, byIsObserved[true].FirstOrDefault(problem => problem.NodeId == obstacle.NodeId)));
        List<ClusterProblem> all = [.. obstacles, .. byIsObserved[false]];

        // A node's own report explains a symptom even if it is shown as a disagreement.
        var explained = all.Concat(nodes.SelectMany(node => node.OwnProblems)).Where(cause => SymptomByCause.ContainsKey(cause.Kind))
            .Select(cause => (SymptomByCause[cause.Kind], cause.NodeId)).ToHashSet();
        return all.Where(problem => !explained.Contains((problem.Kind, problem.NodeId)));
    }

    /// <summary>
    /// Gives the nodes without a list the problems that the member list reveals. A node that the list shows as down gets none, because it
    /// may be on the side of a network partition that still serves.
    /// </summary>
    internal static IReadOnlyList<HealthReport> AddMissingLists(
        IReadOnlyList<HealthReport> nodes, MembersResponse? members, RingResponse? ring)
    {
        var upIds = (members?.Members ?? []).Where(member => member.Health == MemberHealth.Up).Select(member => member.NodeId).ToList();
        var unlisted = nodes.Where(node => node is { IsDown: false, Problems: null } && upIds.Contains(node.NodeId)).ToList();
        if (members is null || ring is null || (unlisted.Count == 0 && nodes.Count > 0))
        {
            return nodes;
        }

        // One node's reason for not serving stands for the others only if nothing else is known about any of them.
        var view = nodes.Any(node => node.Problems is not null) ? members with { Trouble = null } : members;
        var viewerId = members.Members.FirstOrDefault(member => member.IsSelf)?.NodeId ?? "The addressed node";
        var problems = ClusterRules.List(new(viewerId, view, ring)).ToList();

        // A node that has not found its cluster lists no member that could be asked.
        return nodes.Count == 0
            ? [HealthReport.Of(viewerId, problems)]
            : [.. nodes.Select(node => unlisted.Contains(node) ? node with { Problems = problems } : node)];
    }

    internal static List<MergedProblem> Group(IEnumerable<ClusterProblem> problems) =>
    [
        .. problems.GroupBy(problem => (problem.Kind, problem.Title))
            .Select(reports => Merge([.. reports.OrderByDescending(problem => problem.Severity)]))
            .OrderByDescending(problem => problem.Severity)
            .ThenBy(problem => ClusterProblemKinds.All.TakeWhile(kind => kind != problem.Kind).Count())
            .ThenBy(problem => problem.Title, StringComparer.Ordinal),
    ];

    /// <summary>Whether a report holds even if its node is cut off. A failed handshake may be the reason why it is.</summary>
    private static bool IsFirstHand(ClusterProblem problem, HealthReport node) =>
        problem.NodeId == node.NodeId || problem.Kind == ClusterProblemKinds.TlsHandshakeFailed;

    private static bool HasOutage(HealthReport node) => node.Problems?.Any(problem => problem.Severity == ProblemSeverity.Outage) == true;

    /// <summary>Whether a node sees so little of the cluster that it would blame the others for its own isolation.</summary>
    private static bool IsCutOff(HealthReport node) =>
        HasOutage(node) || node.Problems?.Any(problem => problem.Kind == ClusterProblemKinds.MostMembersDown) == true;

    /// <summary>
    /// Whether a node lacks a quorum although no connected peer misses it. It may then be the survivor of nodes that have frozen so
    /// recently that their reports are not stale yet.
    /// </summary>
    private static bool IsUnconfirmed(ClusterProblem problem, List<HealthReport> nodes) => problem.Kind == ClusterProblemKinds.NoQuorum
        && !nodes.Where(node => !IsCutOff(node)).SelectMany(node => node.Problems ?? [])
            .Any(other => other.NodeId == problem.NodeId && other.Kind == ClusterProblemKinds.MemberDown);

    /// <summary>Its kind ranks it after the faults of nodes and disks, which would explain it.</summary>
    private static ClusterProblem AsDisagreement(ClusterProblem outage) => ProblemFactory.Create(
        ClusterProblemKinds.NotReady, ProblemSeverity.Warning, nodeId: null, "The nodes disagree about their quorum",
        detail: $"{outage.NodeId} reports: {outage.Detail}", impact: "Some nodes may have just stopped.",
        [new("Wait a few seconds for the nodes' next reports."), new("If this lasts, check the network between the nodes.")]);

    /// <summary>One node's outage is the cluster's only if clients have no other node to fail over to.</summary>
    private static ClusterProblem Rate(ClusterProblem problem, bool isAnyServing) =>
        problem.Severity == ProblemSeverity.Unknown || (problem.Severity == ProblemSeverity.Outage && isAnyServing)
            ? problem with { Severity = ProblemSeverity.Warning }
            : problem;

    /// <summary>An observer that knows a more specific cause replaces the first step of the peer's remedy.</summary>
    private static ClusterProblem Combine(ClusterProblem obstacle, ClusterProblem? ofPeer) => ofPeer is null
        ? obstacle
        : (obstacle with { Impact = ofPeer.Impact })
            .WithSteps(ofPeer.Title == obstacle.Title ? ofPeer.Steps : [.. obstacle.Steps, .. ofPeer.Steps.Skip(1)]);

    private static MergedProblem Merge(List<ClusterProblem> worstFirst)
    {
        var worst = worstFirst[0];

        // Keep one detail of a cluster-wide problem, because the nodes' figures differ only by the time at which each took them.
        var isClusterWide = worst.NodeId is null || worst.Severity == ProblemSeverity.Outage;
        var nodeIds = isClusterWide ? [] : worstFirst.Select(problem => problem.NodeId).OfType<string>().Distinct(StringComparer.Ordinal);
        var details = worstFirst.Take(isClusterWide ? 1 : worstFirst.Count).Select(problem => problem.Detail).OfType<string>()
            .Distinct(StringComparer.Ordinal).ToList();
        var rest = details.Count > MaxDetails ? $" And {details.Count - MaxDetails} more." : "";
        var detail = details.Count == 0 ? null : string.Join(' ', details.Take(MaxDetails)) + rest;

        // Collect the steps of several nodes, because their remedies differ in the steps that name a node.
        var steps = worstFirst.DistinctBy(problem => problem.NodeId).Take(isClusterWide ? 1 : MaxDetails)
            .SelectMany(problem => problem.Steps);
        return new(
            worst.Kind, worst.Severity, worst.Title, [.. nodeIds.Order(StringComparer.Ordinal)], detail, worst.Impact,
            [.. steps.Distinct()], worst.Condition);
    }
}
