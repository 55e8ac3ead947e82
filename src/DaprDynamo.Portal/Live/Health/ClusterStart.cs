using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Recognizes a cluster that is still forming, so that its problems are no alarm.</summary>
internal static class ClusterStart
{
    // A new cluster that takes longer is stuck, or large enough for its joins to be worth showing. A local one exits when it is stuck.
    private const double MaxSeconds = 120;

    /// <returns>The progress, such as "2 of 5 nodes ready"; null unless the cluster is starting.</returns>
    internal static string? DescribeProgress(ClusterSnapshot cluster)
    {
        var assessment = cluster.Assess();
        var count = cluster.StartingNodeCount ?? assessment.Conditions.Count;
        var readyCount = assessment.Conditions.Values.Count(condition => condition == MemberCondition.Ready);
        var isStarting = cluster.StartingNodeCount is null
            ? readyCount < count && assessment.Level != HealthLevel.Healthy && IsNew(cluster) && assessment.Problems.All(IsPartOfStart)
            : readyCount < count || assessment.Level != HealthLevel.Healthy;
        var progress = count == 0 ? "opening its data" : $"{readyCount} of {count} nodes ready";
        return isStarting ? progress : null;
    }

    private static bool IsNew(ClusterSnapshot cluster) => cluster.Members?.Members is [_, ..] members
        && members.All(member => member.IsPresent())
        && cluster.Nodes.Values.All(
            node => node is { Feed: FeedState.Connecting } or { Stats: { UptimeSeconds: < MaxSeconds, Store.LiveKeys: 0 } });

    private static bool IsPartOfStart(MergedProblem problem) => problem is { Severity: ProblemSeverity.Info }
        or { Kind: RingChange, Condition: not (MemberCondition.Leaving or MemberCondition.BeingRemoved) }
        or { Kind: NotServing or NotReady or ClusterTimeUnknown or TooFewCopies or TooFewMembers or ZoneLossNotSurvived };
}
