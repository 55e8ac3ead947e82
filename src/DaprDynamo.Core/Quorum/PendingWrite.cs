namespace DaprDynamo.Core.Quorum;

/// <summary>
/// What a quorum read must do about the Paxos proposals that its replicas have accepted but not committed. A write is acknowledged before
/// its commit only if every replica has accepted it, and a replica drops its mark only when it, or a majority, has the write in its record.
/// </summary>
public enum PendingWrite
{
    /// <summary>No responding replica has such a proposal.</summary>
    None,

    /// <summary>Only some have one. This read and a second one together find every write that was acknowledged before.</summary>
    ReadAgain,

    /// <summary>All have one, but they are no majority. The read promises no intersection, so it may succeed without the write.</summary>
    TryToResolve,

    /// <summary>All have one, and they are a majority. The read may be stale unless it learns the proposal's outcome.</summary>
    MustResolve,
}
