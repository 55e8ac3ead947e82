using DaprDynamo.Contracts.Admin;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The effect of a problem on requests, in ascending order of severity.</summary>
internal enum ProblemEffect { None, Slow, RecentErrors, SomeRequestsFail, MayFail, SomeNodesFail, SomeKeysFail }

/// <summary>How displays treat a problem.</summary>
public enum ProblemRole
{
    /// <summary>A problem that starts no incident, unless it is an outage.</summary>
    Notice,

    /// <summary>A node or its disk does not work.</summary>
    Fault,

    /// <summary>For the whole cluster, the result of other problems, whose remedies mend it too.</summary>
    Consequence,

    /// <summary>Requests have failed or were rejected, which the traces explain.</summary>
    Errors,

    /// <summary>Data is lost, which concerns the whole cluster even if one node reports it.</summary>
    DataLoss,
}

/// <summary>All reports of a <see cref="ClusterProblem"/> that have the same kind and title.</summary>
/// <param name="NodeIds">The nodes that have the problem; empty if it concerns the whole cluster.</param>
/// <param name="Detail">The evidence of the first few reports; null if they have none.</param>
public sealed record MergedProblem(
    string Kind, ProblemSeverity Severity, string Title, IReadOnlyList<string> NodeIds, string? Detail, string Impact,
    IReadOnlyList<RemedyStep> Steps, MemberCondition? Condition)
{
    public string Remedy => ProblemFactory.Join(Steps);

    internal ProblemEffect Effect => Meaning.Effect;

    /// <summary>The one table of what each kind means. A kind that it omits, such as one of a later release, is a notice.</summary>
    private (ProblemEffect Effect, ProblemRole Role) Meaning => Kind switch
    {
        TooFewCopies or NoMajority => (ProblemEffect.SomeKeysFail, ProblemRole.Consequence),
        RecordsLost => (ProblemEffect.SomeKeysFail, ProblemRole.DataLoss),
        NoQuorum => (ProblemEffect.SomeNodesFail, ProblemRole.Consequence),
        NotServing or SidecarUnavailable or DuplicateProcess or SecondCluster or RemovedMemberRunning =>
            (ProblemEffect.SomeNodesFail, ProblemRole.Notice),
        NotReady when NodeIds.Count == 0 => (ProblemEffect.MayFail, ProblemRole.Notice),
        ClusterTimeUnknown or TransactionStuck or InvariantViolated => (ProblemEffect.SomeRequestsFail, ProblemRole.Notice),
        RequestsFailing or RequestsRejected => (ProblemEffect.RecentErrors, ProblemRole.Errors),
        RequestsSlow => (ProblemEffect.Slow, ProblemRole.Notice),
        MemberDown or DiskFull or DiskFaulty => (ProblemEffect.None, ProblemRole.Fault),
        _ => (ProblemEffect.None, ProblemRole.Notice),
    };

    /// <summary>Returns how displays treat the problem. This is a method, because <c>status --json</c> prints the properties.</summary>
    public ProblemRole GetRole() => Meaning.Role;

    /// <summary>Returns the title with the nodes, such as "Disk nearly full: node-1 and node-2".</summary>
    /// <remarks>The nodes that receive slow or failing requests are omitted, because they are rarely the cause.</remarks>
    public string FormatHeadline() => NodeIds.Count == 0 || Effect is ProblemEffect.Slow or ProblemEffect.RecentErrors
        ? Title
        : $"{Title}: {ProblemText.ListNodes(NodeIds)}";
}
