using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Executes a batch that contains a transaction's step, or whose key a transaction has locked.</summary>
internal delegate Task TransactionBatchHandler(ProposalQueue queue, List<QueuedOperation> batch);

/// <summary>
/// Runs linearizable operations with per-key Paxos; the key's replicas are the acceptors (<see cref="Acceptor"/>). Operations on one key
/// are queued (<see cref="ProposalQueue"/>), and <see cref="BatchExecution"/> takes each batch through these steps:
/// <list type="number">
/// <item><see cref="ReadPhase"/>: a batch that writes nothing reads from a majority, and writes the result back if a majority lacks it. It
/// continues only to record an expiry, a TTL extension or a receipt, or if another proposer may
/// still be active.</item>
/// <item><see cref="PreparePhase"/>: a majority promises a ballot, and any proposal left in progress is completed. A ballot that this
/// process has prepared before is only confirmed, which writes nothing.</item>
/// <item><see cref="AcceptPhase"/>: the conditions are evaluated (<see cref="ProposalPlan"/>), and the new record is proposed together with
/// the receipts of its requests. The proposal is chosen once a majority has persisted it.</item>
/// <item><see cref="CommitPhase"/>: the replicas merge the record and store the receipts. Successful writes are acknowledged as soon as
/// all replicas have accepted the proposal, or a majority has committed it (<see cref="BatchResponder"/>). The key's next batch waits for
/// the commit.</item>
/// </list>
/// As in Multi-Paxos, the ballot is reused until it is lost or the ring changes, so later writes usually run steps 3 and 4 only. Before it
/// evaluates a condition, the proposer then checks with a majority that it has missed no unconditional write or delete.
/// <para>
/// <b>If the proposer dies</b>, nothing is lost with it, because acceptors persist every promise and proposal before they respond. Another
/// replica takes over with a higher ballot: for the key's next linearizable operation, or unprompted (<see cref="ProposalRecovery"/>). What
/// it finds in step 2 depends on how far the write had come:
/// </para>
/// <list type="bullet">
/// <item>Accepted by a majority: the write is chosen. Any two majorities intersect, so the new proposer finds it, proposes it again
/// unchanged, and commits it before anything else.</item>
/// <item>Accepted by a minority: if the new proposer finds it and cannot rule out a majority, it completes it likewise
/// (<see cref="Core.Paxos.InProgressProposal"/>). Otherwise it commits a newer proposal, and the write never takes effect.</item>
/// <item>Committed on some replicas: the new proposer finds it either in progress, as above, or in a record. Its own proposal or write-back
/// then carries that record, and the receipts, to a majority.</item>
/// </list>
/// In each case the client gets an unknown outcome, and may retry with the same idempotency key. A receipt is chosen together with its
/// write, so while receipts are retained, the retry either finds one and returns the original result, or is the only attempt to be applied.
/// </summary>
internal sealed class Proposer(
    NodeContext node,
    RingEpochTracker ringEpochs,
    LocalReplica local,
    LocalRecords records,
    PaxosPhases phases,
    ActorEpochAllocator counters,
    BackgroundWork background,
    Random random,
    TransactionBatchHandler onTransaction)
{
    private readonly ProposalQueueTable _queues = new(node.Options.Paxos, node.Time, phases.ProposerIds.RetireAll);
    private readonly BatchResponder _responder = new(node, background);

    /// <summary>Executes an operation. Completes by its deadline, however long the queue is.</summary>
    internal async Task<OperationResult> ExecuteAsync(RunningOperation operation)
    {
        var queued = new QueuedOperation(operation);
        Enqueue(queued);
        await ResponseSignal.WaitForAsync(queued.Result, operation.Deadline, node.TimeoutTimer);
        if (!queued.IsCompleted)
        {
            queued.Fail(OperationStatus.QuorumNotReached, node.SelfId);
        }

        return await queued.Result;
    }

    /// <summary>
    /// Resolves a Paxos proposal for the key that was accepted but never committed, by either completing it or replacing it with a newer
    /// one.
    /// </summary>
    /// <returns>False if that failed and must be retried.</returns>
    internal async Task<bool> RecoverAsync(Key key, Deadline deadline)
    {
        var read = new RunningOperation(node.Members.Current, new ReadKey(key, null) { IsLinearizable = true }, deadline, Trace: null);
        var queued = new QueuedOperation(read, isRecovery: true);
        Enqueue(queued);
        var result = await queued.Result;
        return result.Status is OperationStatus.Found or OperationStatus.NotFound;
    }

    /// <summary>Has the parked operations of a queue examined again.</summary>
    internal void Wake(ProposalQueue queue)
    {
        var needsWorker = queue.Wake();
        if (needsWorker)
        {
            StartWorker(queue);
        }
    }

    /// <summary>Executes reads and writes that share a proposal. Only the queue's worker may call it.</summary>
    /// <returns>See <see cref="PaxosExecution.RunAsync"/>.</returns>
    internal Task<bool> RunBatchAsync(ProposalQueue queue, List<QueuedOperation> batch) => RunAsync(
        queue, batch, session => new BatchExecution(node, phases, counters, session, _responder, random, batch));

    /// <summary>Runs an execution with a new session, and fails its operations if it throws. Only the queue's worker may call it.</summary>
    /// <returns>See <see cref="PaxosExecution.RunAsync"/>.</returns>
    internal async Task<bool> RunAsync(ProposalQueue queue, List<QueuedOperation> batch, Func<PaxosSession, PaxosExecution> create)
    {
        try
        {
            using var lease = ringEpochs.AcquireViewLease();
            return await create(new(node, local, records, lease.View, queue.Key, queue.State)).RunAsync();
        }
        catch (Exception failure)
        {
            // Fail only this batch, and keep the worker running. If the worker died, the key's queue would never be served again.
            queue.State.GiveUpBallot();
            batch.ForEach(queued => queued.Fail(StatusOf(failure), node.SelfId));
            var level = failure is StoreException ? LogLevel.Warning : LogLevel.Error;
            node.Logger.Log(level, failure, "Failed to execute linearizable operations on key {KeyHash}", queue.Key.HashText);
            return false;
        }
    }

    /// <summary>Queues an operation for a worker, or fails it as overloaded.</summary>
    private void Enqueue(QueuedOperation queued)
    {
        while (true)
        {
            var queue = _queues.GetOrCreate(queued.Operation.Key);
            switch (queue.Enqueue(queued))
            {
                case EnqueueResult.Evicted:
                    continue;
                case EnqueueResult.Full:
                    queued.Fail(OperationStatus.Overloaded, node.SelfId);
                    return;
                case EnqueueResult.WorkerNeeded:
                    StartWorker(queue);
                    return;
                default:
                    return;
            }
        }
    }

    private void StartWorker(ProposalQueue queue)
    {
        var isStarted = background.TryStart(() => ProcessAsync(queue));
        if (isStarted)
        {
            return;
        }

        // No worker will drain this queue, so also reject the operations that were added in the meantime.
        for (var batch = queue.DequeueBatch(); batch.Count > 0; batch = queue.DequeueBatch())
        {
            batch.ForEach(queued => queued.Fail(OperationStatus.Overloaded, node.SelfId));
        }
    }

    private async Task ProcessAsync(ProposalQueue queue)
    {
        var followsAnotherBatch = false;
        for (var batch = queue.DequeueBatch(); batch.Count > 0; batch = queue.DequeueBatch())
        {
            foreach (var queued in batch)
            {
                queued.Operation.Trace?.Calls.NoteDequeued(followsAnotherBatch, batchedWith: batch.Count - 1);
            }

            followsAnotherBatch = true;
            var isPlain = batch.Count <= node.Options.Paxos.MaxOperationsPerProposal
                && queue.State.Held is null && batch.TrueForAll(static queued => queued.Step is null);
            var involvesTransaction = !isPlain || await RunBatchAsync(queue, batch);
            if (involvesTransaction)
            {
                await onTransaction(queue, batch);
            }
        }
    }

    private static OperationStatus StatusOf(Exception failure) => failure switch
    {
        StoreFullException => OperationStatus.StoreFull,
        StoreBusyException => OperationStatus.Overloaded,

        // Report a temporary failure, because the key's corrupt record or Paxos register is being repaired from the other replicas.
        StoreCorruptException { Key: not null } => OperationStatus.QuorumNotReached,
        _ => OperationStatus.Failed,
    };
}
