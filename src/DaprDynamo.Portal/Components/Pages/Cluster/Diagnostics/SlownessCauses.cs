using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>Selects the problems that explain why requests wait for a node, as opposed to their symptoms.</summary>
internal static class SlownessCauses
{
    /// <summary>Returns the titles of those problems, by node ID.</summary>
    internal static ILookup<string, string> Of(ClusterSnapshot cluster) => cluster.Assess().Reports
        .Where(problem => problem.NodeId is not null && IsCause(problem.Kind))
        .DistinctBy(problem => (problem.NodeId, problem.Title))
        .ToLookup(problem => problem.NodeId!, problem => problem.Title, StringComparer.Ordinal);

    private static bool IsCause(string kind) => kind is ClusterProblemKinds.MemberDown or ClusterProblemKinds.SidecarUnavailable
        or ClusterProblemKinds.DiskFaulty or ClusterProblemKinds.DiskFull or ClusterProblemKinds.DiskNearlyFull
        or ClusterProblemKinds.MemoryLow or ClusterProblemKinds.FileDescriptorsLow or ClusterProblemKinds.ProcessStalled
        or ClusterProblemKinds.SlowDisk or ClusterProblemKinds.SlowLink or ClusterProblemKinds.HostBusy or HealthReport.UncheckedKind;
}
