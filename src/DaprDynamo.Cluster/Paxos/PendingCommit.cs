using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Invariants;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A key's commit that has yet to end. If it is deferred, it outlives its batch, and the next batch may overlap it.</summary>
internal sealed class PendingCommit(IProposerHost host, ProposerState state)
{
    /// <summary>A chosen proposal must be committed even if its clients have already timed out.</summary>
    private static readonly TimeSpan MinCommitTimeout = TimeSpan.FromSeconds(5);

    private CommitRound? _round;

    internal bool IsPending => _round is not null;

    /// <summary>Null unless a commit is pending.</summary>
    internal Proposal? Proposal => _round?.Proposal;

    internal CommitRound Start(ProposalBatch batch, Proposal proposal, bool isDeferred)
    {
        Invariant.Require(!IsPending, "A key's commits must run one at a time.");
        var context = batch.Context with { Deadline = batch.Context.Deadline.Max(Deadline.After(MinCommitTimeout, host.Node.Time)) };
        var request = new CommitRequest(context.Key, proposal, ReceiverClockReading: default);
        host.RetainView(batch.View);
        _round = new(host, context, request, batch.AcceptorIds.AsSpan()) { IsDeferred = isDeferred };
        _round.SendToAll();
        return _round;
    }

    /// <summary>Writes need not wait for a deferred commit, because their accept makes each replica commit that proposal first.</summary>
    internal bool MayBeOverlappedBy(ProposalBatch batch) =>
        _round is { IsDeferred: true } && state.Leadership is not null && batch.AttemptCount == 0
        && batch.Operations.TrueForAll(static queued => queued.Write is not null);

    /// <inheritdoc cref="IProposerHost.Expedite"/>
    internal void Expedite()
    {
        if (_round is not null)
        {
            host.Expedite(_round);
        }
    }

    /// <summary>Ends the commit if a majority and this node have responded, and applies its outcome to the proposer's state.</summary>
    /// <param name="nextAccept">The accept of the key's next proposal; null unless that is in progress.</param>
    internal void Poll(AcceptRound? nextAccept)
    {
        if (_round is not null && nextAccept is not null)
        {
            // An acceptor votes only after it has committed the predecessor, so a lost commit delays nothing. The commit is sent
            // nevertheless, because its response ends this round if the accept is rejected.
            _round.AddGrantsOf(nextAccept);
        }

        if (_round is not { } commit || commit.PollMajority() == RoundState.Pending || commit.IsOwnResponsePending)
        {
            return;
        }

        _round = null;
        host.ReleaseView(commit.Context.View);
        if (commit.PollMajority() == RoundState.Failed)
        {
            state.GiveUpBallot();
            return;
        }

        state.OnCommitted(isCommittedLocally: commit.ResponseOf(host.Node.SelfId) is AcceptorResponse { IsGranted: true });
        if (nextAccept is not null)
        {
            state.OnProposalInProgress();
        }

        // A replica commits even if it has promised a higher ballot, but that promise did not report this proposal's receipts. The rival
        // then finds them only in the accepted proposal on another replica, so no further proposal of this ballot may replace that one.
        state.OnPromiseSeen(commit.HighestPromise);
    }
}
