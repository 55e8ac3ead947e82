using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A Paxos proposal that a majority has accepted, together with the accept round that holds their responses.</summary>
internal sealed record ChosenProposal(Proposal Proposal, AcceptorRound Acceptors);

/// <summary>
/// Paxos phase 2: asks the acceptors to persist a proposal under the prepared ballot. Once a majority has accepted it, the proposal is
/// chosen, and takes effect even if this node dies: every later <see cref="PreparePhase"/> finds it. Readers see its write after
/// <see cref="CommitPhase"/>.
/// </summary>
internal sealed class AcceptPhase(AcceptorClient acceptors)
{
    // One counter for all keys: a ballot outlives the proposer's state of a key, and acceptors take a repeated ID for a duplicate.
    private ulong _lastStep;

    /// <summary>Checks that this node can store a change, so that a full disk fails a write before its outcome becomes unknown.</summary>
    /// <exception cref="StoreFullException">The disk is full.</exception>
    internal async ValueTask EnsureSpaceAsync(DottedVersionVectorSet change)
    {
        var hasSpace = await acceptors.HasLocalSpaceForAsync(change);
        if (!hasSpace)
        {
            throw new StoreFullException(Acceptor.NoSpaceFailure.Detail);
        }
    }

    /// <summary>Proposes a change of <see cref="PaxosSession.MergedRecord"/>.</summary>
    /// <param name="change">See <see cref="Proposal.NewRecord"/>.</param>
    /// <param name="receipts">The outcomes of the idempotent requests that the proposal decides.</param>
    /// <param name="role">The proposal's part in a transaction, which makes it a <see cref="HeldProposal"/>; null for none.</param>
    /// <returns>The chosen proposal; null if it is not known to be chosen, in which case a later proposer may still complete it.</returns>
    internal Task<ChosenProposal?> ProposeAsync(
        PaxosSession session, DottedVersionVectorSet change, ImmutableArray<Receipt> receipts, TransactionRole? role = null) =>
        RunAsync(session, change, receipts, role, session.Basis);

    /// <summary>
    /// Proposes again, unchanged, a proposal that an earlier proposer left accepted but uncommitted. It may already be chosen, so its
    /// conditions are not evaluated again, and acceptors accept it even if the key has been written since.
    /// </summary>
    /// <returns>Null if the proposal is not known to be chosen.</returns>
    internal Task<ChosenProposal?> ProposeAgainAsync(PaxosSession session, Proposal inProgress) =>
        RunAsync(session, inProgress.NewRecord, inProgress.Receipts, inProgress.Role, basis: null);

    /// <summary>
    /// Creates the proposal whose commit removes a chosen intent. It needs no phase 2, because the anchor has decided the outcome for every
    /// proposer. Its later ID tells a replica's register apart from one that has committed the intent.
    /// </summary>
    internal Proposal CreateAbortOf(Proposal intent) => new(NextId(intent.Id.Ballot), DottedVersionVectorSet.Empty, intent.Receipts);

    private ProposalId NextId(Ballot ballot) => new(ballot, Interlocked.Increment(ref _lastStep));

    private async Task<ChosenProposal?> RunAsync(
        PaxosSession session, DottedVersionVectorSet change, ImmutableArray<Receipt> receipts, TransactionRole? role, ProposalBasis? basis)
    {
        var inherited = session.State.Leadership!.InheritedReceipts;
        var id = NextId(session.State.Leadership.Ballot);
        session.State.OnProposalInProgress();
        var proposal = new Proposal(id, change, inherited.IsEmpty ? receipts : [.. inherited.Union(receipts)]) { Role = role };
        var accepts = acceptors.Accept(session.Context, new(session.Key, proposal, basis, ReceiverClockReading: default));
        var isChosen = await accepts.WaitForMajorityAsync(session.Context.Deadline);
        if (isChosen)
        {
            session.State.OnChosen(proposal, session.Context.StartedAt);
            return new(proposal, accepts);
        }

        // The local store still holds the value, so the operations must keep their memory.
        await accepts.WaitForOwnResponseAsync();
        var rival = accepts.HighestRejectingBallot;
        session.State.OnRivalBallotSeen(rival);
        if (rival > id.Ballot)
        {
            session.State.GiveUpBallot();
            return null;
        }

        // Acceptors also reject a proposal if its proposer missed an unconditional write or delete, and then return their record. Keeping
        // the ballot for the retry abandons the proposal. That needs a peer's rejection, because readers trust a proposal that all peers
        // have accepted; see UncommittedWrite.
        var hasCaughtUp = await session.MergeMissedWritesAsync(accepts);
        if (!hasCaughtUp || !accepts.IsRejectedByPeer)
        {
            session.State.GiveUpBallot();
        }

        return null;
    }
}
