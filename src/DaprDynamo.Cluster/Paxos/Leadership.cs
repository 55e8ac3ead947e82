using System.Collections.Immutable;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A ballot that a majority has promised. While it lasts, proposals skip phase 1.</summary>
/// <param name="Ring">The ring whose replicas promised the ballot.</param>
/// <param name="PreparedAt">The timestamp at which phase 1 completed.</param>
internal sealed record Leadership(RingStep Ring, Ballot Ballot, long PreparedAt)
{
    /// <summary>
    /// The receipts (outcomes of idempotent writes) of earlier proposers that phase 1 found on fewer than a majority. This node adds them
    /// to its proposals until one is committed, so that they reach a majority. Until then, every lookup of receipts includes them.
    /// </summary>
    internal ImmutableArray<Receipt> InheritedReceipts { get; init; } = [];

    /// <summary>
    /// Whether this node may lack receipts (outcomes of idempotent writes) that other replicas stored before <see cref="PreparedAt"/>. If
    /// so, it must look up receipts on a majority until those older receipts have expired. It has all newer receipts, because it proposed
    /// them itself.
    /// </summary>
    internal bool MayLackReceipts { get; init; } = true;

    /// <summary>Whether a majority has committed a proposal since phase 1, so that recovery completes none of an earlier ballot.</summary>
    internal bool HasCommitted { get; init; }
}
