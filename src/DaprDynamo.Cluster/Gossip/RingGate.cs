using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Rejects peer requests that are based on an unsafe view of the ring. A replica serves a request only if the sender's ring is its own, or
/// an adjacent step of the same change (see <see cref="RingStep"/>), because only then do the quorums of both intersect. The gate rejects:
/// <list type="bullet">
/// <item>A sender with any other ring, for example after a pause or a network partition. It could count acknowledgements from replicas that
/// reads no longer use, or expect data that this node has never received. Background work needs the same ring.</item>
/// <item>Even a sender with the ring from just before a change, once this node's data is being copied for that change (see
/// <see cref="RingEpochTracker"/>). By then, only members that count as down still send such requests.</item>
/// <item>A request to approve the reaping of tombstones, while a ring change is in progress.</item>
/// <item>A sender that has left the cluster, unless it is just finishing a client's request. It could resurrect values that were deleted
/// after it left.</item>
/// <item>An unknown sender. It may belong to a different cluster.</item>
/// <item>A sender whose release is incompatible. It may still gossip, because that is how it announces its upgrade.</item>
/// <item>A request that <see cref="RecordGate"/> rejects, because either node may have been restored.</item>
/// </list>
/// </summary>
internal sealed class RingGate(MemberTable membership, RingEpochTracker epochs)
{
    private static readonly PeerFailure OtherRing = new(PeerFailureKind.StaleView, "The request is based on another version of the ring.");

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

        var isReapingDuringChange = request is ConfirmTombstones && view.Ring.IsChanging;
        return AcceptsRingOf(request, view) && !isReapingDuringChange ? null : OtherRing;
    }

    /// <summary>
    /// Checks a write's ring again once it is durable, because a copy may have begun while it waited for the disk, and missed it. As after
    /// a lost response, the write then stays stored but counts towards no quorum.
    /// </summary>
    internal async Task<PeerResponse> AcknowledgeUnlessFencedAsync(PeerRequest request, Task<PeerResponse> storing)
    {
        var response = await storing;
        return AcceptsRingOf(request, membership.Current) ? response : OtherRing;
    }

    private bool AcceptsRingOf(PeerRequest request, ClusterView view) =>
        request.RingRequirement == RingRequirement.None || (request.Ring.RelationTo(view.RingStep), request.RingRequirement) switch
        {
            (RingRelation.Same, _) => true,
            (RingRelation.Next, RingRequirement.AdjacentStep) => true,
            (RingRelation.Previous, RingRequirement.AdjacentStep) => !epochs.IsPreviousStepFenced(view),
            _ => false,
        };

    /// <summary>
    /// Returns whether a request comes from a node that has just left the cluster voluntarily and is still finishing a client's request.
    /// Such a request is safe to serve if it carries none of the sender's stored data, and its ring is at most one step away.
    /// </summary>
    private static bool IsFinalRequestOfDepartedNode(MemberRecord? sender, PeerRequest request, ClusterView view) =>
        sender is { State: MemberState.Left, IsRemoved: false }
        && request is ReadReplica or CoordinateOperation
        && request.Ring.RelationTo(view.RingStep) != RingRelation.Unrelated;
}
