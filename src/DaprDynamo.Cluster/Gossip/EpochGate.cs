using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Judges whether a request may be answered by the view of the ring that its sender goes by. Members may be one step of a
/// change apart, and every step is safe with the next; a sender that missed more, because it hung or was cut off, could count
/// acknowledgements that nobody reads any more. One that has left could bring back what was deleted since, and one that this
/// node has never heard of may mean another cluster.
/// </summary>
internal sealed class EpochGate(IMembership membership, RestoredBackupCheck folder)
{
    /// <summary>The refusal; null when the request may be answered.</summary>
    internal PeerFailure? Judge(PeerRequest request)
    {
        var view = membership.Current;
        var sender = view.Members.GetValueOrDefault(request.SenderId);
        if (request.SenderId.Length > 0 && !request.IsForStrangers && sender is not { IsPresent: true } && !MayEndWhatItBegan(sender, request, view))
        {
            return new PeerFailure(PeerFailureKind.StaleView, $"{membership.SelfId} does not recognize {request.SenderId} as a member.");
        }

        if (!folder.IsOver && request.AsksForRecords)
        {
            return folder.Refusal;
        }

        if (request is ReadReplica or ListKeys or PrepareRequest or AcceptRequest or CommitRequest && request.Epoch > view.Epoch + 1)
        {
            // This node was silent, and others may have gone on without it: what it takes itself to keep it may not hold.
            return new PeerFailure(PeerFailureKind.StaleView, $"{membership.SelfId} has not received the latest ring yet.");
        }

        var isTooOld = request.Epoch + request.MaxMissedSteps < view.Epoch
            || (request is ConfirmTombstones && (request.Epoch != view.Epoch || view.Ring.IsChanging));
        return isTooOld ? new PeerFailure(PeerFailureKind.StaleView, "The request is based on an outdated version of the ring.") : null;
    }

    /// <summary>
    /// Whether a member that has just left serves a client of its last moment: what it asks brings nothing of its own back, and it went
    /// by the ring that all go by now.
    /// </summary>
    private static bool MayEndWhatItBegan(MemberRecord? sender, PeerRequest request, ClusterView view) =>
        sender is { State: MemberState.Left, IsRemoved: false } && request is ReadReplica or CoordinateOperation && request.Epoch + 1 >= view.Epoch;
}
