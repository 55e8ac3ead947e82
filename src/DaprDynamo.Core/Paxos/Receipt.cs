using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The stored outcome of an idempotent request. Paxos chooses it together with the write. A retry of the request gets its response from the
/// receipt, instead of being executed again.
/// </summary>
/// <param name="RequestId">The ID of the request; never 0. See <see cref="RequestIdentity"/>.</param>
/// <param name="Write">The dot (unique ID) of the write; null if the request's precondition failed, or if <see cref="IsOutcomeUnknown"/> is
/// true.</param>
public readonly record struct Receipt(ulong RequestId, Dot? Write)
{
    /// <summary>
    /// A hash of the request's content, which detects an idempotency key that is reused for a different write; 0 if unknown.
    /// </summary>
    public uint RequestFingerprint { get; init; }

    /// <summary>The expiry that the write set, in Unix milliseconds; 0 for none.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>
    /// Whether the request is known to have been executed, but its outcome is unknown. That is the case if the stored outcome is corrupt,
    /// or if the request ID is shared by several identical operations of a batch
    /// (<see cref="RequestIdentity.IdenticalOperationsGroupId"/>).
    /// </summary>
    public bool IsOutcomeUnknown { get; init; }

    /// <summary>
    /// The position, from 1, of the operation whose condition made a transaction fail; 0 for none. A transaction that has succeeded without
    /// changing this key has neither a number nor a <see cref="Write"/>.
    /// </summary>
    public int RejectedOperationNumber { get; init; }

    /// <summary>The outcome of the request's patches of this key, or of the patch that made its transaction fail; otherwise null.</summary>
    public PatchOutcome? Patch { get; init; }

    /// <summary>Creates a receipt that records that a request was executed, but not its outcome.</summary>
    public static Receipt WithUnknownOutcome(ulong requestId) => new(requestId, Write: null) { IsOutcomeUnknown = true };
}
