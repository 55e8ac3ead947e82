using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Recognizes a second cluster with this cluster's ID: nodes outside this cluster that have missed a removal, and have changed their own
/// ring since. Gossip must not merge the two. Each may have removed the other's members, or given partitions to nodes that never copied
/// them from this side. Nor may a second cluster receive this side's records, because it could no longer be recognized afterwards.
/// <para>
/// A restore also leaves a second cluster behind: the nodes that joined after the copies were taken. They have missed no removal, and look
/// like members that joined while this node was down. A node that knows of a completed restore therefore takes ring changes only from
/// members, a majority of whom know of every change that still holds.
/// </para>
/// </summary>
internal static class SecondClusterRules
{
    /// <summary>Returns whether the sender of a sync is not a member, and has missed a removal.</summary>
    internal static bool IsOutdatedNonMember(ClusterView view, SyncMembers request)
    {
        // Only a removal increments an incarnation. Comparing them also finds a removed node whose ID a new member has taken.
        var removedIds = request.Versions
            .Where(version => version.Incarnation < view.Members.GetValueOrDefault(version.NodeId)?.Incarnation)
            .Select(version => version.NodeId).ToList();
        var isMember = IsMember(view, request.SenderId) && !removedIds.Contains(request.SenderId);
        return !isMember && removedIds.Count > 0;
    }

    internal static bool IsMember(ClusterView view, string nodeId) =>
        view.Members.GetValueOrDefault(nodeId) is { IsInCluster: true, IsRemoved: false };

    /// <summary>Returns whether a node that may not be a member has responded to a sync from a second cluster.</summary>
    internal static bool IsSecondCluster(ClusterView view, MembersSynced response) =>
        response.Wanted.Any(nodeId => view.Members.GetValueOrDefault(nodeId) is { IsRemoved: true })
        && HasUnknownRingChange(view, response.Records);

    /// <summary>Returns whether merging the records would add a removal or a step of a ring change to the view.</summary>
    internal static bool HasUnknownRingChange(ClusterView view, IEnumerable<MemberRecord> records) => records.Any(record =>
    {
        var known = view.Members.GetValueOrDefault(record.NodeId);
        var hasMoreSteps = record.RingChangeStepCount > (known?.RingChangeStepCount ?? 0);

        // A New member is outside the ring, whatever steps it has taken before.
        return record.Supersedes(known) && record.State != MemberState.New && (record.IsRemoved || hasMoreSteps);
    });
}
