using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Reads a key from a majority of its replicas without a Paxos ballot, so the read persists no promise and preempts no proposer. It serves
/// linearizable reads. It also fetches the key's latest state for a proposer that reuses its ballot and therefore skips
/// <see cref="PreparePhase"/>.
/// </summary>
internal sealed class ReadPhase(NodeContext node, RegisterStore registers, AcceptorClient acceptors, ProposerIds proposerIds)
{
    /// <summary>
    /// Performs a linearizable read: reads from a majority, and makes sure that a majority stores the result, so that no later read returns
    /// an older state. If the read finds an in-progress proposal or another proposer that may still be active, it gives up, and the next
    /// attempt runs Paxos.
    /// </summary>
    /// <returns>The round that holds the majority's responses; null if too few replicas responded, or a proposal is needed first.</returns>
    internal async Task<AcceptorRound?> ReadAndWriteBackAsync(PaxosSession session)
    {
        var read = StartRead(session);
        var hasMajority = await WaitForMajorityAsync(session, read);
        if (!hasMajority)
        {
            return null;
        }

        var joined = session.MergeMajorityResponses(read);
        if (joined.Accepted is not null || MayHaveActiveRivalProposer(read, joined))
        {
            session.State.OnProposalInProgress();
            return null;
        }

        if (!session.IsReplicaUpToDate(read, node.SelfId))
        {
            // Discard any prepared ballot, so that the next proposal runs Paxos phase 1 again. This read found data that the local record
            // lacks, and a proposal that skipped phase 1 would build on that outdated record.
            session.State.GiveUpBallot();
        }

        return await StoreOnMajorityAsync(session, read);
    }

    /// <summary>
    /// Reads from a majority for a proposer that has a ballot, and makes sure that this node and a majority store the result. Success also
    /// proves that no higher ballot was prepared before the call.
    /// </summary>
    /// <returns>The round whose replicas store the result; null if the attempt has failed.</returns>
    internal async Task<AcceptorRound?> ReadUnderBallotAsync(PaxosSession session)
    {
        var local = session.MergedRecord;
        var read = StartRead(session);
        var hasMajority = await WaitForMajorityAsync(session, read);
        if (!hasMajority)
        {
            return null;
        }

        var promised = session.MergeMajorityResponses(read).PromisedBallot;
        if (promised > session.State.Leadership!.Ballot)
        {
            session.State.OnRivalBallotSeen(promised);
            session.State.GiveUpBallot();
            return null;
        }

        var isStoredLocally = local.Equals(session.MergedRecord) || await session.MergeLocallyAsync(session.MergedRecord);
        if (!isStoredLocally)
        {
            session.CountReadOrPrepareFailure();
            return null;
        }

        return await StoreOnMajorityAsync(session, read);
    }

    /// <summary>
    /// Writes <see cref="PaxosSession.MergedRecord"/> back to the replicas that, in the given read, returned a different record or did not
    /// respond.
    /// </summary>
    internal AcceptorRound WriteBack(PaxosSession session, AcceptorRound read) =>
        acceptors.WriteBack(session.Context, session.MergedRecord, nodeId => session.IsReplicaUpToDate(read, nodeId));

    /// <summary>
    /// Reads from the replicas what Paxos phase 1 would have returned, for a proposer that skips phase 1 by reusing its ballot. It fetches
    /// the receipts of the batch's idempotent requests. If the batch has conditional operations, it also verifies that a majority stores
    /// nothing newer than <see cref="PaxosSession.MergedRecord"/>. Acceptors check that in phase 2 as well, but too late to fail a
    /// condition: once a single acceptor has accepted a proposal, a later proposer may complete it.
    /// </summary>
    /// <param name="hasConditions">Whether any operation of the batch has a condition.</param>
    /// <returns>False if too few replicas responded, or this node's stored record was out of date.</returns>
    internal async Task<bool> ReadInPlaceOfPrepareAsync(PaxosSession session, bool hasConditions)
    {
        var needsMajority = hasConditions && !session.HasReadFromMajority;
        var needsReceipts = !session.HasLookedUpReceipts && !session.Receipts.RequestIdsToLookUp.IsEmpty;
        if (needsMajority || (needsReceipts && !HasAllReceiptsLocally(session)))
        {
            return await CheckNoMissedWritesAsync(session);
        }

        if (needsReceipts)
        {
            var found = await registers.Receipts.FindAsync(session.Key, session.Receipts.RequestIdsToLookUp, CancellationToken.None);
            session.Receipts.Add(found.Matches);
            session.HasLookedUpReceipts = true;
        }

        return true;
    }

    /// <summary>Checks that a majority responds, without changing any replica or the session's record.</summary>
    internal Task<bool> ReachesMajorityAsync(PaxosSession session) => WaitForMajorityAsync(session, StartRead(session));

    private AcceptorRound StartRead(PaxosSession session) =>
        acceptors.Prepare(session.Context, new(session.Key, Ballot.None) { RequestIds = session.Receipts.RequestIdsToLookUp });

    private async ValueTask<AcceptorRound?> StoreOnMajorityAsync(PaxosSession session, AcceptorRound read)
    {
        var stored = session.IsMajorityUpToDate(read) ? read : WriteBack(session, read);
        var isStored = await WaitForMajorityAsync(session, stored);
        session.RecordStoredOnMajority = isStored ? session.MergedRecord : null;
        return isStored ? stored : null;
    }

    /// <summary>
    /// Asks a majority of the replicas whether they store a write or delete that this proposer has not seen. Only the replicas that do
    /// store one send their record.
    /// </summary>
    /// <returns>True if the proposer has missed nothing; false if it has missed something, or too few replicas responded.</returns>
    private async Task<bool> CheckNoMissedWritesAsync(PaxosSession session)
    {
        var basis = session.Basis;
        var request = new PrepareRequest(
            session.Key, Ballot.None)
        { RequestIds = session.Receipts.RequestIdsToLookUp, ProposerRecordSummary = basis };
        var check = acceptors.Prepare(session.Context, request);
        var hasMajority = await WaitForMajorityAsync(session, check);
        if (!hasMajority)
        {
            return false;
        }

        session.MergeMajorityReceipts(check);
        if (!check.GrantingResponses.Any(grant => basis.HasMissedWritesIn(grant.Versions)))
        {
            return true;
        }

        var hasCaughtUp = await session.MergeMissedWritesAsync(check);
        if (!hasCaughtUp)
        {
            session.CountReadOrPrepareFailure();
        }

        return false;
    }

    /// <summary>
    /// Returns whether this node stores every unexpired receipt (outcome of an idempotent write) of the key, so that a lookup need not ask
    /// a majority.
    /// </summary>
    private bool HasAllReceiptsLocally(PaxosSession session)
    {
        var leadership = session.State.Leadership!;
        var haveOlderExpired = node.Time.GetElapsedTime(leadership.PreparedAt).TotalMilliseconds > node.Options.Paxos.ReceiptRetentionMs;
        return !leadership.MayLackReceipts || haveOlderExpired;
    }

    /// <summary>
    /// Returns whether another proposer may still hold a prepared ballot without knowing the state that this read would return. If so, the
    /// caller must first commit a proposal with a higher ballot. Otherwise, a replica that also lacks that state could accept the other
    /// proposer's write, and Paxos recovery could later commit that write, contradicting the read.
    /// </summary>
    private bool MayHaveActiveRivalProposer(AcceptorRound read, Register joined)
    {
        var promised = joined.PromisedBallot;
        var isOwnAndCommitted = proposerIds.HasIssued(promised.ProposerId) && joined.LastCommittedProposalId.Ballot == promised;
        return !isOwnAndCommitted && !read.GrantingResponses.All(static grant => IsUnused(grant.Register));

        static bool IsUnused(Register register) => register.PromisedBallot == Ballot.None
            || (register.PromisedBallot.HasMaxProposerId && register.LastCommittedProposalId == ProposalId.None);
    }

    private static async Task<bool> WaitForMajorityAsync(PaxosSession session, AcceptorRound round)
    {
        var hasMajority = await round.WaitForMajorityAsync(session.Context.Deadline);
        if (!hasMajority)
        {
            session.CountReadOrPrepareFailure();
            session.OnMajorityMissed(round);
        }

        return hasMajority;
    }
}
