using System.Collections.Immutable;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The outcome of an operation. The numbers are sent between nodes and must not change.</summary>
public enum OperationStatus
{
    /// <summary>A read found values.</summary>
    Found = 1,

    /// <summary>The key has no value.</summary>
    NotFound = 2,

    /// <summary>The key's first value was written.</summary>
    Created = 3,

    /// <summary>The value was written.</summary>
    Written = 4,

    /// <summary>The values that the client had seen were deleted.</summary>
    Deleted = 5,

    /// <summary>A create was rejected, because the key already has a value.</summary>
    AlreadyExists = 6,

    /// <summary>Too few replicas responded in time. A write may still take effect.</summary>
    QuorumNotReached = 7,

    /// <summary>The node is overloaded. Nothing was changed.</summary>
    Overloaded = 8,

    /// <summary>A disk is full.</summary>
    StoreFull = 9,

    /// <summary>The write would exceed the key's limit of siblings. Nothing was changed.</summary>
    TooManySiblings = 10,

    /// <summary>An internal error occurred. The node's log has the details.</summary>
    Failed = 11,

    /// <summary>
    /// The node belongs to no cluster, has not learned yet what changed while it was down, or lacks the cluster time (see
    /// <see cref="OperationResult.IsClusterTimeUnknown"/>). Nothing was changed.
    /// </summary>
    NotServing = 12,

    /// <summary>
    /// The condition of a linearizable operation was not met. Nothing was changed, and the result has the key's current values.
    /// A patch that fails on a value has this status too, with its <see cref="OperationResult.Patch"/> instead of values.
    /// </summary>
    ConditionFailed = 13,

    /// <summary>A member runs a release that does not support the operation. Nothing was changed.</summary>
    NotSupportedYet = 14,

    /// <summary>The read's values do not fit in the response to its batch. The client can send the read again.</summary>
    LeftOut = 15,

    /// <summary>A step of a transaction was executed, and has its own outcome. Clients never see this status.</summary>
    StepExecuted = 16,

    /// <summary>
    /// The operation was not started, and should be sent again: a step of a transaction has waited long behind others, the key was
    /// blocked for longer than <see cref="KeyOperation.MaxBlockedMs"/>, or its batch's previous write to the key has no definite result.
    /// </summary>
    StillQueued = 17,

    /// <summary>The write's <see cref="KeyOperation.NotAfterMs"/> has passed. Nothing was changed.</summary>
    TooLate = 18,
}

/// <summary>The result of an operation.</summary>
/// <param name="Status">The outcome.</param>
/// <param name="Coordinator">The node that coordinated it.</param>
/// <param name="Effect">Whether the operation has changed its key.</param>
public sealed record OperationResult(OperationStatus Status, string Coordinator, OperationEffect Effect) : AttemptResult(Effect)
{
    /// <summary>The versions that were read, or the key's versions after a write.</summary>
    public DottedVersionVectorSet Versions { get; init; } = DottedVersionVectorSet.Empty;

    /// <summary>
    /// The causal context that the client receives, and sends back with its next write. In the result of a write, the context excludes
    /// concurrent siblings, because the client has not seen them.
    /// </summary>
    public VersionVector CausalContext { get; init; } = VersionVector.Empty;

    /// <summary>The nodes whose responses counted towards the quorum.</summary>
    public ImmutableArray<string> Responders { get; init; } = [];

    /// <summary>The replicas that were down or silent when the operation failed; empty for any other result.</summary>
    public ImmutableArray<string> UnresponsiveIds { get; init; } = [];

    /// <summary>How many responses the quorum required.</summary>
    public int RequiredResponses { get; init; }

    /// <summary>How many replicas the key has.</summary>
    public int ReplicaCount { get; init; }

    /// <summary>Whether the operation is a write that succeeded.</summary>
    public bool HasWritten => Status is OperationStatus.Created or OperationStatus.Written or OperationStatus.Deleted;

    /// <summary>Whether the result holds, whatever another attempt of the same operation does.</summary>
    public bool IsFinal => HasWritten
        || Status is OperationStatus.Found or OperationStatus.NotFound or OperationStatus.ConditionFailed or OperationStatus.StepExecuted;

    /// <summary>
    /// Whether, and how, an idempotent write matched an earlier request. If its idempotency key was used for a different request, the
    /// status is <see cref="OperationStatus.ConditionFailed"/>. If the earlier outcome cannot be determined, it is
    /// <see cref="OperationStatus.QuorumNotReached"/>.
    /// </summary>
    public RetryKind RetryKind { get; init; }

    /// <summary>
    /// Whether the status is <see cref="OperationStatus.NotServing"/> because the result depends on whether a value has expired, and the
    /// coordinator does not know the cluster time.
    /// </summary>
    public bool IsClusterTimeUnknown { get; init; }

    /// <summary>Whether the proposer had no majority, because too many replicas are still copying the key's partition.</summary>
    internal bool LacksVoters { get; init; }

    /// <summary>
    /// Whether the values in <see cref="Versions"/> were dropped, because the response of a batch has no room for them. Not sent between
    /// nodes.
    /// </summary>
    public bool AreValuesOmitted { get; init; }

    /// <summary>Whether the key's proposer has executed a renewal or a delete without a clock. Not sent between nodes.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>
    /// The outcome of a patch, or of a step's patches; null for none. If an earlier attempt has applied the patch, and the key has changed
    /// since, the value in <see cref="Versions"/> can be empty.
    /// </summary>
    public PatchOutcome? Patch { get; init; }

    /// <summary>
    /// If a single patch has failed, the key's current expiry, in milliseconds since 1970; otherwise 0. <see cref="Versions"/> is then
    /// empty, and cannot show it.
    /// </summary>
    public long UnpatchedExpiresAtMs { get; init; }

    /// <summary>Whether the result is a server error that unresponsive replicas can cause, or make worse.</summary>
    internal bool MayBeDueToReplicas => Status is OperationStatus.QuorumNotReached or OperationStatus.Overloaded
        or OperationStatus.StoreFull or OperationStatus.Failed or OperationStatus.NotServing or OperationStatus.TooLate;

    /// <summary>The outcome if the status is <see cref="OperationStatus.StepExecuted"/>; otherwise null.</summary>
    internal StepReply? Step { get; init; }

    /// <summary>
    /// Creates the result for an operation that is rejected because it depends on an expiry while the cluster time is unknown; see
    /// <see cref="IsClusterTimeUnknown"/>.
    /// </summary>
    /// <param name="coordinator">The node that does not know the time.</param>
    public static OperationResult ClusterTimeUnknown(string coordinator) =>
        new(OperationStatus.NotServing, coordinator, OperationEffect.None) { IsClusterTimeUnknown = true };

    /// <summary>Returns the effect that a status implies, unless the coordinator knows that a failure has changed nothing.</summary>
    internal static OperationEffect EffectOf(OperationStatus status) => status switch
    {
        OperationStatus.Created or OperationStatus.Written or OperationStatus.Deleted or OperationStatus.StepExecuted =>
            OperationEffect.Applied,
        OperationStatus.QuorumNotReached or OperationStatus.Failed => OperationEffect.Unknown,
        _ => OperationEffect.None,
    };

    internal static OperationResult NotExecuted(OperationStatus status, string coordinator) =>
        new(status, coordinator, OperationEffect.None);

    /// <summary>
    /// Combines this result with another attempt of the same operation. If that one may take effect, a failure of this one must not promise
    /// that nothing was changed.
    /// </summary>
    /// <param name="replicaCount">How many replicas the key has, in case this attempt has failed before it knew that.</param>
    internal OperationResult After(OperationEffect earlier, int replicaCount) => earlier == OperationEffect.None || IsFinal
        ? this
        : new(OperationStatus.QuorumNotReached, Coordinator, OperationEffect.Unknown)
        {
            Responders = Responders,
            UnresponsiveIds = UnresponsiveIds,
            RequiredResponses = RequiredResponses > 0 ? RequiredResponses : Majority.Of(replicaCount),
            ReplicaCount = Math.Max(ReplicaCount, replicaCount),
            RetryKind = RetryKind,
        };
}
