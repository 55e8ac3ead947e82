using DaprDynamo.Contracts.Admin;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// The cluster's health, as a pure function of the nodes' reports. Every display of the portal and <c>daprdynamo status</c> only read it.
/// Conditions and unavailable copies follow from the same reports as the problems, so they cannot contradict those.
/// </summary>
/// <param name="Reports">The reports that remain after the comparison of the nodes' views; see <see cref="ProblemMerger"/>.</param>
public sealed record ClusterAssessment(IReadOnlyList<ClusterProblem> Reports)
{
    /// <summary>The kind of problem for a cluster in which no node responds.</summary>
    public const string UnreachableKind = "unreachable";

    /// <summary>The problems, most severe first.</summary>
    public IReadOnlyList<MergedProblem> Problems { get; } = ProblemMerger.Group(Reports);

    public HealthLevel Level => (Problems.Count == 0 ? null : Problems[0]) switch
    {
        { Kind: UnreachableKind } => HealthLevel.Unreachable,
        { Severity: ProblemSeverity.Outage } => HealthLevel.Unavailable,
        { Severity: ProblemSeverity.Critical } => HealthLevel.AtRisk,
        { Severity: ProblemSeverity.Warning } => HealthLevel.Degraded,
        _ => HealthLevel.Healthy,
    };

    /// <summary>What applications experience, without a final period; null if the cluster is healthy, or its outage says so.</summary>
    public string? Effect => WorstEffect switch
    {
        _ when Level is not (HealthLevel.Degraded or HealthLevel.AtRisk) => null,
        ProblemEffect.SomeKeysFail => "Requests fail for some keys",
        ProblemEffect.SomeNodesFail => "Requests to some nodes fail",
        ProblemEffect.MayFail => "Requests may fail",
        ProblemEffect.SomeRequestsFail => "All keys are available, but some requests fail",
        ProblemEffect.RecentErrors => "All keys are available, but requests have failed in the last minute",
        ProblemEffect.Slow => "Reads and writes work, but some are slow",
        _ => "Reads and writes still work",
    };

    /// <summary>The condition of each member, including former ones.</summary>
    public IReadOnlyDictionary<string, MemberCondition> Conditions { get; private init; } = new Dictionary<string, MemberCondition>();

    /// <summary>Whether each member that responds can stop.</summary>
    public IReadOnlyDictionary<string, SafetyResponse> Stops { get; private init; } = new Dictionary<string, SafetyResponse>();

    public ReplicaAvailability Availability { get; private init; } = new([], []);

    /// <summary>Whether every partition has enough available copies. The observer may know that before the nodes report it.</summary>
    private bool HasQuorums { get; init; } = true;

    private ProblemEffect WorstEffect => Problems.Where(problem => problem.Severity > ProblemSeverity.Info)
        .Select(problem => problem.Effect).Append(HasQuorums ? ProblemEffect.None : ProblemEffect.MayFail).Max();

    /// <summary>Assesses the cluster.</summary>
    /// <param name="reports">The result of asking each member. A member without one has yet to respond.</param>
    /// <param name="members">One node's member list; null if it has not been read yet. It says who is a member, not how they are.</param>
    /// <param name="ring">That node's ring; null if it has not been read yet.</param>
    /// <param name="error">Why the caller can no longer read the member list; null if it can.</param>
    public static ClusterAssessment Of(
        IReadOnlyList<HealthReport> reports, MembersResponse? members, RingResponse? ring, string? error = null)
    {
        var all = members?.Members ?? [];
        var isAllDown = reports.Count > 0 && reports.All(report => report.IsDown) && reports.Count >= all.Count(MemberConditions.IsPresent);
        var isUnreachable = error is not null || isAllDown;
        var usable = isUnreachable ? [.. reports.Where(report => report.IsDown)] : ProblemMerger.AddMissingLists(reports, members, ring);
        var credible = ProblemMerger.SelectCredible(usable).ToList();
        var claims = credible.Concat(usable.SelectMany(report => report.OwnProblems))
            .Where(problem => problem.Condition is not null).ToLookup(problem => problem.NodeId);
        var fresh = usable.Where(report => report is { Problems: not null, IsStale: false }).ToDictionary(report => report.NodeId);
        var conditions = all.ToDictionary(
            member => member.NodeId, member => ConditionOf(member, claims[member.NodeId], fresh.ContainsKey(member.NodeId)));
        var incomplete = usable.SelectMany(report => report.IncompletePartitions, (report, partition) => (report.NodeId, partition));
        var unavailable = all.Where(member => member.IsRemoved || claims[member.NodeId].Any(MakesAllCopiesUnavailable));
        var availability = new ReplicaAvailability([.. unavailable.Select(member => member.NodeId)], [.. incomplete]);
        var hasQuorums = ring is null || availability.CountCopiesBelowQuorum(ring).Count == 0;
        return new(isUnreachable ? [DescribeUnreachable(error ?? reports[0].Obstacle!.Detail)] : credible)
        {
            Conditions = conditions,
            Availability = availability,
            HasQuorums = hasQuorums,
            Stops = StopAgreement.Decide(conditions, fresh, credible, hasQuorums),
        };
    }

    public MemberCondition ConditionOf(string nodeId) => Conditions.GetValueOrDefault(nodeId, MemberCondition.Unknown);

    /// <summary>Returns whether there is a problem of one of these kinds that is more than informative.</summary>
    public bool Has(params string[] kinds) =>
        Problems.Any(problem => problem.Severity > ProblemSeverity.Info && kinds.Contains(problem.Kind));

    /// <summary>Returns the problems of one node, including those that its peers report, most severe first.</summary>
    public IReadOnlyList<MergedProblem> ListAbout(string nodeId) => ProblemMerger.Group(Reports.Where(problem => problem.NodeId == nodeId));

    /// <summary>Adds problems that only the caller can see.</summary>
    public ClusterAssessment With(IEnumerable<ClusterProblem> observed) => Level == HealthLevel.Unreachable
        ? this
        : new([.. Reports, .. observed]) { Conditions = Conditions, Stops = Stops, Availability = Availability, HasQuorums = HasQuorums };

    /// <summary>The worst claim counts. A member is ready only if it has recently reported, and there is no claim at all.</summary>
    private static MemberCondition ConditionOf(MemberResponse member, IEnumerable<ClusterProblem> claims, bool hasFreshReport)
    {
        var stage = MemberConditions.StageOf(member);
        var unclaimed = hasFreshReport ? MemberCondition.Ready : MemberCondition.Unknown;
        var claimed = claims.Select(claim => claim.Condition!.Value).DefaultIfEmpty(unclaimed).Max();
        return stage == MemberCondition.Ready || (claimed > stage && claimed != MemberCondition.Ready) ? claimed : stage;
    }

    // A node without a quorum is not ready, but its copies are intact. One that lacks data reports the partitions itself.
    private static bool MakesAllCopiesUnavailable(ClusterProblem claim) =>
        claim.Condition!.Value.IsFault() && claim.Kind is not (NoQuorum or IncompleteCopies);

    private static ClusterProblem DescribeUnreachable(string? error)
    {
        const string CallsFail = "Calls by app ID fail. Direct requests to running nodes may still work.";
        var (title, impact, remedy) = error switch
        {
            not null when error.Contains(ReportFailures.ConsulDownExcerpt, StringComparison.Ordinal) =>
                ("Consul is unavailable", CallsFail, "Start this host's Consul agent, and check that it has a leader."),
            not null when error.Contains(ReportFailures.NotInConsulExcerpt, StringComparison.Ordinal) => (
                "The nodes are not found in Consul",
                CallsFail,
                $"Check that Consul lists the nodes, and that they and their sidecars run. {ReportFailures.LostRegistrationAdvice}"),
            _ => (
                "The cluster's state cannot be read",
                "Unless only this machine is cut off, all requests fail.",
                "Start the nodes if they are not running. Otherwise check the network and the nodes' addresses."),
        };
        return ProblemFactory.Create(UnreachableKind, ProblemSeverity.Outage, nodeId: null, title, error, impact, [new(remedy)]);
    }
}
