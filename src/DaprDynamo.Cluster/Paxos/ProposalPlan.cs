using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Evaluates a batch of operations on one key, without side effects, to compute the proposal and each operation's result. Writes and the
/// steps of transactions share one set of rules. The writes are applied in order, and then the TTL extensions. Reads and rejected writes
/// report the record after all of them.
/// </summary>
internal sealed class ProposalPlan
{
    /// <summary>Other keys wait while a plan is evaluated. This much takes tens of milliseconds.</summary>
    private const long MaxPatchWorkBytes = 8 * 1024 * 1024;

    private readonly PlanContext _context;
    private readonly PlannedResult[] _results;
    private bool _hasWriteThatKeepsExpiry;
    private bool _hasRemovedExpiredValues;
    private bool _hasEvaluatedStep;
    private long _patchWorkBytes;

    private ProposalPlan(PlanContext context, int count)
    {
        _context = context;
        _results = new PlannedResult[count];
        NewRecord = context.MergedRecord;
    }

    /// <summary>The key's record before this plan's operations are applied, merged from the replicas that were read.</summary>
    internal DottedVersionVectorSet BaseRecord => _context.MergedRecord;

    /// <summary>The record after all operations of the batch. This is the value that is proposed.</summary>
    internal DottedVersionVectorSet NewRecord { get; private set; }

    /// <summary>The receipts that the proposal adds. Each records the outcome of an idempotent request, for its retries.</summary>
    internal ImmutableArray<Receipt> Receipts { get; private set; } = [];

    /// <inheritdoc cref="Proposal.Role"/>
    internal TransactionRole? Role { get; private set; }

    internal ReadOnlySpan<PlannedResult> Results => _results;

    /// <summary>The number of patches that were too much work. If there are any, the plan is incomplete, and must not be used.</summary>
    internal int ExcessPatchCount { get; private set; }

    internal bool HasWrites { get; private set; }

    /// <summary>
    /// Whether the plan treats a value as expired, or gives a new value the expiry of the old one. If so, the proposer must first read from
    /// a majority, because another replica may hold an extended TTL. That replica would not reject the outdated proposal: acceptors compare
    /// only version metadata, which a TTL extension does not change.
    /// </summary>
    internal bool DependsOnExpiry => _hasWriteThatKeepsExpiry || _hasRemovedExpiredValues;

    /// <summary>
    /// Whether the batch changes the key's record, stores receipts, or has evaluated a step that locks or decides. Dropping an expired
    /// value counts as a change: node clocks differ, and a value that one client saw as expired must not reappear for the next.
    /// </summary>
    internal bool NeedsProposal => _hasEvaluatedStep || !Receipts.IsEmpty || !NewRecord.Equals(BaseRecord);

    /// <summary>Whether any operation is reported as a successful write, whether this attempt or an earlier one performed it.</summary>
    internal bool HasSuccessfulWriteResult => Array.Exists(_results, static result => result.IsSuccessfulWrite);

    /// <summary>
    /// Whether the key has a value with a TTL while the cluster time is unknown, so that the value may or may not have expired. Such a
    /// value is not returned, checked against a condition or renewed. This property becomes false once a write in the batch has replaced
    /// the value.
    /// </summary>
    private bool NeedsClusterTimeForExpiry => !HasWrites && !_context.Now.CanDetermineExpiry(BaseRecord);

    /// <param name="batch">Reads and writes, or observations, or one other <see cref="EvaluatingStep"/>.</param>
    internal static ProposalPlan Of(List<QueuedOperation> batch, PlanContext context)
    {
        var plan = new ProposalPlan(context, batch.Count);
        if (batch[0].Step is null)
        {
            plan.EvaluateReadsAndWrites(batch);
            return plan;
        }

        for (var i = 0; i < batch.Count; i++)
        {
            plan._results[i] = batch[i].Step is Observe observation
                ? plan.EvaluateObservation(batch[i], observation)
                : plan.EvaluateStep(batch[i], (EvaluatingStep)batch[i].Step!);
        }

        return plan;
    }

    /// <summary>Creates a plan that changes nothing, for a step whose result holds once any proposal is committed.</summary>
    internal static ProposalPlan WithResult(PlannedResult result, DottedVersionVectorSet record)
    {
        var plan = new ProposalPlan(default(PlanContext) with { MergedRecord = record }, count: 1);
        plan._results[0] = result;
        return plan;
    }

    /// <summary>Returns when a step's evaluation of a record holds.</summary>
    internal static EvaluationWindow WindowOf(EvaluatingStep step, DottedVersionVectorSet record, TimeReading now) =>
        new(now.IsKnown ? now.UnixTimeMs : 0, step.Operations is [{ IsBlindWrite: false }, ..] ? record.EarliestExpiresAtMs : 0);

    /// <summary>Returns the part of a record that a successful step's coordinator needs.</summary>
    internal static DottedVersionVectorSet RecordFor(EvaluatingStep step, DottedVersionVectorSet record) =>
        step.Operations.Any(static operation => operation.Verb == TransactionVerb.Get) ? record : record.WithoutValues();

    private static OperationStatus StatusOfRejection(WriteKey write) =>
        write is { Value: null, Expected.IsAlwaysMet: true } ? OperationStatus.NotFound : OperationStatus.ConditionFailed;

    private static OperationStatus StatusOfSuccess(WriteKey write) => write.Verb switch
    {
        Verb.Create => OperationStatus.Created,
        Verb.Delete => OperationStatus.Deleted,
        _ => OperationStatus.Written,
    };

    /// <summary>
    /// Returns the record that holds only a write's values. Further siblings get the dots that follow the write's own, so that one dot
    /// still identifies the whole write when it is retried.
    /// </summary>
    private static DottedVersionVectorSet RecordAfter(WriteKey write, ProposedWrite written, VersionVector context)
    {
        if (write.Value is not { } value)
        {
            return DottedVersionVectorSet.FromParts(context, []);
        }

        var siblings = new Sibling[1 + write.FurtherSiblings.Length];
        siblings[0] = new Sibling(written.Dot, value) { ExpiresAtMs = written.ExpiresAtMs };
        for (var i = 1; i < siblings.Length; i++)
        {
            var further = write.FurtherSiblings[i - 1];
            var dot = new Dot(written.Dot.Actor, written.Dot.Counter + (ulong)i);
            siblings[i] = new Sibling(dot, further.Value) { ExpiresAtMs = further.ExpiresAtMs };
            context = context.With(dot);
        }

        return DottedVersionVectorSet.FromParts(context, ImmutableCollectionsMarshal.AsImmutableArray(siblings));
    }

    private void EvaluateReadsAndWrites(List<QueuedOperation> batch)
    {
        RemoveValuesExpiredAt(_context.Now);
        for (var i = 0; i < batch.Count; i++)
        {
            if (_patchWorkBytes > MaxPatchWorkBytes && batch[i].MayBePostponed)
            {
                ExcessPatchCount++;
                continue;
            }

            _results[i] = batch[i].Write is { } write ? EvaluateWrite(batch[i], write) : _results[i];
        }

        for (var i = 0; i < batch.Count; i++)
        {
            _results[i] = batch[i].Operation.Operation is ReadKey read ? ExtendExpiry(batch[i], read) : _results[i];
        }

        for (var i = 0; i < batch.Count; i++)
        {
            _results[i] = _results[i].ShowsFinalRecord ? WithFinalRecord(_results[i]) : _results[i];
        }
    }

    private void RemoveValuesExpiredAt(TimeReading now)
    {
        var unexpired = now.WithoutExpired(NewRecord);
        _hasRemovedExpiredValues |= !ReferenceEquals(unexpired, NewRecord);
        NewRecord = unexpired;
    }

    /// <summary>Applies operations to <see cref="NewRecord"/>, unless one of their conditions or patches fails.</summary>
    /// <returns>Either the effect, or the result of operations that cannot be evaluated now.</returns>
    private (KeyEffect Effect, PlannedResult? Obstacle) Apply(QueuedOperation queued, ReadOnlySpan<TransactionOperation> operations)
    {
        if (NeedsClusterTimeForExpiry && operations is [{ IsBlindPut: false }, ..])
        {
            return (default, PlannedResult.WithoutClusterTime(queued));
        }

        var dot = new Dot(_context.Actor, Math.Max(_context.LastDotCounter, NewRecord.Context.HighestCounterOf(_context.Actor)) + 1);
        var effect = KeyEffect.Of(operations, NewRecord, dot, _context.MayFillDotCounterGaps, queued.PatchCache);
        _patchWorkBytes += effect.PatchWorkBytes;
        if (effect.Patch is { IsFailure: false } && effect.Record.ValuesSizeBytes > queued.MaxRecordSizeBytes)
        {
            queued.PatchCache?.Clear();
            return (default, PlannedResult.WithoutMemory(queued, effect.Record.ValuesSizeBytes));
        }

        NewRecord = effect.Record;
        HasWrites |= effect.Write is not null;
        return (effect, null);
    }

    private PlannedResult EvaluateWrite(QueuedOperation queued, WriteKey write)
    {
        // If an earlier attempt to propose this write has taken effect after all, the causal context contains that attempt's dot.
        foreach (var proposed in queued.ProposedWrites)
        {
            if (BaseRecord.Context.Contains(proposed.Dot))
            {
                return RepeatSuccess(queued, write, proposed, RetryKind.FirstAttempt);
            }
        }

        if (queued.Chained?.Predecessor is { IsDecided: false } predecessor && !Decides(predecessor))
        {
            return new(queued, OperationStatus.StillQueued, DottedVersionVectorSet.Empty);
        }

        var (retry, receipt) = write.IdempotencyIdentity.ClassifyRetry(FindReceipt);
        return retry switch
        {
            RetryKind.Replay when receipt.Write is { } dot =>
                RepeatSuccess(queued, write, new(dot, receipt.ExpiresAtMs, receipt.Patch), retry),
            RetryKind.Replay when receipt.Patch is { } failure => FailureOfPatch(queued, failure, retry),

            // The receipt is from this operation's own earlier attempt. The key's newer state might not explain the rejection.
            RetryKind.Replay when queued.RejectedAgainst is { } shown => new(queued, StatusOfRejection(write), shown),
            RetryKind.Replay => Failure(queued, StatusOfRejection(write), retry),
            RetryKind.KeyReused => Failure(queued, OperationStatus.ConditionFailed, retry),
            RetryKind.Ambiguous => Failure(queued, OperationStatus.QuorumNotReached, retry),

            // Report an overload instead of a full store, which would make other nodes avoid this proposer for all keys.
            _ when _context.LacksSpaceForReceipts && write is { Value: not null, IdempotencyIdentity.IsIdempotent: true }
                && !queued.WasProposed => new(queued, OperationStatus.Overloaded, DottedVersionVectorSet.Empty),
            _ => ApplyNewWrite(queued, write),
        };
    }

    /// <summary>Returns whether a write is among those that this plan has decided so far.</summary>
    private bool Decides(ChainedWrite write) => Array.Exists(_results, result => result.IsDecided && result.Queued.Chained == write);

    private PlannedResult ApplyNewWrite(QueuedOperation queued, WriteKey write)
    {
        var (effect, obstacle) = Apply(queued, [write.ToTransactionOperation()]);
        if (obstacle is not null)
        {
            return obstacle.Value;
        }

        // A rejection needs a receipt too. Otherwise a delayed duplicate could succeed after the client was told that the write failed.
        Receipts = Receipts.AddRange(write.IdempotencyIdentity.ReceiptsFor(effect.Write, effect.ExpiresAtMs, effect.Patch));
        if (effect.Write is not { } dot)
        {
            return effect.Patch is { } failure
                ? FailureOfPatch(queued, failure, RetryKind.FirstAttempt)
                : Failure(queued, StatusOfRejection(write), RetryKind.FirstAttempt);
        }

        var written = new ProposedWrite(dot, effect.ExpiresAtMs, effect.Patch);
        _hasWriteThatKeepsExpiry |= write.KeepsExpiry && written.ExpiresAtMs != 0;
        NewRecord = write.FurtherSiblings.IsEmpty ? NewRecord : RecordAfter(write, written, NewRecord.Context);
        return new(queued, StatusOfSuccess(write), NewRecord) { TakesEffect = true, Write = written, Patch = written.Patch };
    }

    /// <summary>Shows the value as it was written, even if it has since expired, been replaced or had its TTL extended.</summary>
    private PlannedResult RepeatSuccess(QueuedOperation queued, WriteKey write, ProposedWrite written, RetryKind retry)
    {
        var put = write.Patch is null ? write : write with { Value = FindPatchedValue(queued, written.Dot) };
        var record = RecordAfter(put, written, NewRecord.ContextForWriter(written.Dot));
        return new(queued, StatusOfSuccess(write), record, retry) { Patch = written.Patch };
    }

    /// <returns>Empty if the value has been replaced. A receipt is too small to hold it.</returns>
    private ReadOnlyMemory<byte> FindPatchedValue(QueuedOperation queued, Dot dot) =>
        (queued.LastPatchedRecord?.Siblings ?? []).Concat(NewRecord.Siblings).FirstOrDefault(sibling => sibling.Dot == dot).Value;

    private PlannedResult ExtendExpiry(QueuedOperation queued, ReadKey read)
    {
        var before = NewRecord;
        if (read.ExtendExpiryToMs != 0 && !NeedsClusterTimeForExpiry && read.RenewalCondition.IsMetBy(before))
        {
            NewRecord = before.ExtendExpiry(read.ExtendExpiryToMs);
        }

        // If an earlier attempt proposed the extension, "condition failed" (HTTP 412) would wrongly claim that nothing changed.
        var isOutcomeUnknown = queued.WasProposed && !read.RenewalCondition.IsMetBy(NewRecord);
        var status = isOutcomeUnknown ? OperationStatus.QuorumNotReached : OperationStatus.Found;
        return new(queued, NewRecord.IsLive ? status : OperationStatus.NotFound, NewRecord)
        {
            ShowsFinalRecord = true,
            TakesEffect = !ReferenceEquals(before, NewRecord),
        };
    }

    private static PlannedResult Failure(QueuedOperation queued, OperationStatus status, RetryKind retry) =>
        new(queued, status, DottedVersionVectorSet.Empty, retry) { ShowsFinalRecord = true };

    /// <summary>Reports the current expiry even in a replay, as a failed condition reports the current values.</summary>
    private PlannedResult FailureOfPatch(QueuedOperation queued, PatchOutcome failure, RetryKind retry)
    {
        var result = new PlannedResult(queued, OperationStatus.NotFound, DottedVersionVectorSet.Empty, retry) { Patch = failure };
        return failure.Failure == PatchFailure.NoValue
            ? result
            : result with { Status = OperationStatus.ConditionFailed, UnpatchedExpiresAtMs = NewRecord.ExpiresAtMs };
    }

    private PlannedResult WithFinalRecord(PlannedResult result)
    {
        var isShownToClient = !result.Queued.IsProposalRecovery && result.Retry is not (RetryKind.KeyReused or RetryKind.Ambiguous);
        return isShownToClient && NeedsClusterTimeForExpiry
            ? PlannedResult.WithoutClusterTime(result.Queued)
            : result with { Versions = NewRecord };
    }

    /// <summary>
    /// Returns the time by which a step judges expiry. A value is removed only once this node's own time has passed its expiry. Later
    /// transactions take their moment from here, and so see every other value with that expiry as expired too.
    /// </summary>
    /// <param name="momentMs">The transaction's moment; 0 if it has none yet.</param>
    /// <returns>Null if the key cannot be shown as of that moment: a value has yet to expire here, or its bytes are gone.</returns>
    private TimeReading? TimeForExpiry(long momentMs)
    {
        if (momentMs == 0)
        {
            return _context.Now;
        }

        var moment = new TimeReading(momentMs, IsKnown: true);
        var isAhead = moment.WithoutExpired(BaseRecord).Siblings.Length < _context.Now.WithoutExpired(BaseRecord).Siblings.Length;
        var lacksValue = BaseRecord.Siblings.Any(sibling => sibling.IsValueDropped && sibling.ExpiresAtMs > momentMs);
        return isAhead || lacksValue ? null : moment;
    }

    private PlannedResult EvaluateObservation(QueuedOperation queued, Observe step)
    {
        if (NeedsClusterTimeForExpiry)
        {
            return PlannedResult.WithoutClusterTime(queued);
        }

        var stateId = BaseRecord.IsEmpty ? _context.PromiseDigest ?? _context.UnusedId : RecordDigest.Of(step.Key, BaseRecord);
        if (step.Operations.IsEmpty)
        {
            var timeMs = _context.Now.IsKnown ? _context.Now.UnixTimeMs : 0;
            return PlannedResult.OfStep(queued, new Observed(stateId, timeMs, _context.Now.WithoutExpired(BaseRecord).ValuesSizeBytes));
        }

        if (TimeForExpiry(step.ExpiredUpToMs) is not { } now)
        {
            return PlannedResult.OfStep(queued, new AttemptReport(AttemptOutcome.Aborted));
        }

        RemoveValuesExpiredAt(now);
        var effect = KeyEffect.Of(step.Operations.AsSpan(), now.WithoutExpired(BaseRecord), dot: default, fillsCounterGaps: false);
        return effect.IsRejected
            ? PlannedResult.OfStep(queued, new TransactionRejected(effect.RejectedNumber), effect.Record)
            : PlannedResult.OfStep(queued, new Observed(stateId), RecordFor(step, effect.Record));
    }

    private PlannedResult EvaluateStep(QueuedOperation queued, EvaluatingStep step)
    {
        // Only the anchor can reject a request for its idempotency key, but any key can prove that the transaction has taken effect.
        var (retry, receipt) = step.Identity.ClassifyRetry(FindReceipt);
        if (step is Decide ? retry != RetryKind.FirstAttempt : retry == RetryKind.Replay && receipt.Write is not null)
        {
            return RepeatOutcome(queued, retry, receipt);
        }

        var momentMs = _context.HasKeptLock && step.Replacement is { } replacement ? replacement.MomentMs : 0;
        if (TimeForExpiry(momentMs) is not { } now)
        {
            return PlannedResult.OfStep(queued, new AttemptReport(AttemptOutcome.Aborted));
        }

        var window = WindowOf(step, now.WithoutExpired(BaseRecord), now);
        if (step is Decide decide && decide.Window.Intersect(window).IsEmpty)
        {
            return PlannedResult.OfStep(queued, new AttemptReport(AttemptOutcome.Aborted));
        }

        RemoveValuesExpiredAt(now);
        var (effect, obstacle) = step is Decide { RejectedNumber: > 0 } rejection
            ? (new KeyEffect(NewRecord, Write: null, rejection.RejectedNumber) { Patch = rejection.RejectedPatch }, null)
            : Apply(queued, step.Operations.AsSpan());
        if (obstacle is not null)
        {
            return obstacle.Value;
        }

        _hasEvaluatedStep = true;
        var own = effect.ReceiptFor(step.Identity);
        Receipts = step is Decide && own is { } outcome ? [outcome] : [];
        Role = RoleOf(step, effect, own);
        StepReply reply = Role switch
        {
            _ when effect.IsRejected => new TransactionRejected(effect.RejectedNumber),
            Intent intent => new IntentWritten(intent.Id, window, NeedsNoCommit: effect.Write is null),
            _ => new Decided(),
        };
        var shown = effect is { IsRejected: true, Patch: null } ? effect.Record : RecordFor(step, effect.Record);
        var result = PlannedResult.OfStep(queued, reply, step.Operations.IsEmpty ? null : shown);

        // An intent has no effect by itself, so its failure never leaves the outcome unknown.
        return result with { TakesEffect = step is Decide, Patch = effect.Patch };
    }

    private static PlannedResult RepeatOutcome(QueuedOperation queued, RetryKind retry, Receipt receipt)
    {
        if (retry == RetryKind.Ambiguous)
        {
            return new(queued, OperationStatus.QuorumNotReached, DottedVersionVectorSet.Empty, retry);
        }

        var number = retry == RetryKind.KeyReused ? 0 : receipt.RejectedOperationNumber;
        StepReply reply = retry == RetryKind.KeyReused || number > 0 ? new TransactionRejected(number) : new AlreadyApplied();
        var isOwnReceipt = queued.WasProposed && retry == RetryKind.Replay;
        var result = PlannedResult.OfStep(queued, reply);
        return result with { Retry = isOwnReceipt ? RetryKind.FirstAttempt : retry, Patch = number > 0 ? receipt.Patch : null };
    }

    private TransactionRole? RoleOf(EvaluatingStep step, KeyEffect effect, Receipt? receipt) => step switch
    {
        _ when effect.IsRejected || step.AttemptId == 0 => null,
        WriteIntent write => new Intent(step.AttemptId, _context.UnusedId, write.Anchor, step.StartOrder)
        {
            Receipt = effect.Write is null ? null : receipt,
            MayBeAcknowledged = step.MayRespondEarly && effect.Write is not null,
        },
        _ => new Decision(step.AttemptId, ((Decide)step).Intents) { MayBeAcknowledged = step.MayRespondEarly },
    };

    /// <summary>Searches this plan's new receipts first, because a request and its retry can be in the same batch.</summary>
    private Receipt? FindReceipt(ulong requestId)
    {
        foreach (var receipt in Receipts)
        {
            if (receipt.RequestId == requestId)
            {
                return receipt;
            }
        }

        return _context.Receipts.Find(requestId);
    }
}
