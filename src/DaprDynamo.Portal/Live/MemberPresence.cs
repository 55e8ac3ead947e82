using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Defines when a member counts as part of the cluster, responsive or impaired, so that all pages agree.</summary>
internal static class MemberPresence
{
    /// <summary>Returns whether a member has neither left nor been removed. Joining and leaving members are present.</summary>
    internal static bool IsPresent(this MemberResponse member) => !member.IsRemoved && member.State != MemberState.Left;

    /// <summary>Returns whether a member responds both to the portal and to the node that supplied the member list.</summary>
    /// <param name="node">The portal's view of the node; null if the portal does not poll it.</param>
    internal static bool IsResponsive(this MemberResponse member, NodeSnapshot? node) =>
        member.Health != MemberHealth.Suspect && node?.Feed != FeedState.Lost;

    /// <summary>Returns the members that store partitions. The ring also lists nodes that only wait to join.</summary>
    internal static HashSet<string> GetOwnerIds(this RingResponse ring) =>
        ring.Members.Where(member => member.ReplicaPartitions > 0).Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);

    /// <summary>
    /// Returns whether so many members are unresponsive that none can be replaced or removed without force. Such a change needs a majority
    /// of the other members of the ring.
    /// </summary>
    internal static bool NeedsRecovery(this ClusterSnapshot cluster)
    {
        var voters = (cluster.Members?.Members ?? [])
            .Where(member => member is { IsRemoved: false, State: MemberState.Ready or MemberState.Leaving }).ToList();
        return voters.Count(member => member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId))) * 2 < voters.Count;
    }

    /// <summary>
    /// Returns the number of partitions in which a member lacks data. The member list supplies the number until the portal has read the
    /// node's statistics.
    /// </summary>
    internal static int CountIncompletePartitions(this MemberResponse member, NodeSnapshot? node) =>
        node?.Stats?.ConditionalWrites?.IncompletePartitions.Count ?? member.IncompleteCopies?.Partitions ?? 0;

    /// <summary>
    /// Returns a short label, such as "disk full" or "not ready", for a member that responds but cannot serve requests normally. Returns
    /// null if the member is healthy, or is not ready only because it is joining, leaving or otherwise changing the ring.
    /// </summary>
    internal static string? GetHealthProblemLabel(this MemberResponse member) => member switch
    {
        { Disk: MemberDisk.Stalled } => "disk stalled",
        { Disk: MemberDisk.Failing } => "disk failing",
        { Disk: MemberDisk.Full } => "disk full",
        { IsReady: false, State: MemberState.Ready, Phase: ChangePhase.None } => "not ready",
        _ => null,
    };
}
