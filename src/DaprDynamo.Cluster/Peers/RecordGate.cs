using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Applies <see cref="RecoveryState"/> to requests in both directions, so that no record moves while either node may hold deleted values.
/// <see cref="PeerFailureKind.NotCopied"/> tells a refill not to wait for the other node, whose purge may be waiting for that refill.
/// </summary>
internal static class RecordGate
{
    /// <returns>The failure to respond with; null if the request may be executed.</returns>
    internal static PeerFailure? CheckIncoming(MemberTable members, PeerRequest request, string senderId)
    {
        var state = members.Recovery.State;
        if (!request.ExchangesRecords || state.MayExecute(senderId, AccessOf(request)))
        {
            return null;
        }

        return state.HasLostData
            ? new(PeerFailureKind.NotCopied, $"{members.SelfId} cannot respond until it has copied its data from other replicas.")
            : new(PeerFailureKind.StaleView, $"{members.SelfId} has just started and is checking whether its data is up to date.");
    }

    /// <returns>The failure to report; null if the request may be sent.</returns>
    internal static PeerFailure? CheckOutgoing(MemberTable members, PeerRequest request, string peerId) =>
        !request.ExchangesRecords ? null : members.Recovery.State.ExchangeWith(peerId) switch
        {
            RecordExchange.Open => null,
            RecordExchange.Closed => RestoreNotRuledOut(members, peerId),
            _ => NeverSent(
                request is PullRecords ? PeerFailureKind.NotCopied : PeerFailureKind.Unreachable,
                $"{peerId} may have been restored too, and has yet to check its data with all members."),
        };

    /// <summary>Checks a record that this node read after a timestamp.</summary>
    /// <returns>The failure to report; null if the record may be sent.</returns>
    internal static PeerFailure? CheckOutgoingRecord(MemberTable members, long readStartedAt, string peerId) =>
        members.Recovery.State.MaySendRecordReadAt(readStartedAt) ? null : RestoreNotRuledOut(members, peerId);

    private static RecordAccess AccessOf(PeerRequest request) => request switch
    {
        ReadReplica => RecordAccess.Lookup,
        { ReadsStoredData: true } => RecordAccess.Read,
        _ => RecordAccess.Write,
    };

    private static PeerFailure RestoreNotRuledOut(MemberTable members, string peerId) =>
        NeverSent(PeerFailureKind.Unreachable, $"{peerId} has not confirmed that the data of {members.SelfId} is current.");

    private static PeerFailure NeverSent(PeerFailureKind kind, string detail) => new(kind, detail) { WasNeverSent = true };
}
