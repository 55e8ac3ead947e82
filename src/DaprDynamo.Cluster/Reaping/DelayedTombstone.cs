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

    /// <summary>A member has just started or changed the key, waits for anti-entropy, or has a busy store.</summary>
    MemberBusy,
}

/// <summary>Why one tombstone must wait for a later sweep, and the member that holds it up.</summary>
internal readonly record struct DelayedTombstone(ReapDelayReason Reason, string MemberId);
