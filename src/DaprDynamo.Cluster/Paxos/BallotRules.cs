using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

internal enum BallotOrigin
{
    New,

    /// <summary>The ballot of a phase 1 that has failed.</summary>
    Repeated,

    /// <summary>A ballot that this node has prepared before. Phase 1 only reads whether it still holds.</summary>
    Reused,
}

/// <summary>The ballot for a phase 1.</summary>
/// <param name="IsRecovering">See <see cref="PrepareRound.IsRecovering"/>.</param>
internal readonly record struct BallotChoice(Ballot Ballot, BallotOrigin Origin, bool IsRecovering);

/// <summary>Decides when a key needs a higher ballot. Each one costs a write on a majority, and preempts any other proposer.</summary>
internal static class BallotRules
{
    /// <summary>
    /// After a failure, a proposer writes nothing while the cause lasts: it checks for a majority with a read, and repeats the ballot if
    /// possible. The register shows a failure even if the key's state was evicted.
    /// </summary>
    internal static bool NeedsReadFirst(ProposerState state, Register stored) =>
        state.UnusedBallot is not null || stored.HasUnfinishedBallot;

    /// <param name="stored">This node's own register.</param>
    internal static BallotChoice Choose(ProposerState state, Register stored, ProposerIds ids)
    {
        // A full disk passes a read, but fails the promise. Until that ends, higher ballots would only make two proposers take turns.
        var unused = state.UnusedBallot;
        var highest = unused is { } repeated && state.FailedPrepare?.RuleOutEveryBallot == true
            ? repeated
            : Ballot.Max(Ballot.Max(stored.PromisedBallot, unused ?? Ballot.None), state.HighestSeenBallot);
        var isRecovering = stored.Accepted is not null || state.MayHaveProposalInProgress;
        if (highest == unused)
        {
            return new(highest, BallotOrigin.Repeated, isRecovering);
        }

        return !isRecovering && ids.MayReuse(highest.ProposerId)
            ? new(highest, BallotOrigin.Reused, isRecovering)
            : new(new(highest.Number + 1, ids.Next()), BallotOrigin.New, isRecovering);
    }

    /// <summary>
    /// Returns whether another proposer may still hold a prepared ballot without knowing the state that this read would return. If so, a
    /// proposal with a higher ballot must be committed first. Otherwise, a replica that also lacks that state could accept the other
    /// proposer's write, and recovery could later commit that write, contradicting the read.
    /// </summary>
    internal static bool MayHaveActiveRival(Register joined, AcceptorRound read, ProposerIds ids)
    {
        var promised = joined.PromisedBallot;
        var isOwnAndCommitted = ids.HasIssued(promised.ProposerId) && joined.LastCommittedProposalId.Ballot == promised;
        return !isOwnAndCommitted && !read.HasOnlyUnusedRegisters;
    }
}
