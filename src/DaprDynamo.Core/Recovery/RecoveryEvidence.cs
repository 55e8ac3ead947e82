namespace DaprDynamo.Core.Recovery;

/// <summary>The evidence of a rollback in a peer's heartbeat response.</summary>
/// <param name="Watermark">The watermark of the peer's disk.</param>
/// <param name="Remembered">What the peer remembers of this node's disk.</param>
/// <param name="MayBeRolledBack">Whether the peer has yet to rule out, or to handle, a rollback of its own disk.</param>
/// <param name="StorageGeneration">The generation in the dots that the peer issues.</param>
public readonly record struct RollbackEvidence(
    ulong Watermark, RememberedWatermarks Remembered, bool MayBeRolledBack, ulong StorageGeneration);

/// <summary>The state of a live peer, as known to a node that is catching up.</summary>
/// <param name="MayHaveHints">Whether the peer has yet to report that it holds no hint for this node.</param>
/// <param name="IsCompared">Whether anti-entropy has compared all partitions that can be compared, since the outage.</param>
/// <param name="WasAlsoCatchingUp">Whether the peer was catching up when it first responded, and so was presumably down too.</param>
/// <param name="IsIndexing">Whether the peer cannot compare, because it is building its index.</param>
public readonly record struct CatchUpEvidence(bool MayHaveHints, bool IsCompared, bool WasAlsoCatchingUp, bool IsIndexing);

/// <summary>The facts that decide whether a starting node waits for incomplete copies.</summary>
/// <param name="HasIncompleteCopy">Whether a partition that this node replicates is <see cref="CopyState.Incomplete"/>.</param>
/// <param name="HasIncompletePeer">Whether a peer that has caught up reports such a partition. Any other peer waits for its own.</param>
/// <param name="CanComplete">Whether the ring is stable, and all members respond and have healthy disks.</param>
public readonly record struct CompletionEvidence(bool HasIncompleteCopy, bool HasIncompletePeer, bool CanComplete);
