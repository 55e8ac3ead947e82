using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// A linearizable operation in its key's queue, and the task that its caller awaits. It completes once: with its result, or at its
/// deadline. Only the key's <see cref="KeyProposer"/> changes it.
/// </summary>
internal sealed class QueuedOperation : TaskCompletionSource<AttemptResult>
{
    private const int WaitMarginDivisor = 10;

    /// <summary>The time that an operation needs to finish, or to report through a forwarding node that it had no effect.</summary>
    private static readonly TimeSpan MaxWaitMargin = TimeSpan.FromMilliseconds(100);

    private readonly NodeContext _node;
    private MemoryLease? _memory;
    private long _lentSizeBytes;

    /// <param name="isRecovery">Whether it only exists to complete an in-progress proposal, so that no client waits for it.</param>
    internal QueuedOperation(RunningOperation operation, NodeContext node, bool isRecovery = false)
        : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        Operation = operation;
        IsProposalRecovery = isRecovery;
        ReceiptLookupIds = (Write?.IdempotencyIdentity ?? Step?.Identity)?.ReceiptLookupIds ?? [];
        PatchCache = Write?.Patch is null ? null : new();
        ArrivedAt = node.Time.GetTimestamp();
        var maxMargin = (long)(MaxWaitMargin.TotalSeconds * node.Time.TimestampFrequency);
        var margin = Math.Clamp((operation.Deadline.Timestamp - ArrivedAt) / WaitMarginDivisor, 0, maxMargin);
        WaitsUntil = new(operation.Deadline.Timestamp - margin);
        _node = node;

        // An operation that times out may still be part of a proposal, so its memory must outlast its caller.
        _memory = operation.Memory;
        _memory?.Retain();
    }

    internal RunningOperation Operation { get; }

    internal bool IsProposalRecovery { get; }

    /// <summary>Null unless the operation is a write with a <see cref="WriteLink"/>.</summary>
    internal ChainedWrite? Chained { get; init; }

    /// <summary>The timestamp at which the operation has reached the proposer.</summary>
    internal long ArrivedAt { get; }

    /// <summary>When the operation fails if it has not left the queue. That is at the latest shortly before its deadline.</summary>
    internal Deadline WaitsUntil { get; private set; }

    /// <summary>The status with which the operation fails at <see cref="WaitsUntil"/>.</summary>
    internal OperationStatus StatusWhenOverdue { get; private set; } = OperationStatus.QuorumNotReached;

    /// <summary>The write; null for a read.</summary>
    internal WriteKey? Write => Operation.Operation as WriteKey;

    /// <summary>The step of a transaction; null for a read or a write.</summary>
    internal TransactionStep? Step => Operation.Operation as TransactionStep;

    internal ImmutableArray<ulong> ReceiptLookupIds { get; }

    /// <summary>
    /// Null unless the operation is a patch. A step needs none, because it is evaluated only once before it is proposed. The cache holds
    /// values only while the operation's reservation covers them.
    /// </summary>
    internal PatchCache? PatchCache { get; }

    /// <summary>
    /// The largest record that the operation may read or compute. One that was proposed cannot start again with more memory. Recovery
    /// and exempt steps run without an operation's reservation, because those that hold the memory may be waiting for them.
    /// </summary>
    internal int MaxRecordSizeBytes => WasProposed || IsProposalRecovery || Step is { IsExemptFromMemoryLimit: true }
        ? int.MaxValue
        : RecordMemory.LimitFor(Operation.RecordSizeBytes, _node.Options.Capacity);

    /// <summary>Whether the operation is a read or a write with a condition. A patch implies one: that its input is current.</summary>
    internal bool HasCondition => Operation.Operation
        is WriteKey { Expected.IsAlwaysMet: false } or WriteKey { Patch: not null } or ReadKey { RenewalCondition.IsAlwaysMet: false };

    /// <summary>
    /// The dot (unique write ID) and expiry that each Paxos attempt assigned to this write. At most one of these attempts is ever chosen.
    /// </summary>
    internal ImmutableArray<ProposedWrite> ProposedWrites { get; private set; } = [];

    /// <summary>
    /// The record that this patch produced in its latest proposal; null for other operations. It is kept so that the response can carry the
    /// patched value even if a later write has replaced it.
    /// </summary>
    internal DottedVersionVectorSet? LastPatchedRecord { get; private set; }

    /// <summary>Whether the operation was part of a proposal, so that it may take effect even if it is reported as failed.</summary>
    internal bool WasProposed { get; private set; }

    /// <summary>The stored record against which the latest proposal rejected this write; null if there is none.</summary>
    internal DottedVersionVectorSet? RejectedAgainst { get; set; }

    /// <summary>Whether the operation has waited for others: behind an earlier batch, or for a transaction.</summary>
    internal bool HasWaited { get; set; }

    /// <summary>When the operation will have been blocked for so long that its coordinator may have failed; null if it was not.</summary>
    internal Deadline? InquiryDueAt { get; set; }

    /// <summary>Whether it is a patch that was never proposed. Another batch could make the dot of a proposed one look chosen.</summary>
    internal bool MayBePostponed => Write?.Patch is not null && !WasProposed;

    internal bool IsCompleted => Task.IsCompleted;

    /// <summary>Returns whether the operation would store a value if the key had a given record.</summary>
    internal bool StoresValueOver(DottedVersionVectorSet record, Actor actor)
    {
        var operations = Write is { } write ? [write.ToTransactionOperation()] : (Step as EvaluatingStep)?.Operations ?? [];
        var dot = new Dot(actor, record.Context.HighestCounterOf(actor) + 1);
        return KeyEffect.Of(operations.AsSpan(), record, dot, fillsCounterGaps: false) is { Write: not null, Record.IsLive: true };
    }

    /// <summary>Records that a proposal with this operation is about to be sent. From now on, a failure means an unknown outcome.</summary>
    /// <param name="write">The proposed write; null for a step, or if the operation only extends a TTL.</param>
    /// <param name="record">The record after that write.</param>
    internal void MarkProposed(ProposedWrite? write, DottedVersionVectorSet? record = null)
    {
        WasProposed = true;
        ProposedWrites = write is null ? ProposedWrites : ProposedWrites.Add(write.Value);
        LastPatchedRecord = write?.Patch is null ? null : record;
    }

    internal OperationResult CreateResult(OperationStatus status) =>
        Operation.CreateResult(status, _node.SelfId, OperationResult.EffectOf(status));

    /// <summary>Completes the operation with a failure, which is an unknown outcome if the operation was ever proposed.</summary>
    internal void Fail(OperationStatus status) => Reject(Operation.CreateResult(status, _node.SelfId, OperationEffect.None));

    /// <inheritdoc cref="Fail"/>
    internal void FailForLackOfVoters() =>
        Reject(Operation.CreateResult(OperationStatus.QuorumNotReached, _node.SelfId, OperationEffect.None) with { LacksVoters = true });

    /// <inheritdoc cref="Fail"/>
    internal void Reject(OperationResult rejection) =>
        TrySetResult(rejection.After(WasProposed ? OperationEffect.Unknown : OperationEffect.None, Operation.ReplicaCount));

    /// <summary>Enforces <see cref="KeyOperation.MaxBlockedMs"/>. An operation that was proposed keeps waiting for its outcome.</summary>
    internal void LimitWaitForLock()
    {
        if (Operation.Operation.MaxBlockedMs > 0 && !WasProposed)
        {
            WaitsUntil = WaitsUntil.Min(Deadline.After(TimeSpan.FromMilliseconds(Operation.Operation.MaxBlockedMs), _node.Time));
            StatusWhenOverdue = OperationStatus.StillQueued;
        }
    }

    /// <summary>Gives up the reservation while the operation is blocked.</summary>
    internal void LendMemory()
    {
        PatchCache?.Clear();
        _lentSizeBytes = Math.Max(_lentSizeBytes, _memory?.SizeBytes ?? 0);
        _memory?.Resize(0);
    }

    /// <summary>Takes back the reservation without waiting. An operation that left to wait for it would lose its turn.</summary>
    /// <returns>False if others are using the memory.</returns>
    internal bool TryReclaimMemory()
    {
        var sizeBytes = _lentSizeBytes;
        _lentSizeBytes = 0;
        return sizeBytes == 0 || _memory!.Budget.TryRestore(_memory, sizeBytes);
    }

    /// <summary>Frees the operation's reservation, once the proposer holds none of its records.</summary>
    internal void ReleaseMemory()
    {
        PatchCache?.Clear();
        _memory?.Resize(0);
        _memory?.Dispose();
        _memory = null;
    }
}

/// <summary>The result that one proposal has given a write.</summary>
/// <param name="ExpiresAtMs">Its expiry, in milliseconds since 1970; 0 for none.</param>
internal readonly record struct ProposedWrite(Dot Dot, long ExpiresAtMs, PatchOutcome? Patch);
