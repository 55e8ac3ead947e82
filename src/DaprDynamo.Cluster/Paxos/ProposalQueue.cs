using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Paxos;

internal enum EnqueueResult
{
    /// <summary>The operation is queued, and the caller must start a worker.</summary>
    WorkerNeeded,

    /// <summary>The operation was queued, and a worker is already processing the queue.</summary>
    WorkerRunning,

    /// <summary>The queue is full.</summary>
    Full,

    /// <summary>
    /// The operation was not queued, because the queue had been evicted as idle. The caller must retry with a new queue for the key.
    /// </summary>
    Evicted,
}

/// <summary>The linearizable operations that wait for one key. Any thread may enqueue; at most one worker dequeues.</summary>
/// <param name="limits">The limits of the queue and of a batch.</param>
internal sealed class ProposalQueue(Key key, PaxosLimits limits)
{
    private readonly Lock _lock = new();
    private readonly Queue<QueuedOperation> _waiting = new();

    // An operation that times out stays in the queue or in the running batch, so its memory must stay reserved until the next dequeue.
    private List<MemoryLease>? _dequeuedLeases;
    private List<QueuedOperation>? _parked;
    private bool _isWakeRequested;
    private bool _isWorkerRunning;
    private bool _isEvicted;

    internal Key Key => key;

    internal ProposerState State { get; } = new();

    /// <summary>Whether the queue was looked up again since its creation or last eviction check. A lost update is harmless.</summary>
    internal bool WasRecentlyReused { get; set; }

    internal EnqueueResult Enqueue(QueuedOperation operation)
    {
        lock (_lock)
        {
            if (_isEvicted)
            {
                return EnqueueResult.Evicted;
            }

            if (_waiting.Count >= limits.MaxQueuedOperationsPerKey)
            {
                return EnqueueResult.Full;
            }

            var result = _isWorkerRunning ? EnqueueResult.WorkerRunning : EnqueueResult.WorkerNeeded;
            _waiting.Enqueue(operation);
            operation.Operation.Memory?.Retain();
            _isWorkerRunning = true;
            return result;
        }
    }

    /// <summary>Sets aside blocked operations, which must hold no memory lease. They come first in the next batch.</summary>
    internal void Park(List<QueuedOperation> blocked)
    {
        lock (_lock)
        {
            _parked = blocked;
        }
    }

    /// <summary>Requests a batch for the parked operations, even if no other operation arrives.</summary>
    /// <returns>Whether the caller must start a worker.</returns>
    internal bool Wake()
    {
        lock (_lock)
        {
            var needsWorker = _parked is not null && !_isWorkerRunning;
            _isWakeRequested = true;
            _isWorkerRunning |= needsWorker;
            return needsWorker;
        }
    }

    /// <summary>Dequeues the next operations that have not timed out. With parked ones, they may exceed the limit of a proposal.</summary>
    /// <returns>The batch. If it is empty, the worker must exit: the next <see cref="Enqueue"/> asks for a new one.</returns>
    internal List<QueuedOperation> DequeueBatch()
    {
        lock (_lock)
        {
            _dequeuedLeases?.ForEach(static lease => lease.Dispose());
            _dequeuedLeases = null;
            var batch = new List<QueuedOperation>();
            if (_parked is not null && (_isWakeRequested || _waiting.Count > 0))
            {
                _parked.ForEach(operation => AddUnlessCompleted(batch, operation));
                _parked = null;
            }

            var maxCount = batch.Count + limits.MaxOperationsPerProposal;
            while (batch.Count < maxCount && _waiting.Count > 0)
            {
                AddUnlessCompleted(batch, _waiting.Dequeue());
            }

            _isWakeRequested = false;
            _isWorkerRunning = batch.Count > 0;
            return batch;
        }
    }

    /// <summary>Marks the queue as evicted, unless it has operations or a recent transaction needs its state.</summary>
    /// <returns>Whether the queue was evicted.</returns>
    internal bool TryEvict(TimeProvider time)
    {
        lock (_lock)
        {
            _isEvicted = !_isWorkerRunning && _parked is null
                && !(State.IsUsedByTransaction && time.GetElapsedTime(State.LastStepAt) < OpenAttempts.Retention);
            return _isEvicted;
        }
    }

    private void AddUnlessCompleted(List<QueuedOperation> batch, QueuedOperation operation)
    {
        if (operation.IsCompleted)
        {
            operation.Operation.Memory?.Dispose();
            return;
        }

        batch.Add(operation);
        if (operation.Operation.Memory is { } lease)
        {
            _dequeuedLeases ??= [];
            _dequeuedLeases.Add(lease);
        }
    }
}
