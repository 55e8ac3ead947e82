using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>A request to the Paxos acceptor of a key.</summary>
internal interface IAcceptorRequest
{
    Key Key { get; }
}

/// <summary>
/// Paxos phase 1: asks an acceptor to promise a ballot, and to return the key's Paxos state (register) and record. Without a ballot it is a
/// plain read.
/// </summary>
/// <param name="Ballot">The ballot; <see cref="Core.Paxos.Ballot.None"/> to promise nothing.</param>
internal sealed record PrepareRequest(Key Key, Ballot Ballot)
    : PeerRequest(RequestPriority.Client, RingRequirement.AdjacentStep, readsStoredData: true), IAcceptorRequest
{
    /// <summary>The IDs of the idempotent requests whose receipts the acceptor should return.</summary>
    public ImmutableArray<ulong> RequestIds { get; init; } = [];

    /// <summary>
    /// For a read without a ballot: a summary of the record that the proposer already has. The acceptor returns its own record only if that
    /// contains a write or delete that the summary lacks. If null, the record is always returned.
    /// </summary>
    public ProposalBasis? ProposerRecordSummary { get; init; }
}

/// <summary>Paxos phase 2: asks an acceptor to persist a proposal, without showing it to readers.</summary>
/// <param name="Basis">
/// A summary of the record against which the proposer evaluated the writes' conditions. Null if the proposal may already be chosen: it must
/// then be accepted even if the key has been written since.
/// </param>
/// <param name="ReceiverClockReading">A reading of the receiver's clock, by which the receiver detects a long-delayed request; see
/// <see cref="ClockEcho"/>.</param>
internal sealed record AcceptRequest(Key Key, Proposal Proposal, ProposalBasis? Basis, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.AdjacentStep, readsStoredData: true), IAcceptorRequest
{
    /// <summary>The <see cref="PeerVote.PeerCount"/> of the receiver's vote; 0 if readers must not count it.</summary>
    public int PeerCount { get; init; }

    /// <summary>
    /// The key's previous proposal, if every replica has accepted it but a majority may not have committed it yet; otherwise the default.
    /// The acceptor commits it first, so that this proposal never replaces an uncommitted write.
    /// </summary>
    public ProposalId Predecessor { get; init; }
}

/// <summary>
/// Tells a replica that a Paxos proposal is chosen. The replica merges the proposed record into its own, and stores the proposal's receipts
/// (outcomes of idempotent writes).
/// </summary>
/// <param name="ReceiverClockReading">A timestamp on the receiver's clock, by which it rejects a request that is too old; see
/// <see cref="ClockEcho"/>.</param>
internal sealed record CommitRequest(Key Key, Proposal Proposal, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.AdjacentStep, readsStoredData: true), IAcceptorRequest;

/// <summary>
/// Merges a record that was computed without a ballot, because the key has never had one. The acceptor always stores the record, but grants
/// the request only if its register is still <see cref="Register.IsUnused">unused</see>. If a majority grants it, every prepare finds it.
/// </summary>
/// <param name="ReceiverClockReading">See <see cref="ClockEcho"/>.</param>
internal sealed record DirectWriteRequest(Key Key, DottedVersionVectorSet Versions, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.AdjacentStep, readsStoredData: true), IAcceptorRequest;

/// <summary>
/// Like <see cref="CommitRequest"/>, for a replica that has accepted the proposal. If it has not, it rejects the request.
/// </summary>
/// <param name="ReceiverClockReading">See <see cref="ClockEcho"/>.</param>
internal sealed record CommitByIdRequest(Key Key, ProposalId Id, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.AdjacentStep, readsStoredData: true), IAcceptorRequest;

/// <summary>
/// Asks for one page of a partition's receipts. It is sent only to a member that has set <see cref="RecordsPulled.HasReceipts"/> in its
/// response.
/// </summary>
/// <param name="AfterPosition">The ring position of the previous page's last receipt; 0 for the first page.</param>
/// <param name="AfterRequestId">The request ID of that receipt; 0 for the first page.</param>
internal sealed record PullReceipts(int Partition, ulong AfterPosition, ulong AfterRequestId)
    : PeerRequest(ring: RingRequirement.SameStep, readsStoredData: true);

/// <summary>
/// Asks a replica to merge the Paxos state of a <see cref="KeyStates"/>, whose records it has already confirmed. The response is
/// <see cref="ReplicaMerged"/>.
/// </summary>
/// <param name="States">The state. Its records are not sent.</param>
internal sealed record PushPaxosState(KeyStates States) : PeerRequest(ring: RingRequirement.SameStep, readsStoredData: true);
