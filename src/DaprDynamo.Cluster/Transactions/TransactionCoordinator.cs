using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Invariants;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Runs a client's transaction on the node that has received it. Each key gets exactly one Paxos proposal, whose commit is deferred:
/// <list type="number">
/// <item><see cref="BeginAttempt"/>: the proposer of one key, the anchor, registers an attempt in memory, under its ballot.</item>
/// <item><see cref="WriteIntent"/>: all other keys check their conditions, and get an <see cref="Intent"/> chosen.</item>
/// <item><see cref="Decide"/>: if the attempt is still registered, the anchor checks its own conditions, and gets a
/// <see cref="Decision"/> chosen. This is the commit point.</item>
/// <item><see cref="Resolve"/>: the intents are committed, and then the decision. The client of a small transaction need not wait for
/// that if all replicas have accepted its writes. Quorum reads find them through <see cref="UncommittedWrite"/>.</item>
/// </list>
/// An uncommitted proposal locks its key against linearizable operations (<see cref="ProposalQueue"/>). The coordinator stores nothing. If
/// it fails, the proposer of any locked key finishes or aborts the attempt (<see cref="BlockerResolver"/>). A transaction without writes
/// takes these steps only if its keys keep changing (<see cref="AtomicRead"/>).
/// </summary>
internal sealed class TransactionCoordinator(
    NodeContext node, OperationRouter router, StepClient steps, FailureDetector detector, UnresponsiveReplicas unresponsive,
    BackgroundWork background, Random random, IOperationObserver? observer)
{
    /// <summary>A quorum read that cannot tell the outcome waits for the commits, which take long in a larger transaction.</summary>
    private const int MaxKeysForEarlyResponse = 16;

    private const int MaxReadAttemptsWithoutLocks = 2;

    private const int StartOrderRandomBits = 20;

    private readonly TransactionTurns _turns = new(node);

    internal async Task<TransactionResult> ExecuteAsync(Transaction transaction, MemoryLease? response, Deadline deadline)
    {
        var plan = TransactionPlan.Of(transaction.Operations);
        var identity = plan.HasWrites ? IdentityOf(transaction) : default;
        if (transaction.Operations is [{ Verb: TransactionVerb.Put or TransactionVerb.Patch } only])
        {
            var write = SingleWrite.ToWrite(only, transaction.Quorum, identity) with { NotAfterMs = transaction.NotAfterMs };
            var written = SingleWrite.ToResult(only, await router.ExecuteAsync(write, response, deadline, CancellationToken.None));
            CountIfAborted(written, mayHaveApplied: written.Outcome.Effect != OperationEffect.None);
            return written;
        }

        var trace = BeginTrace(plan);
        using var turn = _turns.Enqueue(plan);
        var isInTime = await _turns.WaitAsync(turn, deadline, transaction.TurnDeadline);
        if (!isInTime)
        {
            var rejection = Fail(OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId), mayHaveApplied: false, plan);
            trace?.Complete(rejection.Outcome);
            return rejection with { BusyKey = turn!.BusiestKey };
        }

        // Assign the start order only now, after the wait for the turn. With the order of its arrival, a transaction that has waited would
        // be older than those that other nodes are running, and would abort them.
        var quorum = node.Members.Current.Settings.Quorum;
        var exceedsMajority = quorum.EffectiveQuorum(transaction.Quorum, quorum.WriteQuorum) > Majority.Of(quorum.Replicas);
        var run = new TransactionRun(transaction, plan, identity, CreateStartOrder(), response, deadline)
        {
            ExceedsMajority = exceedsMajority,
            MayRespondEarly = plan.HasWrites && !exceedsMajority && plan.Others.Length < MaxKeysForEarlyResponse && IsClusterHealthy(),
        };
        try
        {
            var result = await RunAttemptsAsync(run, trace?.Calls is { IsRecording: true } calls ? steps.TracedIn(calls) : steps);

            // Each key has its own proposer and quorum, so only the counts of a key that has failed are meaningful.
            var outcome = result.Outcome with { Coordinator = node.SelfId };
            trace?.Complete(outcome.IsFinal ? new(outcome.Status, node.SelfId, outcome.Effect) : outcome);
            return outcome.Status == OperationStatus.Overloaded ? result with { BusyKey = result.BusyKey ?? turn?.BusiestKey } : result;
        }
        catch (InvariantViolationException violation)
        {
            // The keys' proposers finish or abort the attempt, as after a crash of this node.
            node.Violations.Report(violation.Message);
            trace?.Fail(violation);
            return new(new(OperationStatus.Failed, node.SelfId, OperationEffect.Unknown));
        }
        catch (Exception failure)
        {
            trace?.Fail(failure);
            throw;
        }
    }

    /// <summary>While a member is down, the next failure could cost the anchor its majority, and keep quorum reads waiting.</summary>
    private bool IsClusterHealthy()
    {
        var view = node.Members.Current;
        return !view.Ring.IsChanging && !view.MemberIds.Any(detector.IsSuspect);
    }

    private OperationTrace? BeginTrace(TransactionPlan plan)
    {
        KeyOperation summary = plan.HasWrites
            ? WriteKey.Linearizable(plan.Anchor.Key, quorum: null, ReadOnlyMemory<byte>.Empty, Condition.None)
            : new ReadKey(plan.Anchor.Key, Quorum: null) { IsLinearizable = true };
        var trace = OperationTrace.Begin(observer, summary, isForwarded: false, mayRecordCalls: true, node.Time);
        return trace is { } begun ? begun with { IsTransaction = true } : null;
    }

    private async Task<TransactionResult> RunAttemptsAsync(TransactionRun run, StepClient client)
    {
        var mayHaveApplied = false;
        Key? queuedKey = null;
        for (var number = 1; ; number++)
        {
            var attempt = MayReadWithoutLocks(run, number) ? null : new TransactionAttempt(node, client, background, run);
            var result = await (attempt?.RunAsync() ?? new AtomicRead(node, client, run).RunAsync());
            if (attempt is not null || result is not null)
            {
                CountIfAborted(result, attempt?.MayHaveApplied == true);
            }

            if (result is { Outcome.IsFinal: true })
            {
                return mayHaveApplied ? AsFirstResponse(result) : result;
            }

            mayHaveApplied |= run.Plan.HasWrites && attempt!.MayHaveApplied;
            queuedKey = attempt?.QueuedKey ?? queuedKey;
            var backoff = ContentionBackoff.After(number - 1, random);
            if (result is not null || run.Deadline.Remaining(node.Time) <= backoff)
            {
                var cause = result?.Outcome ?? OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
                var failure = Fail(cause, mayHaveApplied, run.Plan);
                return failure.Outcome.Status == OperationStatus.Overloaded ? failure with { BusyKey = queuedKey } : failure;
            }

            await Task.Delay(backoff, node.Time, CancellationToken.None);
        }
    }

    private static bool MayReadWithoutLocks(TransactionRun run, int attemptNumber) =>
        !run.Plan.HasWrites && attemptNumber <= MaxReadAttemptsWithoutLocks;

    private void CountIfAborted(TransactionResult? result, bool mayHaveApplied)
    {
        AbortReason? reason = result switch
        {
            null => AbortReason.Conflict,
            { RejectedNumber: > 0 } => AbortReason.Condition,
            { IsSuccess: false } when !mayHaveApplied => AbortReason.Failure,
            _ => null,
        };
        if (reason is not null)
        {
            node.Transactions.CountAbort(reason.Value);
        }
    }

    /// <summary>The receipt may be from this request's own earlier attempt, so the client need not have sent a retry.</summary>
    private static TransactionResult AsFirstResponse(TransactionResult result) => result.Outcome.RetryKind == RetryKind.Replay
        ? result with { Outcome = result.Outcome with { RetryKind = RetryKind.FirstAttempt } }
        : result;

    private TransactionResult Fail(OperationResult cause, bool mayHaveApplied, TransactionPlan plan)
    {
        // A failure that no proposer has reported lacks the count.
        var replicaCount = node.Members.Current.PreferenceListOf(plan.Anchor.Key).ReplicaIds.Length;

        // A step with an unknown outcome changes nothing, unless it is the decision.
        var failure = cause with
        {
            Status = cause.Status == OperationStatus.StillQueued ? OperationStatus.Overloaded : cause.Status,
            Effect = OperationEffect.None,
            ReplicaCount = Math.Max(cause.ReplicaCount, replicaCount),
        };
        var outcome = failure.After(mayHaveApplied ? OperationEffect.Unknown : OperationEffect.None, replicaCount);

        // The failed step knows only the replicas of its own key.
        var partitions = plan.Keys.Select(each => node.Space.PartitionOf(each.Key));
        return new(outcome.MayBeDueToReplicas ? unresponsive.AddTo(outcome, node.Members.Current, partitions) : outcome);
    }

    /// <summary>An attempt with an unknown outcome is repeated, so a transaction needs receipts even if its client does not.</summary>
    private RequestIdentity IdentityOf(Transaction transaction)
    {
        var given = transaction.IdempotencyIdentity;
        return new(given.IsIdempotent ? given.Id : (ulong)NextInt64(long.MaxValue) + 1, Math.Max(1, given.Fingerprint));
    }

    private ulong CreateStartOrder() =>
        ((ulong)node.StartOrders.Begin() << StartOrderRandomBits) | (ulong)NextInt64(1 << StartOrderRandomBits);

    private long NextInt64(long limit)
    {
        lock (random)
        {
            return random.NextInt64(limit);
        }
    }
}
