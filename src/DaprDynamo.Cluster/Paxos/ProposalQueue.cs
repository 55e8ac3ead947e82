using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The operations that wait for one key, for an earlier batch or for a transaction alike. While a transaction locks the key, only the steps
/// that can end a transaction run. Once it is free, the operations that lock nothing go first, and then the oldest transaction. Later
/// arrivals are considered only when none of the earlier ones can run, so neither kind starves the other.
/// </summary>
internal sealed class ProposalQueue(NodeContext node, ProposerState state)
{
    /// <summary>How long a step waits before it reports that. It is well below <see cref="OpenAttempts.MaxSilence"/>.</summary>
    internal static readonly TimeSpan WaitReportInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<QueuedOperation> _operations = [];
    private int _consideredCount;

    // No operation times out before this.
    private Deadline _nextTimeout = Deadline.Never;

    internal bool IsEmpty => _operations.Count == 0;

    internal Deadline NextTimeout => IsEmpty ? Deadline.Never : _nextTimeout;

    /// <summary>Returns whether a step makes progress while a transaction locks its key.</summary>
    internal bool MayRunWhileLocked(TransactionStep? step) => step switch
    {
        BeginAttempt or RenewAttempt or AskOutcome or Resolve => true,
        EvaluatingStep evaluating when evaluating.Replaces(state.Held?.Role) => true,
        Decide { AttemptId: not 0 } decide => state.Attempts?.StateOf(decide.AttemptId) != AttemptState.Running,

        // A hedge finds the intent of the first request. If it waited for that intent, it would abort its own attempt.
        WriteIntent write => state.Held?.Role.AttemptId == write.AttemptId,
        _ => false,
    };

    /// <summary>Raises a limit for the steps that unlock keys, so that blocked operations cannot crowd them out.</summary>
    internal long LimitFor(QueuedOperation queued, int limit) => MayRunWhileLocked(queued.Step) ? 2L * limit : limit;

    /// <summary>Adds an operation, or fails it as overloaded.</summary>
    internal void Add(QueuedOperation queued)
    {
        if (_operations.Count >= LimitFor(queued, node.Options.Paxos.MaxQueuedOperationsPerKey))
        {
            queued.Fail(OperationStatus.Overloaded);
            queued.ReleaseMemory();
            return;
        }

        _nextTimeout = NextTimeout.Min(queued.WaitsUntil);
        _operations.Add(queued);
    }

    /// <summary>Returns operations to the front of the queue, because their batch has found the key locked, or was too much work.</summary>
    internal void PutBack(List<QueuedOperation> blocked)
    {
        _operations.InsertRange(0, blocked);
        _consideredCount += blocked.Count;
        _nextTimeout = default;
    }

    /// <returns>One step, or operations that share their rounds; null if none can run.</returns>
    internal List<QueuedOperation>? TakeBatch()
    {
        var first = FindNext();
        if (first < 0)
        {
            _consideredCount = _operations.Count;
            first = FindNext();
        }

        if (first < 0)
        {
            return null;
        }

        var step = _operations[first].Step;
        var maxCount = step is null or Observe ? Math.Min(node.Options.Paxos.MaxOperationsPerProposal, _consideredCount - first) : 1;
        var batch = new List<QueuedOperation>(maxCount);
        var keptCount = first;
        for (var i = first; i < _consideredCount; i++)
        {
            var queued = _operations[i];
            if (batch.Count < maxCount && queued.Step?.GetType() == step?.GetType())
            {
                batch.Add(queued);
                continue;
            }

            queued.HasWaited = true;
            _operations[keptCount] = queued;
            keptCount++;
        }

        _operations.RemoveRange(keptCount, batch.Count);
        _consideredCount = keptCount;
        return batch;
    }

    internal void FailOverdue()
    {
        if (NextTimeout.HasPassed(node.Time))
        {
            FailWhere(queued => queued.WaitsUntil.HasPassed(node.Time), static queued => queued.Fail(queued.StatusWhenOverdue));
        }
    }

    /// <summary>
    /// Tells the coordinators that have waited long that the queue is moving. Call it when a transaction takes the lock. Behind a lock that
    /// is stuck, they get no report, and so become silent themselves, which frees their other keys.
    /// </summary>
    internal void ReportProgress()
    {
        if (!IsEmpty)
        {
            FailWhere(
                queued => queued.Step is EvaluatingStep { ReportsWaiting: true }
                    && node.Time.GetElapsedTime(queued.ArrivedAt) >= WaitReportInterval,
                queued => queued.Reject(OperationResult.NotExecuted(OperationStatus.StillQueued, node.SelfId)));
        }
    }

    /// <summary>Makes all operations wait for a transaction. They release their memory, because that transaction may need it.</summary>
    /// <returns>The strongest claim among them.</returns>
    internal Challenger BlockBehind(TransactionRole blocker)
    {
        var challenger = Challenger.BlockedOperation;
        var inquiryDueAt = Deadline.After(HeldProposal.InquiryDelay, node.Time);
        foreach (var queued in _operations)
        {
            // A lone operation is no sign of contention, because it usually waits for the commit of its own client's last transaction.
            if (queued.InquiryDueAt is null && _operations.Count > 1)
            {
                node.Contention?.OnContended(queued.Operation.Key);
            }

            queued.LendMemory();
            queued.LimitWaitForLock();
            _nextTimeout = _nextTimeout.Min(queued.WaitsUntil);
            queued.HasWaited = true;
            queued.InquiryDueAt ??= inquiryDueAt;

            // An equal start order means an earlier attempt of the same transaction, which must yield too.
            if (blocker is Intent intent && queued.Step is EvaluatingStep { AttemptId: not 0 } step && step.StartOrder <= intent.StartOrder)
            {
                challenger = Challenger.OlderTransaction;
            }
        }

        return challenger;
    }

    /// <returns>The position of the next operation to run; -1 for none.</returns>
    private int FindNext()
    {
        var best = -1;
        var bestOrder = ulong.MaxValue;
        for (var i = 0; i < _consideredCount; i++)
        {
            var step = _operations[i].Step;
            if (MayRunWhileLocked(step))
            {
                return i;
            }

            var order = step is EvaluatingStep { AttemptId: not 0 } locking ? locking.StartOrder : 0;
            if (state.Held is null && (best < 0 || order < bestOrder))
            {
                (best, bestOrder) = (i, order);
            }
        }

        return best;
    }

    private void FailWhere(Func<QueuedOperation, bool> isDue, Action<QueuedOperation> fail)
    {
        _nextTimeout = Deadline.Never;
        var consideredCount = _consideredCount;
        foreach (var (index, queued) in _operations.Index())
        {
            if (!isDue(queued))
            {
                _nextTimeout = _nextTimeout.Min(queued.WaitsUntil);
                continue;
            }

            fail(queued);
            queued.ReleaseMemory();
            _consideredCount -= index < consideredCount ? 1 : 0;
        }

        _operations.RemoveAll(static queued => queued.IsCompleted);
    }
}
