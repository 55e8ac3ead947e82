using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>A change of one key. It is chosen once a majority has accepted it, and readers see it only after it is committed.</summary>
/// <param name="Id">The ballot and the position within it.</param>
/// <param name="Change">
/// The whole new record, which a commit merges into the replica's record. Empty if a majority already stores that record: the proposal
/// then only carries receipts, or supersedes earlier proposals.
/// </param>
/// <param name="Receipts">The outcomes of the idempotent requests that it decides, and earlier ones that a majority may lack.</param>
public sealed record Proposal(ProposalId Id, DottedVersionVectorSet Change, ImmutableArray<Receipt> Receipts);
