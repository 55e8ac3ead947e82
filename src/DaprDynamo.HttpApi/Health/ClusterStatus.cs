using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// The nodes' lists of problems as one, for the portal and <c>daprdynamo status</c>. The nodes decide what a problem is. Merging only
/// drops reports that another node knows better, and derives the verdict from the worst severity. For a node without a list, it applies the
/// nodes' <see cref="ClusterRules"/> to the member list.
/// </summary>
/// <param name="Problems">The problems, most severe first.</param>
public sealed record ClusterStatus(HealthLevel Level, IReadOnlyList<MergedProblem> Problems)
{
    /// <summary>The kind of problem for a cluster in which no node responds.</summary>
    public const string UnreachableKind = "unreachable";

    private const int MaxDetails = 3;

    /// <summary>The kinds of problem that explain another one of the same node, which is then not shown.</summary>
    private static readonly Dictionary<string, string> SymptomByCause = new(StringComparer.Ordinal)
    {
        [ClusterProblemKinds.NotServing] = ClusterProblemKinds.NotReady,
        [ClusterProblemKinds.NoQuorum] = ClusterProblemKinds.NotReady,
        [ClusterProblemKinds.DiskFull] = ClusterProblemKinds.DiskNearlyFull,

        // Heartbeats to a node that does not run, or waits for a processor, are slow whatever the network does.
        [ClusterProblemKinds.MemberDown] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.SidecarUnavailable] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.ProcessStalled] = ClusterProblemKinds.SlowLink,
        [ClusterProblemKinds.HostBusy] = ClusterProblemKinds.SlowLink,
    };

    /// <summary>Merges the lists.</summary>
    /// <param name="nodes">The result of asking each member.</param>
    /// <param name="members">One node's member list; null if it has not been read yet.</param>
    /// <param name="ring">That node's ring; null if it has not been read yet.</param>
    /// <param name="observed">Problems that only the caller can see.</param>
    public static ClusterStatus Of(
        IReadOnlyList<NodeProblems> nodes, MembersResponse? members, RingResponse? ring, params IEnumerable<ClusterProblem> observed)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        if (nodes.Count > 0 && nodes.All(node => node.IsDown))
        {
            return Unreachable(nodes[0].Obstacle!.Detail);
        }

        var completed = members is null || ring is null ? nodes : AddMissingLists(nodes, members, ring);
        var problems = Group([.. SelectCredible(completed), .. observed]);
        var level = problems.FirstOrDefault()?.Severity switch
        {
            ProblemSeverity.Outage => HealthLevel.Unavailable,
            ProblemSeverity.Critical => HealthLevel.AtRisk,
            ProblemSeverity.Warning => HealthLevel.Degraded,
            _ => HealthLevel.Healthy,
        };
        return new(level, problems);
    }

    /// <summary>Returns the status of a cluster whose state cannot be read.</summary>
    public static ClusterStatus Unreachable(string? error) => new(
        HealthLevel.Unreachable,
        [
            new(
                UnreachableKind, ProblemSeverity.Outage, "The cluster's state cannot be read", NodeIds: [], error,
                "Unless only this machine is cut off, all requests fail.",
                "Start the nodes if they are not running. Otherwise check the network and the nodes' addresses."),
        ]);

    /// <summary>Returns the problems of one node, including those that its peers report, most severe first.</summary>
    public static List<MergedProblem> ListAbout(IReadOnlyList<NodeProblems> nodes, string nodeId) =>
        Group(SelectCredible(nodes).Where(problem => problem.NodeId == nodeId));

    /// <summary>Returns the single reports that remain after the comparison of the nodes' views.</summary>
    public static IEnumerable<ClusterProblem> SelectCredible(IReadOnlyList<NodeProblems> nodes)
    {
        var responding = nodes.Where(node => !node.IsDown).ToList();
        var isAnyServing = !responding.TrueForAll(HasOutage);
        var isAnyConnected = !responding.TrueForAll(IsCutOff);
        var reported = (
            from node in responding
            from problem in node.Reported ?? []
            where problem.NodeId == node.NodeId || !(isAnyConnected && IsCutOff(node))
            select isAnyServing && IsUnconfirmed(problem, responding) ? AsDisagreement(problem) : Rate(problem, isAnyServing)).ToList();

        // The observer's own error says more about a node than its peers' missed heartbeats.
        var downIds = nodes.Where(node => node.IsDown).Select(node => node.NodeId).ToList();
        var byIsObserved = reported.ToLookup(
            problem => problem.Kind == ClusterProblemKinds.MemberDown && downIds.Contains(problem.NodeId!));
        var obstacles = nodes.Select(node => node.Obstacle).OfType<ClusterProblem>()
            .Select(obstacle => Combine(obstacle, byIsObserved[true].FirstOrDefault(problem => problem.NodeId == obstacle.NodeId)));
        List<ClusterProblem> all = [.. obstacles, .. byIsObserved[false]];

        // A node's own report explains a symptom even if it is shown as a disagreement.
        var own = responding.SelectMany(node => node.Reported?.Where(problem => problem.NodeId == node.NodeId) ?? []);
        var explained = all.Concat(own).Where(cause => SymptomByCause.ContainsKey(cause.Kind))
            .Select(cause => (SymptomByCause[cause.Kind], cause.NodeId)).ToHashSet();
        return all.Where(problem => !explained.Contains((problem.Kind, problem.NodeId)));
    }

    /// <summary>
    /// Gives the nodes without a list the problems that the member list reveals. A node that the list shows as down gets none, because it
    /// may be on the side of a network partition that still serves.
    /// </summary>
    private static IReadOnlyList<NodeProblems> AddMissingLists(
        IReadOnlyList<NodeProblems> nodes, MembersResponse members, RingResponse ring)
    {
        var upIds = members.Members.Where(member => member.Health == MemberHealth.Up).Select(member => member.NodeId).ToList();
        var unlisted = nodes.Where(node => node is { IsDown: false, Reported: null } && upIds.Contains(node.NodeId)).ToList();
        if (unlisted.Count == 0 && nodes.Count > 0)
        {
            return nodes;
        }

        // One node's reason for not serving stands for the others only if nothing else is known about any of them.
        var view = nodes.Any(node => node.Reported is not null) ? members with { Trouble = null } : members;
        var viewerId = members.Members.FirstOrDefault(member => member.IsSelf)?.NodeId ?? "The addressed node";
        var problems = ClusterRules.List(new(viewerId, view, ring)).ToList();

        // A node that has not found its cluster lists no member that could be asked.
        return nodes.Count == 0
            ? [NodeProblems.Of(viewerId, problems)]
            : [.. nodes.Select(node => unlisted.Contains(node) ? node with { Reported = problems } : node)];
    }

    private static bool HasOutage(NodeProblems node) => node.Reported?.Any(problem => problem.Severity == ProblemSeverity.Outage) == true;

    /// <summary>Whether a node sees so little of the cluster that it would blame the others for its own isolation.</summary>
    private static bool IsCutOff(NodeProblems node) =>
        HasOutage(node) || node.Reported?.Any(problem => problem.Kind == ClusterProblemKinds.MostMembersDown) == true;

    /// <summary>
    /// Whether a node lacks a quorum although no connected peer misses it. It may then be the survivor: the lists of nodes that have just
    /// frozen say that all is well until the next request to them times out.
    /// </summary>
    private static bool IsUnconfirmed(ClusterProblem problem, List<NodeProblems> nodes) => problem.Kind == ClusterProblemKinds.NoQuorum
        && !nodes.Where(node => !IsCutOff(node)).SelectMany(node => node.Reported ?? [])
            .Any(other => other.NodeId == problem.NodeId && other.Kind == ClusterProblemKinds.MemberDown);

    /// <summary>Its kind ranks it after the faults of nodes and disks, which would explain it.</summary>
    private static ClusterProblem AsDisagreement(ClusterProblem outage) => outage with
    {
        Kind = ClusterProblemKinds.NotReady,
        Severity = ProblemSeverity.Warning,
        NodeId = null,
        Title = "The nodes disagree about their quorum",
        Detail = $"{outage.NodeId} reports: {outage.Detail}",
        Impact = "Requests may fail.",
        Remedy = "Wait a few seconds for the nodes' next reports. If this lasts, check the network between the nodes.",
    };

    /// <summary>One node's outage is the cluster's only if clients have no other node to fail over to.</summary>
    private static ClusterProblem Rate(ClusterProblem problem, bool isAnyServing) =>
        problem.Severity == ProblemSeverity.Unknown || (problem.Severity == ProblemSeverity.Outage && isAnyServing)
            ? problem with { Severity = ProblemSeverity.Warning }
            : problem;

    /// <summary>An observer that knows a more specific cause replaces the first step of the peer's remedy.</summary>
    private static ClusterProblem Combine(ClusterProblem obstacle, ClusterProblem? ofPeer) => ofPeer is null ? obstacle : obstacle with
    {
        Impact = ofPeer.Impact,
        Remedy = ofPeer.Title == obstacle.Title
            ? ofPeer.Remedy
            : string.Join(' ', ProblemText.SplitSentences(ofPeer.Remedy).Skip(1).Prepend(obstacle.Remedy)),
    };

    private static List<MergedProblem> Group(IEnumerable<ClusterProblem> problems) =>
    [
        .. problems.GroupBy(problem => (problem.Kind, problem.Title))
            .Select(reports => Merge([.. reports.OrderByDescending(problem => problem.Severity)]))
            .OrderByDescending(problem => problem.Severity)
            .ThenBy(problem => ClusterProblemKinds.All.TakeWhile(kind => kind != problem.Kind).Count())
            .ThenBy(problem => problem.Title, StringComparer.Ordinal),
    ];

    private static MergedProblem Merge(List<ClusterProblem> worstFirst)
    {
        var worst = worstFirst[0];

        // The nodes' figures about the whole cluster differ only by the time at which each took them.
        var isClusterWide = worst.NodeId is null || worst.Severity == ProblemSeverity.Outage;
        var nodeIds = isClusterWide ? [] : worstFirst.Select(problem => problem.NodeId).OfType<string>().Distinct(StringComparer.Ordinal);
        var details = worstFirst.Take(isClusterWide ? 1 : worstFirst.Count).Select(problem => problem.Detail).OfType<string>()
            .Distinct(StringComparer.Ordinal).ToList();
        var rest = details.Count > MaxDetails ? $" And {details.Count - MaxDetails} more." : "";
        var detail = details.Count == 0 ? null : string.Join(' ', details.Take(MaxDetails)) + rest;

        // The remedies differ in the sentences that name a node.
        var steps = worstFirst.DistinctBy(problem => problem.NodeId).Take(isClusterWide ? 1 : MaxDetails)
            .SelectMany(problem => ProblemText.SplitSentences(problem.Remedy));
        var remedy = string.Join(' ', steps.Distinct(StringComparer.Ordinal));
        return new(worst.Kind, worst.Severity, worst.Title, [.. nodeIds.Order(StringComparer.Ordinal)], detail, worst.Impact, remedy);
    }
}
