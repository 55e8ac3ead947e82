using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Paxos phase 1, which takes a key over from any earlier proposer, dead or alive. A majority promises a new ballot, so the earlier
/// proposer can get nothing more chosen. Their responses contain every proposal that it did get chosen, because any two majorities
/// intersect: either committed, in the record, or still in progress, in the register. An in-progress proposal that may have been chosen is
/// completed before anything new is proposed.
/// </summary>
internal sealed class PreparePhase(
    NodeContext node, RegisterStore registers, AcceptorClient acceptors, ActorEpochAllocator epochs, AcceptPhase accept, CommitPhase commit)
{
    /// <summary>
    /// How long Paxos phase 1 keeps waiting for the remaining acceptors after a majority has promised. It waits only if an acceptor has
    /// reported an accepted but uncommitted proposal.
    /// </summary>
    private static readonly TimeSpan MaxWaitForAllAcceptors = TimeSpan.FromMilliseconds(100);

    /// <summary>Obtains promises, then completes any proposal that an earlier proposer left in progress.</summary>
    /// <returns>Whether this node may now propose.</returns>
    /// <exception cref="StoreFullException">This node cannot persist its own promise. Another replica may be able to propose.</exception>
    internal async Task<bool> RunAsync(PaxosSession session)
    {
        await epochs.EnsureEpochsReservedAsync();
        var ballot = await NextBallotAsync(session);
        var request = new PrepareRequest(session.Key, ballot) { RequestIds = session.Receipts.RequestIdsToLookUp };
        var promises = acceptors.Prepare(session.Context, request, epochs.Allocate);
        var isPromised = await promises.WaitForMajorityAsync(session.Context.Deadline);
        var rival = promises.HighestRejectingBallot;
        session.State.OnRivalBallotSeen(rival);

        // Wait for this node's own promise to be durable. Otherwise it could reuse the ballot number after a crash, and with it the dots
        // that are derived from that number.
        var ownResponse = await promises.WaitForResponseOfAsync(node.SelfId);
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

        if (promises.GrantingResponses.Any(static grant => grant.Register.Accepted is not null))
        {
            // An acceptor holds an uncommitted proposal. Wait briefly for all acceptors, because their responses may prove that the
            // proposal was not chosen, in which case this proposer need not complete it.
            await promises.WaitForQuorumAsync(
                int.MaxValue, session.Context.Deadline.Min(Deadline.After(MaxWaitForAllAcceptors, node.Time)));
        }

        var joined = session.MergeMajorityResponses(promises);
        if (joined.Accepted is not null)
        {
            // Record that an acceptor holds an uncommitted proposal. Unless that proposal is completed below, the batch must then commit a
            // new one, which supersedes it permanently.
            session.State.OnProposalDiscovered();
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

        session.State.OnPrepared(CreateLeadership(session, ballot, own.Register.LocalActorEpoch, joined, promises));
        var inProgress = InProgressProposal.Find(promises.ReplicaSets, promises.RegisterOf);
        if (inProgress is null)
        {
            return true;
        }

        return await CompleteInProgressProposalAsync(session, inProgress);
    }

    /// <summary>Takes an earlier proposer's proposal through phase 2 and the commit, under this node's ballot.</summary>
    /// <returns>Whether it is committed, and this node still holds its ballot.</returns>
    private async Task<bool> CompleteInProgressProposalAsync(PaxosSession session, Proposal inProgress)
    {
        var chosen = await accept.ProposeAgainAsync(session, inProgress);
        if (chosen is null)
        {
            return false;
        }

        var committed = await commit.RunAsync(session, chosen.Proposal);
        return committed is not null && session.State.Leadership is not null;
    }

    /// <summary>
    /// Picks a ballot number above all that this node has seen for the key. Each ballot number owns a range of dot (write ID) counters. To
    /// avoid reusing a dot, the number is also high enough that its range lies above the counters already in the key's record, which
    /// release 0.2.0 may have assigned.
    /// </summary>
    private async Task<Ballot> NextBallotAsync(PaxosSession session)
    {
        var own = await registers.ReadAsync(session.Key, CancellationToken.None);
        var highestSeen = Math.Max(own.PromisedBallot.Number, session.State.HighestRivalBallotNumber);
        var usedByDots =
            session.MergedRecord.Context.HighestCounterOf(
                session.Actor with { Epoch = own.LocalActorEpoch }) / node.Options.Paxos.DotsPerBallot;
        return new(Math.Max(highestSeen, usedByDots) + 1, node.NextProposerId());
    }

    private Leadership CreateLeadership(
        PaxosSession session, Ballot ballot, ulong actorEpoch, Register mergedRegister, AcceptorRound promises)
    {
        var dots = node.Options.Paxos.DotsPerBallot;
        var lastCounter = checked(ballot.Number * dots);
        return new(session.View.RingEpoch, new(ballot, Step: 0), actorEpoch, lastCounter, lastCounter + dots - 1, node.Time.GetTimestamp())
        {
            InheritedReceipts = KnownReceipts.SelectReceiptsNotOnMajority(mergedRegister, promises),
            MayLackReceipts = session.Receipts.RequestIdsToLookUp.IsEmpty || KnownReceipts.KeyHasReceipts(promises),
        };
    }
}
