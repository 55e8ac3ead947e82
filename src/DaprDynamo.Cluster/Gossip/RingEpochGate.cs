using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Rejects peer requests that are based on an unsafe view of the ring. Adjacent steps of a ring change are compatible, so the sender of a
/// request on behalf of a client may be one ring epoch behind. The gate rejects:
/// <list type="bullet">
/// <item>A sender that is further behind than its kind of request allows, for example after a pause or a network partition. It could count
/// acknowledgements from replicas that reads no longer use.</item>
/// <item>Even a sender that is one ring epoch behind, once this node's data is being copied for the ring change (see
/// <see cref="RingEpochTracker"/>). By then, only members that count as down still send such requests.</item>
/// <item>A read, listing or Paxos request when this node is more than one ring epoch behind the sender. Ring changes may have proceeded
/// without this node, so it may lack data.</item>
/// <item>A request to approve the reaping of tombstones, unless both nodes have the same ring epoch and no ring change is in
/// progress.</item>
/// <item>A sender that has left the cluster, unless it is just finishing a client's request. It could resurrect values that were deleted
/// after it left.</item>
/// <item>An unknown sender. It may belong to a different cluster.</item>
/// <item>A sender whose release is incompatible. It may still gossip, because that is how it announces its upgrade.</item>
/// <item>A request that <see cref="RecordGate"/> rejects, because either node may have been restored.</item>
/// </list>
/// </summary>
internal sealed class RingEpochGate(MemberTable membership, RingEpochTracker epochs)
{
    private static readonly PeerFailure OutdatedRing =
        new(PeerFailureKind.StaleView, "The request is based on an outdated version of the ring.");

    /// <summary>Checks a request against this node's view.</summary>
    /// <param name="senderId">The sender of the request, or of its bundle.</param>
    /// <returns>The failure to respond with; null if the request may be executed.</returns>
    internal PeerFailure? Check(PeerRequest request, string senderId)
    {
        var view = membership.Current;
        var sender = view.Members.GetValueOrDefault(senderId);

        // The older cluster lists this node as a member, and its operators must see what has happened.
        var isReportOfSecondCluster = request is ReadProblems && membership.OlderClusterSeed is not null;
        var needsMembership = senderId.Length > 0 && !request.AllowsNonMembers && !isReportOfSecondCluster;
        if (needsMembership && sender is not { IsInCluster: true } && !IsFinalRequestOfDepartedNode(sender, request, view))
        {
            return new PeerFailure(PeerFailureKind.StaleView, $"{membership.SelfId} does not recognize {senderId} as a member.");
        }

        if (needsMembership && !view.Upgrade.IsCompatible(sender!))
        {
            return new PeerFailure(PeerFailureKind.Refused, IncompatibleRelease.Describe(sender!));
        }

        if (RecordGate.CheckIncoming(membership, request, senderId) is { } rejection)
        {
            return rejection;
        }

        if (request is ReadReplica or ListKeys or IAcceptorRequest && request.RingEpoch > view.RingEpoch + 1)
        {
            // Reject the request, because this node is more than one ring epoch behind the sender. Ring changes may have proceeded without
            // this node, so it may lack data that the sender expects it to hold.
            return new PeerFailure(PeerFailureKind.StaleView, $"{membership.SelfId} has not received the latest ring yet.");
        }

        var isTooOld = request.RingEpoch + request.MaxRingEpochLag < view.RingEpoch
            || (request.MaxRingEpochLag != uint.MaxValue && epochs.IsFenced(request.RingEpoch))
            || (request is ConfirmTombstones && (request.RingEpoch != view.RingEpoch || view.Ring.IsChanging));
        return isTooOld ? OutdatedRing : null;
    }

    /// <summary>
    /// Withholds the acknowledgement of a write whose ring epoch was fenced off while it waited for the disk, because the copy may have
    /// missed it. As after a lost response, the write stays stored but counts towards no quorum.
    /// </summary>
    internal async Task<PeerResponse> AcknowledgeUnlessFencedAsync(PeerRequest request, Task<PeerResponse> storing)
    {
        var response = await storing;
        return epochs.IsFenced(request.RingEpoch) ? OutdatedRing : response;
    }

    /// <summary>
    /// Returns whether a request comes from a node that has just left the cluster voluntarily and is still finishing a client's request.
    /// Such a request is safe to serve if it carries none of the sender's stored data, and the sender's ring view is at most one epoch old.
    /// </summary>
    private static bool IsFinalRequestOfDepartedNode(MemberRecord? sender, PeerRequest request, ClusterView view) =>
        sender is { State: MemberState.Left, IsRemoved: false }
        && request is ReadReplica or CoordinateOperation
        && request.RingEpoch + 1 >= view.RingEpoch;
}
