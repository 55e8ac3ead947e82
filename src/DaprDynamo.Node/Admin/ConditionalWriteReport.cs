using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Admin;

/// <summary>Reports the obstacles to linearizable operations that only the node itself can see.</summary>
internal static class ConditionalWriteReport
{
    internal static ConditionalWriteStatusResponse Of(RunningNode running)
    {
        var view = running.Membership.Current;
        var selfId = running.Membership.SelfId;
        return new()
        {
            IsClusterTimeKnown = running.Node.ClusterTimeMs is not null,
            IncompletePartitions =
            [
                .. Enumerable.Range(0, view.Settings.Space.Count).Where(partition =>
                    view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Contains(selfId)
                    && !running.Node.Admin.HasCompleteCopy(partition)),
            ],
        };
    }
}
