using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Paxos phase 1, which takes a key over from any earlier proposer, dead or alive. A majority promises a new ballot, so the earlier
/// proposer can get nothing more chosen. Their responses contain every proposal that it did get chosen, because any two majorities
/// intersect: either committed, in the record, or still in progress, in the register. An in-progress proposal that may have been chosen is
/// completed before anything new is proposed.
/// <para>
/// A key without unfinished work needs only a majority's responses. If this process has prepared its ballot before, they write nothing;
/// see <see cref="ReusedBallot"/>. Recovery asks all replicas for a new ballot.
/// </para>
/// </summary>
internal sealed class PreparePhase(
    NodeContext node, RegisterStore registers, AcceptorClient acceptors, ProposerIds proposerIds, ReadPhase read, AcceptPhase accept,
    CommitPhase commit)
{
    /// <summary>Obtains promises, then completes any proposal that an earlier proposer left in progress.</summary>
    /// <returns>Whether this node may now propose, unless <see cref="ProposerState.Held"/> locks the key.</returns>
    /// <exception cref="StoreFullException">This node cannot persist its own promise. Another replica may be able to propose.</exception>
    internal async Task<bool> RunAsync(PaxosSession session)
    {
        // After a failure, write nothing while the cause lasts: check for a majority with a read, and repeat the ballot if possible.
        // An unfinished proposal shows a failure even if the key's state was evicted.
        var unused = session.State.UnusedBallot;
        var stored = await registers.ReadAsync(session.Key, CancellationToken.None);
        var followsFailure = unused is not null || stored.Accepted is not null;
        var mayReachMajority = !followsFailure || await read.ReachesMajorityAsync(session);
        if (!mayReachMajority)
        {
            return false;
        }

        // A rival may have been promised a ballot during the read. This node's own promise is missing if its disk was full.
        stored = followsFailure ? await registers.ReadAsync(session.Key, CancellationToken.None) : stored;
        var isSettled = stored.Accepted is null && !session.State.MayHaveProposalInProgress;
        var highest = Ballot.Max(Ballot.Max(stored.PromisedBallot, unused ?? Ballot.None), session.State.HighestRivalBallot);
        var isReused = highest == unused || (isSettled && proposerIds.MayReuse(highest.ProposerId));
        var ballot = isReused ? highest : new(highest.Number + 1, proposerIds.Next());
        if (!isReused)
        {
            session.State.OnBallotCreated(ballot);
        }

        var request = new PrepareRequest(session.Key, ballot) { RequestIds = session.Receipts.RequestIdsToLookUp };
        var promises = acceptors.Prepare(session.Context, request, asksAll: !isSettled);
        var isPromised = await promises.WaitForMajorityAsync(session.Context.Deadline);
        var rival = promises.HighestRejectingBallot;
        session.State.OnRivalBallotSeen(rival);

        // Wait for this node's own response, because later batches start from the local record.
        var ownResponse = await promises.WaitForOwnResponseAsync();
        if (ownResponse is PeerFailure { Kind: PeerFailureKind.StoreFull } full)
        {
            throw new StoreFullException(full.Detail);
        }

        if (!isPromised || ownResponse is not AcceptorResponse { IsGranted: true } own)
        {
            session.OnMajorityMissed(promises);
            var isPreempted = rival > ballot;
            if (!isPreempted)
            {
                session.CountReadOrPrepareFailure();
            }

            return false;
        }

        var promised = ImmutableArray.CreateRange(promises.GrantingResponses, static grant => grant.Register);
        if (isSettled && !ReusedBallot.MayContinue(ballot, promised))
        {
            session.State.OnProposalInProgress();
            return await RunAsync(session);
        }

        if (promised.Any(static register => register.Accepted is not null))
        {
            // An acceptor holds an uncommitted proposal. Wait briefly for all acceptors, because their responses may prove that the
            // proposal was not chosen, in which case this proposer need not complete it.
            await promises.WaitBrieflyForQuorumAsync(int.MaxValue, session.Context.Deadline);
        }

        var joined = session.MergeMajorityResponses(promises);
        if (joined.Accepted is not null)
        {
            // Record that an acceptor holds an uncommitted proposal. Unless that proposal is completed below, the batch must then commit a
            // new one, which supersedes it permanently.
            session.State.OnProposalInProgress();
        }

        // Update this node's stored record with the merged responses of the acceptors, because later batches skip phase 1 and start from
        // the local record. Otherwise such a batch could miss a write that only a minority of the replicas stores, and the majority that
        // accepts its proposal might not notice.
        if (!own.Versions.Equals(session.MergedRecord))
        {
            var isStoredLocally = await session.MergeLocallyAsync(session.MergedRecord);
            if (!isStoredLocally)
            {
                session.CountReadOrPrepareFailure();
                return false;
            }
        }

        if (session.IsMajorityUpToDate(promises))
        {
            session.RecordStoredOnMajority = session.MergedRecord;
        }

        session.State.OnPrepared(new(session.View.RingEpoch, ballot, node.Time.GetTimestamp())
        {
            InheritedReceipts = KnownReceipts.SelectReceiptsNotOnMajority(joined, promises),
            MayLackReceipts = session.Receipts.RequestIdsToLookUp.IsEmpty || KnownReceipts.KeyHasReceipts(promises),
        });
        var inProgress = joined.Accepted is null ? null : InProgressProposal.Find(promises.ReplicaSets, promises.RegisterOf);
        if (inProgress is null)
        {
            return true;
        }

        return await CompleteInProgressProposalAsync(session, inProgress);
    }

    /// <summary>Takes an earlier proposer's proposal through phase 2 and the commit, under this node's ballot.</summary>
    /// <returns>Whether it is committed, or held for its transaction, and this node still has its ballot.</returns>
    private async Task<bool> CompleteInProgressProposalAsync(PaxosSession session, Proposal inProgress)
    {
        var chosen = await accept.ProposeAgainAsync(session, inProgress);
        if (chosen is null)
        {
            return false;
        }

        if (chosen.Proposal.Role is not null)
        {
            return true;
        }

        var committed = await commit.RunAsync(session, chosen.Proposal);
        return committed is not null && session.State.Leadership is not null;
    }
}
