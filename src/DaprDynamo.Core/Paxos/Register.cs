using System.Collections.Immutable;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The state of one Paxos acceptor for one key: its promised ballot and its accepted and committed proposals. The key's values are not
/// here, but in the key's stored record, which each chosen proposal updates (Rystsov, "CASPaxos", 2018). Immutable: each method returns the
/// next state, which the caller must persist before it responds.
/// </summary>
public sealed record Register
{
    /// <summary>The initial acceptor state of a key, with no promised ballot and no proposal.</summary>
    public static readonly Register Empty = new();

    /// <summary>The highest promised ballot.</summary>
    public Ballot PromisedBallot { get; init; }

    /// <summary>The ID of the newest proposal that this replica has committed, that is, merged into its stored record of the key.</summary>
    public ProposalId LastCommittedProposalId { get; init; }

    /// <summary>
    /// The accepted proposal, which may or may not be chosen; null for none. Always newer than <see cref="LastCommittedProposalId"/>.
    /// </summary>
    public Proposal? Accepted { get; init; }

    /// <summary>
    /// The receipts from the latest committed proposal that contained receipts. They are kept so that the next proposer can propose them
    /// again if the commit reached only a minority. Older receipts are kept only in a separate receipt store, so that a register does not
    /// grow with its key's history.
    /// </summary>
    public ImmutableArray<Receipt> Receipts { get; init; } = [];

    /// <summary>Whether a proposer has accepted or prepared something here that it has not committed.</summary>
    public bool HasUnfinishedBallot =>
        Accepted is not null || (PromisedBallot > LastCommittedProposalId.Ballot && !PromisedBallot.HasMaxProposerId);

    /// <summary>Whether no proposer has used the key here, or none since its earlier register was deleted.</summary>
    public bool IsUnused => (PromisedBallot == Ballot.None || PromisedBallot.HasMaxProposerId)
        && LastCommittedProposalId == ProposalId.None && Accepted is null;

    /// <summary>
    /// Returns the Paxos acceptor state (register) to assume for a key that has none on disk. This node may have deleted an earlier
    /// register of the key, so the result rejects every ballot up to the highest one that any deleted register had promised.
    /// </summary>
    /// <param name="ballotNumberFloor">The highest ballot number that any deleted register on this node had promised; 0 if none was
    /// deleted.</param>
    public static Register ForKeyWithoutRegister(ulong ballotNumberFloor) =>
        ballotNumberFloor == 0 ? Empty : new() { PromisedBallot = Ballot.HighestWithNumber(ballotNumberFloor) };

    /// <summary>Checks the invariants of this state, and of the change that has led to it.</summary>
    /// <param name="before">The state that this one replaces on the disk.</param>
    /// <returns>The first invariant that does not hold; null if all do.</returns>
    public string? FindViolation(Register before)
    {
        ArgumentNullException.ThrowIfNull(before);
        var newestId = Accepted?.Id ?? LastCommittedProposalId;
        return this switch
        {
            _ when PromisedBallot < before.PromisedBallot => "A register's promise must never fall.",
            _ when LastCommittedProposalId < before.LastCommittedProposalId => "A register must never undo a commit.",
            _ when Accepted?.Id <= LastCommittedProposalId => "An accepted proposal must be newer than the committed one.",
            _ when Accepted?.Id.Ballot > PromisedBallot => "An accepted proposal's ballot must have been promised.",
            _ when before.Accepted?.Id > newestId => "An accepted proposal must stay until it is committed, or a newer one replaces it.",
            _ => null,
        };
    }

    /// <summary>Returns the state that has promised at least this ballot.</summary>
    public Register WithPromise(Ballot ballot) => Promise(ballot) ?? this;

    /// <summary>Phase 1: promises a ballot.</summary>
    /// <returns>The next state; null if a higher ballot is promised.</returns>
    public Register? Promise(Ballot ballot)
    {
        if (ballot < PromisedBallot)
        {
            return null;
        }

        return ballot == PromisedBallot ? this : this with { PromisedBallot = ballot };
    }

    /// <summary>
    /// Paxos phase 2: accepts a proposal. Unlike in classic Paxos, the proposal's ballot must equal the promised ballot, not just reach it.
    /// So if the acceptor's state is deleted or rebuilt, a recovery must repeat phase 1. For a new proposal, promise its ballot first.
    /// </summary>
    /// <returns>The next state; null if the proposal is rejected.</returns>
    public Register? Accept(Proposal proposal)
    {
        ArgumentNullException.ThrowIfNull(proposal);
        var newest = Accepted?.Id ?? LastCommittedProposalId;
        if (proposal.Id.Ballot != PromisedBallot || proposal.Id < newest)
        {
            return null;
        }

        return proposal.Id == newest ? this : this with { Accepted = proposal };
    }

    /// <summary>
    /// Returns the state in which a chosen proposal is marked as committed. In the same transaction, the caller must merge the proposal's
    /// <see cref="Proposal.NewRecord"/> into the key's stored record.
    /// </summary>
    public Register Commit(ProposalId id, ImmutableArray<Receipt> receipts) => this with
    {
        LastCommittedProposalId = id > LastCommittedProposalId ? id : LastCommittedProposalId,
        Accepted = Accepted?.Id > id ? Accepted : null,
        Receipts = ReceiptsAfterCommit(id, receipts),
    };

    /// <summary>
    /// Merges another replica's register into this one, keeping the higher promised ballot and the newer proposals. A replica that has
    /// merged the registers of a majority can take the place of any of those replicas in a quorum.
    /// </summary>
    public Register Merge(Register other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (other == this)
        {
            return this;
        }

        var committed = other.LastCommittedProposalId > LastCommittedProposalId ? other.LastCommittedProposalId : LastCommittedProposalId;
        var accepted = Accepted is null || other.Accepted?.Id > Accepted.Id ? other.Accepted : Accepted;
        return this with
        {
            PromisedBallot = Ballot.Max(other.PromisedBallot, PromisedBallot),
            LastCommittedProposalId = committed,
            Accepted = accepted?.Id > committed ? accepted : null,
            Receipts = ReceiptsAfterCommit(other.LastCommittedProposalId, other.Receipts),
        };
    }

    /// <summary>Invalidates all ballots promised so far, so that the next proposer must run phase 1.</summary>
    public Register InvalidateBallots() =>
        PromisedBallot.HasMaxProposerId ? this : this with { PromisedBallot = Ballot.HighestWithNumber(PromisedBallot.Number) };

    /// <summary>
    /// Returns the receipts that this Paxos state keeps after it applies a commit. It keeps only the receipts of the newer commit: the
    /// given one, or the one that it already holds. Dropping the older receipts is safe, because a proposer either includes them in its own
    /// proposal, or waits until a majority has stored them before promising any higher ballot.
    /// </summary>
    private ImmutableArray<Receipt> ReceiptsAfterCommit(ProposalId id, ImmutableArray<Receipt> receipts)
    {
        var (newer, older) = id > LastCommittedProposalId ? (receipts, Receipts) : (Receipts, receipts);
        return newer.IsEmpty ? older : newer;
    }
}
