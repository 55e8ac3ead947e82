using DaprDynamo.Core.Invariants;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// What this node knows as the proposer of one key. It outlives the batches of its <see cref="KeyProposer"/>. Invariants:
/// <list type="bullet">
/// <item><see cref="Leadership"/> exists only while, as far as this node knows, a majority of the current ring has promised its ballot,
/// and the local record contains every proposal committed before or with that ballot. So the next proposal can start from the local
/// record, together with a chosen proposal whose commit is deferred.</item>
/// <item><see cref="MayHaveProposalInProgress"/> is true from sending or discovering a proposal until a majority has committed a
/// proposal. Until then no operation may be answered from a read, because the unfinished proposal could still be chosen.</item>
/// <item>If this object is lost, the next operation runs phase 1, and steps and dots come from node-wide counters. If a proposal was in
/// progress, that needs a new ballot: a later step of the same one would replace a proposal that readers may have seen.</item>
/// <item>It holds no value, because no memory is reserved for it. The exception is <see cref="Held"/>, for a limited time.</item>
/// </list>
/// </summary>
internal sealed class ProposerState
{
    /// <summary>The prepared ballot; null if the next proposal must run phase 1.</summary>
    internal Leadership? Leadership { get; private set; }

    /// <summary>A new ballot whose phase 1 has not succeeded, so that nothing was proposed under it; null for none.</summary>
    internal Ballot? UnusedBallot { get; private set; }

    /// <summary>The failures of the latest phase 1; null if it has succeeded.</summary>
    internal RoundFailures? FailedPrepare { get; set; }

    internal bool MayHaveProposalInProgress { get; private set; }

    /// <summary>The transaction's proposal that locks the key; null for none. It exists only with <see cref="Leadership"/>.</summary>
    internal HeldProposal? Held { get; private set; }

    /// <summary>Whether every earlier proposal, of any proposer, is either committed or can no longer be completed.</summary>
    internal bool HasSupersededEarlierProposals => Leadership is { HasCommitted: true } && !MayHaveProposalInProgress;

    /// <summary>The attempts that began with this key as their anchor, under the current ballot; null if none did.</summary>
    internal OpenAttempts? Attempts { get; set; }

    /// <summary>The timestamp at which a transaction's step last used the key.</summary>
    internal long LastStepAt { get; set; }

    /// <summary>Whether a transaction would have to repeat work if this state were lost.</summary>
    internal bool IsUsedByTransaction => Held is not null || Attempts?.Count > 0;

    /// <summary>The highest promise that any acceptor has reported.</summary>
    internal Ballot HighestSeenBallot { get; private set; }

    /// <summary>Whether the state knows no ballot of any proposer and no proposal, so that a new one would do as well.</summary>
    internal bool IsBlank => this is { Leadership: null, UnusedBallot: null, FailedPrepare: null, MayHaveProposalInProgress: false }
        && (HighestSeenBallot == Ballot.None || HighestSeenBallot.HasMaxProposerId);

    /// <exception cref="InvariantViolationException">The state is invalid.</exception>
    internal void CheckInvariants()
    {
        Invariant.Require(Held is null || Leadership is not null, "A held proposal must end with its ballot.");
        Invariant.Require(Held is null || MayHaveProposalInProgress, "A held proposal must count as in progress.");
        Invariant.Require(Attempts is null || Leadership is not null, "The attempts at an anchor must end with their ballot.");
        Invariant.Require(UnusedBallot is null || Leadership is null, "A prepared ballot must not count as unused.");
        Invariant.Require(
            Leadership is not { HasCommitted: true, InheritedReceipts.IsEmpty: false }, "Inherited receipts must be committed only once.");
    }

    /// <summary>Gives up the ballot if the ring has changed, because promises hold only for the ring whose replicas gave them.</summary>
    internal void GiveUpBallotIfRingChanged(RingStep ring)
    {
        if (Leadership?.Ring != ring)
        {
            GiveUpBallot();
        }
    }

    /// <summary>Records that a proposal is about to be sent, or that another one may be unfinished.</summary>
    internal void OnProposalInProgress() => MayHaveProposalInProgress = true;

    /// <summary>Records an acceptor's promise, and gives up a lower ballot.</summary>
    internal void OnPromiseSeen(Ballot promised)
    {
        HighestSeenBallot = Ballot.Max(HighestSeenBallot, promised);
        if (promised > Leadership?.Ballot)
        {
            GiveUpBallot();
        }
    }

    internal void OnBallotCreated(Ballot ballot) => UnusedBallot = ballot;

    internal void OnPrepared(Leadership leadership)
    {
        Leadership = leadership;
        UnusedBallot = null;
    }

    internal void OnChosen(Proposal proposal, RoundContext context) => Held = proposal.Role is null ? null : new(proposal, context);

    /// <summary>
    /// Records that a majority of the replicas has no receipt of any idempotent write to the key. There is then no earlier receipt that
    /// this node could have missed, so later lookups need only read the local store.
    /// </summary>
    internal void OnNoReceiptsFound() => Leadership = Leadership is null ? null : Leadership with { MayLackReceipts = false };

    /// <summary>
    /// Records that a majority has committed the latest proposal, so the stored request outcomes (receipts) that it inherited from earlier
    /// proposers need not be proposed again. If this node is not part of that majority, its local record is outdated, so it gives up its
    /// ballot and must run phase 1 again.
    /// </summary>
    /// <param name="isCommittedLocally">Whether this node is among the replicas that have committed the proposal.</param>
    internal void OnCommitted(bool isCommittedLocally)
    {
        MayHaveProposalInProgress = false;
        Held = null;
        if (!isCommittedLocally)
        {
            GiveUpBallot();
        }
        else if (Leadership is { HasCommitted: false })
        {
            Leadership = Leadership with { InheritedReceipts = [], HasCommitted = true };
        }
    }

    /// <summary>Gives up the prepared ballot, so that the next proposal must run phase 1.</summary>
    internal void GiveUpBallot()
    {
        Leadership = null;
        Attempts = null;
        Held = null;
    }
}
