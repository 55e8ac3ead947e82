using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The state against which a <see cref="ProposalPlan"/> evaluates a batch of operations on one key.</summary>
/// <param name="MergedRecord">The key's record, merged from all replicas that were read.</param>
/// <param name="Now">The cluster time.</param>
/// <param name="Actor">The writer identity to use in the dots (version IDs) of the batch's writes.</param>
/// <param name="Receipts">The outcomes of earlier requests.</param>
internal readonly record struct PlanContext(DottedVersionVectorSet MergedRecord, TimeReading Now, Actor Actor, KnownReceipts Receipts)
{
    /// <summary>The highest dot counter that is already used or reserved. The plan's new dots get higher counters.</summary>
    internal ulong LastDotCounter { get; init; }

    /// <summary>
    /// Whether a write may shorten the causal context by filling the gaps below its own dot (version ID) with its actor's unused counters.
    /// False while an earlier proposal for the key may still be chosen. The proposer decides that such a proposal was chosen if the context
    /// contains its dots, so filling those gaps would make an unchosen proposal look chosen.
    /// </summary>
    internal bool MayFillDotCounterGaps { get; init; }

    /// <summary>Whether the key's receipts have used up their share of the store; see <see cref="IReceiptStore.HasSpaceFor"/>.</summary>
    internal bool LacksSpaceForReceipts { get; init; }

    /// <summary>An unused ID, for an intent. It also stands in for a missing <see cref="PromiseDigest"/>.</summary>
    internal ulong UnusedId { get; init; }

    /// <inheritdoc cref="BatchAttempt.PromiseDigest"/>
    internal ulong? PromiseDigest { get; init; }

    /// <summary>Whether no other operation has run since the intent that a step's <see cref="Messages.IntentReplacement"/> names.</summary>
    internal bool HasKeptLock { get; init; }
}
