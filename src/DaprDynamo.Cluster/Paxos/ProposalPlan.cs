using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The result that an operation gets if the Paxos proposal for its batch is committed. Here, the status NotServing means that the cluster
/// time is unknown.
/// </summary>
internal sealed record PlannedResult(QueuedOperation Queued, OperationStatus Status, DottedVersionVectorSet Versions, RetryKind Retry)
{
    internal StepReply? Step { get; init; }

    internal bool IsSuccessfulWrite => Status is OperationStatus.Created or OperationStatus.Written or OperationStatus.Deleted;
}

/// <summary>
/// Evaluates a batch of operations on one key, without side effects, to compute the record to propose and each operation's result. The
/// writes are applied in order, and then the TTL extensions. Reads and rejected writes report the record after all of them.
/// </summary>
internal sealed class ProposalPlan
{
    private readonly PlanContext _context;
    private readonly List<PlannedResult> _results = [];
    private readonly List<(QueuedOperation Queued, OperationStatus Status, RetryKind Retry)> _failures = [];
    private readonly List<(QueuedOperation Queued, ProposedWrite? Write)> _recordChangingOperations = [];
    private readonly List<Receipt> _receipts = [];
    private bool _hasWriteThatKeepsExpiry;

    private ProposalPlan(PlanContext context)
    {
        _context = context;
        NewRecord = context.UnexpiredRecord;
    }

    /// <summary>The key's record before this plan's operations are applied, merged from the replicas that were read.</summary>
    internal DottedVersionVectorSet BaseRecord => _context.MergedRecord;

    /// <summary>The record after all operations of the batch. This is the value that is proposed.</summary>
    internal DottedVersionVectorSet NewRecord { get; private set; }

    internal bool HasWrites { get; private set; }

    /// <summary>
    /// Whether the plan treats a value as expired, or gives a new value the expiry of the old one. If so, the proposer must first read from
    /// a majority, because another replica may hold an extended TTL. That replica would not reject the outdated proposal: acceptors compare
    /// only version metadata, which a TTL extension does not change.
    /// </summary>
    internal bool DependsOnExpiry => _hasWriteThatKeepsExpiry || !ReferenceEquals(_context.MergedRecord, _context.UnexpiredRecord);

    /// <summary>
    /// The receipts that the proposal adds. Each records the outcome of an idempotent write of the batch, so that a retry gets the same
    /// result.
    /// </summary>
    internal ImmutableArray<Receipt> Receipts => [.. _receipts];

    /// <summary>
    /// The operations that change the key's stored record, each paired with the dot and expiry that were assigned to its write.
    /// <c>Write</c> is null for an operation that only extends a TTL.
    /// </summary>
    internal IReadOnlyList<(QueuedOperation Queued, ProposedWrite? Write)> RecordChangingOperations => _recordChangingOperations;

    internal IReadOnlyList<PlannedResult> Results => _results;

    /// <summary>
    /// Whether the batch needs a Paxos proposal, because it changes the key's record or stores the outcomes of idempotent writes
    /// (receipts). Dropping an expired value counts as a change: node clocks differ, and a value that one client saw as expired must not
    /// reappear for the next.
    /// </summary>
    internal bool NeedsProposal => _receipts.Count > 0 || !NewRecord.Equals(BaseRecord);

    /// <summary>
    /// Whether any operation of the batch is reported as a successful write, whether this attempt or an earlier one performed it.
    /// </summary>
    internal bool HasSuccessfulWriteResult => _results.Exists(static result => result.IsSuccessfulWrite);

    /// <summary>
    /// Whether the key has a value with a TTL while the cluster time is unknown, so that the value may or may not have expired. Such a
    /// value is not returned, checked against a condition or renewed. This property becomes false once a write in the batch has replaced
    /// the value.
    /// </summary>
    private bool NeedsClusterTimeForExpiry => !HasWrites && !_context.Now.CanDetermineExpiry(BaseRecord);

    internal static ProposalPlan Of(List<QueuedOperation> batch, PlanContext context)
    {
        var plan = new ProposalPlan(context);
        List<QueuedOperation> reads = [];
        foreach (var queued in batch)
        {
            if (queued.Write is { } write)
            {
                plan.EvaluateWrite(queued, write);
            }
            else
            {
                reads.Add(queued);
            }
        }

        foreach (var queued in reads)
        {
            plan.ApplyTtlExtension(queued);
        }

        foreach (var queued in reads)
        {
            plan.AddResultWithFinalRecord(queued, plan.StatusOfRead(queued), RetryKind.FirstAttempt);
        }

        foreach (var (queued, status, retry) in plan._failures)
        {
            plan.AddResultWithFinalRecord(queued, status, retry);
        }

        return plan;
    }

    private OperationStatus StatusOfRead(QueuedOperation queued)
    {
        if (!NewRecord.IsLive)
        {
            return OperationStatus.NotFound;
        }

        // Report an unknown outcome if an earlier attempt proposed this TTL extension and its condition is no longer met. That attempt may
        // have taken effect, so "condition failed" (HTTP 412) would wrongly claim that nothing changed.
        var isOutcomeUnknown = queued is { WasProposed: true, Operation.Operation: ReadKey renewal }
            && !renewal.RenewalCondition.IsMetBy(NewRecord);
        return isOutcomeUnknown ? OperationStatus.QuorumNotReached : OperationStatus.Found;
    }

    private void AddResultWithFinalRecord(QueuedOperation queued, OperationStatus status, RetryKind retry)
    {
        var isShownToClient = !queued.IsProposalRecovery && retry is not (RetryKind.KeyReused or RetryKind.Ambiguous);
        _results.Add(new(queued, isShownToClient && NeedsClusterTimeForExpiry ? OperationStatus.NotServing : status, NewRecord, retry));
    }

    private void EvaluateWrite(QueuedOperation queued, WriteKey write)
    {
        // Check whether an earlier attempt to propose this write has taken effect after all. If so, the record's causal context contains
        // that attempt's dot, and the write must not be applied again.
        var chosen = queued.ProposedWrites.FirstOrDefault(proposed => BaseRecord.Context.Contains(proposed.Dot));
        if (chosen != default)
        {
            AddSuccessResult(queued, write, chosen, RetryKind.FirstAttempt);
            return;
        }

        var (retry, receipt) = write.IdempotencyIdentity.ClassifyRetry(FindReceipt);
        switch (retry)
        {
            case RetryKind.Replay when receipt.Write is { } dot:
                AddSuccessResult(queued, write, new(dot, receipt.ExpiresAtMs), retry);
                break;
            case RetryKind.Replay when queued.RejectedAgainst is { } shown:
                // The receipt is from this operation's own earlier attempt. The key's newer state might not explain the rejection.
                _results.Add(new(queued, StatusOfRejection(write), shown, RetryKind.FirstAttempt));
                break;
            case RetryKind.Replay:
                _failures.Add((queued, StatusOfRejection(write), retry));
                break;
            case RetryKind.KeyReused:
                _failures.Add((queued, OperationStatus.ConditionFailed, retry));
                break;
            case RetryKind.Ambiguous:
                _failures.Add((queued, OperationStatus.QuorumNotReached, retry));
                break;
            default:
                ApplyNewWrite(queued, write);
                break;
        }
    }

    private void ApplyNewWrite(QueuedOperation queued, WriteKey write)
    {
        var isOverwrite = write is { Value: not null, KeepsExpiry: false, Expected.IsAlwaysMet: true };
        if (NeedsClusterTimeForExpiry && !isOverwrite)
        {
            // Reject the write, because this node does not know the cluster time and so cannot tell which values have expired. Do not store
            // the rejection as the request's outcome, so that a retry can succeed once the time is known.
            _failures.Add((queued, OperationStatus.NotServing, RetryKind.FirstAttempt));
            return;
        }

        var request = write.IdempotencyIdentity;
        var deletesNothing = write.Value is null && !NewRecord.IsLive;
        if (deletesNothing || !write.Expected.IsMetBy(NewRecord))
        {
            // Store the rejection as the request's outcome (a receipt). Otherwise a delayed duplicate of the request could succeed after
            // the client was told that the write failed.
            _receipts.AddRange(request.ReceiptsFor(write: null, expiresAtMs: 0).AsSpan());
            _failures.Add((queued, StatusOfRejection(write), RetryKind.FirstAttempt));
            return;
        }

        var dot = new Dot(_context.Actor, Math.Max(_context.LastDotCounter, NewRecord.Context.HighestCounterOf(_context.Actor)) + 1);
        HasWrites = true;
        var proposed = new ProposedWrite(dot, write.KeepsExpiry ? NewRecord.ExpiresAtMs : write.ExpiresAtMs);
        var causalContext = NewRecord.Context.With(dot);
        if (_context.MayFillDotCounterGaps)
        {
            causalContext = causalContext.Merge(VersionVector.FromRanges([new DotRange(dot.Actor, First: 1, dot.Counter)]));
        }

        _hasWriteThatKeepsExpiry |= write.KeepsExpiry && proposed.ExpiresAtMs != 0;
        NewRecord = CreateRecordAfterWrite(causalContext, write, proposed);
        _recordChangingOperations.Add((queued, proposed));
        _receipts.AddRange(request.ReceiptsFor(dot, proposed.ExpiresAtMs).AsSpan());
        AddSuccessResult(queued, write, proposed, RetryKind.FirstAttempt);
    }

    private void ApplyTtlExtension(QueuedOperation queued)
    {
        if (queued.Operation.Operation is not ReadKey { ExtendExpiryToMs: not 0 } renewal
            || NeedsClusterTimeForExpiry
            || !renewal.RenewalCondition.IsMetBy(NewRecord))
        {
            return;
        }

        var renewed = NewRecord.ExtendExpiry(renewal.ExtendExpiryToMs);
        if (!ReferenceEquals(renewed, NewRecord))
        {
            _recordChangingOperations.Add((queued, null));
            NewRecord = renewed;
        }
    }

    /// <summary>
    /// Adds the result of a successful write to the plan. The result shows the value as it was written, even if the value has since
    /// expired, been replaced or had its TTL extended.
    /// </summary>
    private void AddSuccessResult(QueuedOperation queued, WriteKey write, ProposedWrite written, RetryKind retry)
    {
        var status = write.Verb switch
        {
            Verb.Create => OperationStatus.Created,
            Verb.Delete => OperationStatus.Deleted,
            _ => OperationStatus.Written,
        };

        var seen = NewRecord.ContextForWriter(written.Dot);
        _results.Add(new(queued, status, CreateRecordAfterWrite(seen, write, written), retry));
    }

    /// <summary>
    /// Finds the receipt of an idempotent request; null if there is none. This plan's new receipts are searched first, because a request
    /// and its retry can be in the same batch.
    /// </summary>
    private Receipt? FindReceipt(ulong requestId)
    {
        var index = _receipts.FindIndex(receipt => receipt.RequestId == requestId);
        return index >= 0 ? _receipts[index] : _context.FindReceipt(requestId);
    }

    /// <summary>
    /// Returns the record that holds only a write's values. Further siblings get the dots that follow the write's own, so that one dot
    /// still identifies the whole write when it is retried.
    /// </summary>
    private static DottedVersionVectorSet CreateRecordAfterWrite(VersionVector context, WriteKey write, ProposedWrite written)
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

    private static OperationStatus StatusOfRejection(WriteKey write) =>
        write is { Value: null, Expected.IsAlwaysMet: true }
            ? OperationStatus.NotFound
            : OperationStatus.ConditionFailed;
}
