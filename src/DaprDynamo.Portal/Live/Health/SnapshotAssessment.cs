using System.Runtime.CompilerServices;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Assesses each snapshot once, for all pages that show it.</summary>
internal static class SnapshotAssessment
{
    private static readonly ConditionalWeakTable<ClusterSnapshot, ClusterAssessment> BySnapshot = [];

    internal static ClusterAssessment Assess(this ClusterSnapshot cluster) => BySnapshot.GetValue(cluster, Create);

    /// <summary>Returns the nodes' report that a member waits to leave; null if there is none, or the leave has started.</summary>
    internal static ClusterProblem? FindWaitingLeave(this ClusterSnapshot cluster, MemberResponse member) =>
        member is { State: MemberState.Ready, IsRemoved: false }
            ? cluster.Assess().Reports.FirstOrDefault(each => each.Kind == ClusterProblemKinds.LeaveWaiting && each.NodeId == member.NodeId)
            : null;

    private static ClusterAssessment Create(ClusterSnapshot cluster)
    {
        var reports = cluster.Nodes.Where(node => node.Value.Feed != FeedState.Connecting).Select(node => node.Value switch
        {
            { Feed: FeedState.Lost } lost => HealthReport.Down(node.Key, lost.Failure, lost.Error),
            { Stats: { } stats } live => HealthReport.Of(node.Key, stats) with { IsStale = live.IsStale, Stop = stats.Stop },
            _ => new(node.Key),
        });
        var error = cluster.ErrorKind == ClusterErrorKind.NotServing ? null : cluster.Error;
        return ClusterAssessment.Of([.. reports], cluster.Members, cluster.Ring, error);
    }
}
