using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>The reason why a tombstone has not been reaped although its grace period has passed.</summary>
internal enum ReapDelayReason
{
    /// <summary>A member did not respond.</summary>
    MemberUnreachable,

    /// <summary>A replica stores a different version of the record.</summary>
    ReplicaDiffers,

    /// <summary>A member still has an undelivered hint, or an accepted but uncommitted Paxos proposal, for the key.</summary>
    HintPending,

    /// <summary>A member is reaping as many tombstones as it can, is waiting for anti-entropy, or has a busy or full store.</summary>
    MemberBusy,
}

/// <summary>A tombstone that a <see cref="ReapingRound"/> could not reap, and the reason.</summary>
internal readonly record struct DelayedTombstone(Key Key, ReapDelayReason Reason);
