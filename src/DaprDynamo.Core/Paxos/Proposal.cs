using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// A Paxos proposal to update one key. It is chosen once a majority of the key's replicas has accepted it, and readers see it only after it
/// is committed.
/// </summary>
/// <param name="Id">The proposal's ballot, and its sequence number among the proposals with that ballot.</param>
/// <param name="NewRecord">The key's complete new record, which a commit merges into the replica's stored record. Empty if a majority
/// already stores that record: the proposal then only carries receipts, or supersedes earlier proposals.</param>
/// <param name="Receipts">The outcomes of the idempotent requests in this proposal, plus earlier outcomes that may not be stored on a
/// majority yet.</param>
public sealed record Proposal(ProposalId Id, DottedVersionVectorSet NewRecord, ImmutableArray<Receipt> Receipts)
{
    /// <summary>The proposal's part in a transaction; null for none.</summary>
    public TransactionRole? Role { get; init; }

    /// <summary>The size of the parts that can be large.</summary>
    public int SizeBytes => (int)NewRecord.ValuesSizeBytes + (Role?.SizeBytes ?? 0);

    /// <summary>The receipts that the proposal's commit stores.</summary>
    public ImmutableArray<Receipt> ReceiptsToCommit => Role is Intent { Receipt: { } receipt } ? Receipts.Add(receipt) : Receipts;

    /// <summary>
    /// Returns whether a record has a linearizable write that this proposal does not build on. The proposal is then either not chosen, or
    /// already part of that record.
    /// </summary>
    public bool IsSupersededBy(DottedVersionVectorSet record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var linearizable = record.Context.Ranges.Where(static range => range.Actor.Epoch == Actor.PaxosEpoch);

        // A transaction that only checks this key proposes no record, but its other keys depend on the proposal.
        var isCheck = Role is not null && NewRecord.IsEmpty;
        return !isCheck && !NewRecord.Context.Descends(VersionVector.FromRanges(linearizable));
    }
}
