namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// The place of a linearizable write in a chain: writes to one key that are sent together, so that they can share proposals, but must apply
/// in order. A proposer executes a write only after it has itself decided the previous one, or in the same proposal. Otherwise the write
/// ends as <see cref="OperationStatus.StillQueued"/>, so no delay, failover or restart can reorder a chain.
/// </summary>
/// <param name="ChainId">Unique in the cluster.</param>
/// <param name="Position">Counted from 0.</param>
internal sealed record WriteLink(ulong ChainId, int Position);
