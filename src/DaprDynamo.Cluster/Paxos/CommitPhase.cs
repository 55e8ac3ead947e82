using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Announces a chosen proposal to the replicas. In one transaction, each replica merges the proposal into the key's record, stores its
/// receipts (the outcomes of idempotent writes), and clears it from the key's Paxos register. An acceptor that has accepted the proposal
/// therefore always holds it, either in the register or in the record.
/// </summary>
internal sealed class CommitPhase(NodeContext node, AcceptorClient acceptors)
{
    /// <summary>
    /// The minimum timeout of the commit phase. A chosen proposal must be committed even if its clients have already timed out.
    /// </summary>
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Sends a chosen proposal to the key's replicas, and waits until a majority has committed it.</summary>
    /// <param name="isAwaited">Whether a client is expected to wait for the commit.</param>
    /// <returns>The round with the replicas' responses; null if too few have committed the proposal.</returns>
    internal async Task<AcceptorRound?> RunAsync(PaxosSession session, Proposal proposal, bool isAwaited = true)
    {
        var deadline = new Deadline(Math.Max(session.Context.Deadline.Timestamp, Deadline.After(MinTimeout, node.Time).Timestamp));
        var commits = acceptors.Commit(session.Context with { Deadline = deadline }, proposal, isAwaited);
        var isOnMajority = await commits.WaitForMajorityAsync(deadline);
        var ownResponse = await commits.WaitForOwnResponseAsync();
        session.MergeChosenProposal(proposal);
        if (!isOnMajority)
        {
            session.State.GiveUpBallot();
            return null;
        }

        session.State.OnCommitted(isCommittedLocally: ownResponse is AcceptorResponse { IsGranted: true });

        // A replica commits even if it has promised a higher ballot, but that promise did not report this proposal's receipts. The rival
        // then finds them only in the accepted proposal on another replica, so no further proposal of this ballot may replace that one.
        var highestPromise = commits.GrantingResponses.Max(static response => response.Promised);
        if (highestPromise > proposal.Id.Ballot)
        {
            session.State.OnRivalBallotSeen(highestPromise);
            session.State.GiveUpBallot();
        }

        return commits;
    }
}
