using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The result that an operation gets if the Paxos proposal for its batch is committed.</summary>
internal readonly record struct PlannedResult(
    QueuedOperation Queued, OperationStatus Status, DottedVersionVectorSet Versions, RetryKind Retry = RetryKind.FirstAttempt)
{
    internal StepReply? Step { get; init; }

    /// <inheritdoc cref="OperationResult.Patch"/>
    internal PatchOutcome? Patch { get; init; }

    /// <inheritdoc cref="OperationResult.UnpatchedExpiresAtMs"/>
    internal long UnpatchedExpiresAtMs { get; init; }

    /// <summary>Whether the proposal makes the operation take effect, so that a failure from then on has an unknown outcome.</summary>
    internal bool TakesEffect { get; init; }

    /// <summary>The dot and the expiry of a new write; null for any other operation.</summary>
    internal ProposedWrite? Write { get; init; }

    /// <summary>Whether the plan replaces <see cref="Versions"/> with the record after all operations of the batch.</summary>
    internal bool ShowsFinalRecord { get; init; }

    /// <summary>Whether the operation cannot be evaluated, because it depends on the cluster time, which is unknown.</summary>
    internal bool LacksClusterTime { get; private init; }

    /// <summary>The size of a patch's result that exceeds the operation's memory, so that it must start again; otherwise 0.</summary>
    internal int RequiredSizeBytes { get; private init; }

    /// <summary>Whether the operation has an outcome. Otherwise it gets no receipt, so that a retry can succeed.</summary>
    internal bool IsEvaluated => !LacksClusterTime && RequiredSizeBytes == 0;

    internal bool IsSuccessfulWrite => Status is OperationStatus.Created or OperationStatus.Written or OperationStatus.Deleted;

    /// <summary>Whether a write is applied or rejected for good, so that the next one of its chain may follow.</summary>
    internal bool IsDecided => IsSuccessfulWrite || Status is OperationStatus.ConditionFailed or OperationStatus.NotFound;

    /// <summary>Whether the result holds as soon as the proposal is chosen, because a failed condition needs no commit.</summary>
    internal bool IsRejection => Status == OperationStatus.ConditionFailed || Step is TransactionRejected;

    internal static PlannedResult OfStep(QueuedOperation queued, StepReply reply, DottedVersionVectorSet? record = null) =>
        new(queued, OperationStatus.StepExecuted, record ?? DottedVersionVectorSet.Empty) { Step = reply };

    internal static PlannedResult WithoutClusterTime(QueuedOperation queued) =>
        new(queued, OperationStatus.NotServing, DottedVersionVectorSet.Empty) { LacksClusterTime = true };

    internal static PlannedResult WithoutMemory(QueuedOperation queued, long sizeBytes) =>
        new(queued, OperationStatus.Overloaded, DottedVersionVectorSet.Empty) { RequiredSizeBytes = (int)sizeBytes };

    /// <summary>Returns the result of a transaction's proposal that all replicas have accepted and marked.</summary>
    internal PlannedResult AsMarkedEverywhere() => Step switch
    {
        IntentWritten intent => this with { Step = intent with { NeedsNoCommit = true } },
        Decided => this with { Step = new Decided(NeedsNoCommit: true) },
        _ => this,
    };
}
