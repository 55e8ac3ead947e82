using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>A replica's vote for a new proposal of another node. The default value means no vote.</summary>
/// <param name="PeerCount">The number of replicas besides the proposer.</param>
public readonly record struct PeerVote(ProposalId Id, int PeerCount);

/// <summary>One replica's state of a key's uncommitted proposal.</summary>
/// <param name="Accepted">The proposal; null for none.</param>
/// <param name="LastPeerVote">The latest vote that the replica remembers. A recovery may have replaced that proposal since.</param>
public readonly record struct Vote(Proposal? Accepted, PeerVote LastPeerVote);

/// <summary>
/// Lets a quorum read find a write that was acknowledged before its commit, without running Paxos. Every replica has accepted such a write.
/// A majority's votes do not prove that a proposal takes effect, because its proposer may abandon it when one peer rejects it. The votes of
/// all peers do.
/// </summary>
public static class UncommittedWrite
{
    /// <summary>
    /// Returns whether a write to this many replicas may be acknowledged before its commit, so that readers must look for it. With an even
    /// number, a read that is sure to meet a majority could be too small to resolve a proposal.
    /// </summary>
    public static bool IsPossibleWith(int replicaCount) => replicaCount % 2 == 1;

    /// <summary>Decides what a second quorum read, which starts after these votes were read, may still lack.</summary>
    /// <returns>The record to merge into that read, which may be empty; null if the votes do not tell.</returns>
    public static DottedVersionVectorSet? Find(ImmutableArray<Vote> votes)
    {
        if (votes.Any(static vote => vote.Accepted is null))
        {
            return DottedVersionVectorSet.Empty;
        }

        var oldest = OldestOf(votes);
        if (oldest is null)
        {
            return null;
        }

        // A transaction proposes only once a majority stores the key's earlier writes.
        if (oldest is { Role.MayBeAcknowledged: false } or { Role: not null, NewRecord.IsEmpty: true })
        {
            return DottedVersionVectorSet.Empty;
        }

        // Within a ballot, a replica accepts the next proposal only if this one was abandoned, or is committed by a majority or by that
        // replica. The reader then has the write from a record.
        if (votes.Any(vote => vote.Accepted!.Id.Ballot == oldest.Id.Ballot && vote.Accepted.Id > oldest.Id))
        {
            return DottedVersionVectorSet.Empty;
        }

        return oldest.Role is not Intent && IsAcceptedByAllPeers(oldest, votes) ? oldest.NewRecord : null;
    }

    /// <summary>Returns the intent whose outcome only its anchor's votes can tell, if <see cref="Find"/> has no result.</summary>
    /// <returns>Null if the votes are about another kind of proposal.</returns>
    public static Proposal? FindIntent(ImmutableArray<Vote> votes) => OldestOf(votes) is { Role: Intent } intent ? intent : null;

    /// <summary>Like <see cref="Find"/>, for an intent.</summary>
    /// <param name="proposal">The result of <see cref="FindIntent"/>.</param>
    /// <param name="anchorVotes">The votes of the anchor's replicas, read after the intent.</param>
    public static DottedVersionVectorSet? FindAtAnchor(Proposal proposal, ImmutableArray<Vote> anchorVotes)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        var intent = (Intent)proposal.Role!;

        // An early acknowledgement needs the decision on every replica of the anchor, where it stays until all intents are committed. If a
        // replica lacks it, the reader therefore misses no acknowledged write by ignoring the intent.
        if (!anchorVotes.All(vote => vote.Accepted?.Role is Decision { MayBeAcknowledged: true } decision && decision.Lists(intent.Id)))
        {
            return DottedVersionVectorSet.Empty;
        }

        return OldestOf(anchorVotes) is { } oldest && IsAcceptedByAllPeers(oldest, anchorVotes) ? proposal.NewRecord : null;
    }

    /// <summary>Only the oldest proposal can have been acknowledged early, because its holder has accepted none of the others.</summary>
    private static Proposal? OldestOf(ImmutableArray<Vote> votes) =>
        votes.Select(static vote => vote.Accepted).OfType<Proposal>().MinBy(static proposal => proposal.Id);

    private static bool IsAcceptedByAllPeers(Proposal proposal, ImmutableArray<Vote> votes)
    {
        var ofPeers = votes.Select(static vote => vote.LastPeerVote).Where(vote => vote.Id == proposal.Id).ToList();
        return ofPeers is [var first, ..] && ofPeers.Count >= first.PeerCount;
    }
}
