using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>Makes this node's upgrade final; see step 2 of <see cref="UpgradeState"/>.</summary>
internal sealed class UpgradeFinalizer(NodeContext node, PeerStatusTable statuses, FailureDetector detector)
{
    private bool _hasReportedLateHold;

    /// <exception cref="StoreException">The change could not be persisted. Call it again.</exception>
    internal async Task FinalizeIfDueAsync()
    {
        var view = node.Members.Current;
        ReportLateHold(view);
        if (!IsDue(view))
        {
            return;
        }

        var isFinalized = await node.Members.UpdateMembersAsync(latest =>
            IsDue(latest) ? [latest.Members[node.SelfId].WithNextVersion() with { NewestSupportedFeature = Feature.Release9 }] : []);
        if (isFinalized)
        {
            node.Logger.LogInformation(
                "The upgrade is final: {NodeId} can no longer go back to release {Release}", node.SelfId, UpgradeState.PreviousRelease);
        }
    }

    private bool IsDue(ClusterView view)
    {
        var own = view.Members.GetValueOrDefault(node.SelfId);
        if (own is not { IsInCluster: true, IsRemoved: false, NewestSupportedFeature: < Feature.Release9 })
        {
            return false;
        }

        return view.Upgrade.IsFinal || (view.Upgrade.MayBecomeFinal && view.MemberIds.All(nodeId => IsRunningWith(view, nodeId)));
    }

    // A staged member that is down may have been rolled back, or may have crashed because of the new release.
    private bool IsRunningWith(ClusterView view, string nodeId) => nodeId == node.SelfId
        ? !node.Members.Options.HoldsUpgrade
        : !detector.IsSuspect(nodeId) && statuses.LatestOf(nodeId) is { IsUpgraded: true, HoldsUpgrade: false } pong
            && pong.Status.ViewDigest == view.MembershipDigest;

    private void ReportLateHold(ClusterView view)
    {
        if (node.Members.Options.HoldsUpgrade && view.Upgrade.IsFinal && !_hasReportedLateHold)
        {
            _hasReportedLateHold = true;
            node.Logger.LogWarning(
                "Dynamo:HoldUpgrade has no effect until the next release is installed, because the cluster's upgrade is already final");
        }
    }
}
