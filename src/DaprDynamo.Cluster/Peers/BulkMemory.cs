using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// The node's memory budgets for bulk requests (batches, listings and prefix deletes), in which a small request can load many large
/// records. Coordinated operations and local reads have separate budgets, to prevent deadlock between nodes: an operation holds its bytes
/// while it waits for reads on other replicas, so those reads must never wait for an operation's bytes.
/// </summary>
internal sealed class BulkMemory(NodeContext node)
{
    /// <summary>The size that is assumed for a record before it is read: that of the largest value. Siblings can exceed it.</summary>
    internal const long AssumedRecordSizeBytes = 1024 * 1024;

    /// <summary>The response to a read that got no memory before its deadline.</summary>
    internal static readonly PeerFailure NoMemoryFailure = new(PeerFailureKind.Overloaded, "The node has no memory for more bulk reads.");

    /// <summary>
    /// The memory budget for the records of the bulk operations that this node coordinates. An operation holds its bytes until it returns
    /// its result.
    /// </summary>
    internal ByteBudget CoordinatorMemoryBudget { get; } = new(node.Options.Capacity.BulkOperationMemoryBudgetBytes, node.TimeoutTimer);

    /// <summary>
    /// The memory budget for records that are being read from this node's store, for its own bulk operations and for those of its peers.
    /// </summary>
    internal ByteBudget ReadsBudget { get; } = new(node.Options.Capacity.BulkReadMemoryBudgetBytes, node.TimeoutTimer);

    /// <summary>
    /// Returns whether a record is small enough to need no memory reservation. The exemption keeps operations on small values from waiting
    /// behind large ones.
    /// </summary>
    internal bool IsTooSmallToReserve(long recordSizeBytes) => recordSizeBytes <= node.Options.Capacity.MaxRecordBytesWithoutReservation;
}
