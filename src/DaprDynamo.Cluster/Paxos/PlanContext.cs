using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The state against which a <see cref="ProposalPlan"/> evaluates a batch of operations on one key.</summary>
/// <param name="MergedRecord">The key's record, merged from all replicas that were read.</param>
/// <param name="Now">The cluster time.</param>
/// <param name="Actor">The writer identity to use in the dots (version IDs) of the batch's writes.</param>
/// <param name="FindReceipt">Returns the receipt of the idempotent request with a given ID; null if there is none.</param>
internal sealed record PlanContext(DottedVersionVectorSet MergedRecord, TimeReading Now, Actor Actor, Func<ulong, Receipt?> FindReceipt)
{
    /// <summary>
    /// <see cref="MergedRecord"/> without the values that are known to have expired; the same object if there are no such values.
    /// </summary>
    internal DottedVersionVectorSet UnexpiredRecord { get; } = Now.WithoutExpired(MergedRecord);

    /// <summary>The highest dot counter that is already used or reserved. The plan's new dots get higher counters.</summary>
    internal ulong LastDotCounter { get; init; }

    /// <summary>
    /// Whether a write may shorten the causal context by filling the gaps below its own dot (version ID) with its actor's unused counters.
    /// False while an earlier proposal for the key may still be chosen. The proposer decides that such a proposal was chosen if the context
    /// contains its dots, so filling those gaps would make an unchosen proposal look chosen.
    /// </summary>
    internal bool MayFillDotCounterGaps { get; init; }
}
