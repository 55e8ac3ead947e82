using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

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
/// <param name="key">The key.</param>
/// <param name="limits">The limits of the queue and of a batch.</param>
internal sealed class ProposalQueue(Key key, PaxosLimits limits)
{
    private readonly Lock _lock = new();
    private readonly Queue<QueuedOperation> _waiting = new();

    // An operation that times out stays in the queue or in the running batch, so its memory must stay reserved until the next dequeue.
    private List<MemoryLease>? _dequeuedLeases;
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

    /// <summary>Dequeues the next operations that have not timed out.</summary>
    /// <returns>The batch. If it is empty, the worker must exit: the next <see cref="Enqueue"/> asks for a new one.</returns>
    internal List<QueuedOperation> DequeueBatch()
    {
        lock (_lock)
        {
            _dequeuedLeases?.ForEach(static lease => lease.Dispose());
            _dequeuedLeases = null;
            var batch = new List<QueuedOperation>();
            while (batch.Count < limits.MaxOperationsPerProposal && _waiting.Count > 0)
            {
                var next = _waiting.Dequeue();
                if (next.IsCompleted)
                {
                    next.Operation.Memory?.Dispose();
                    continue;
                }

                batch.Add(next);
                if (next.Operation.Memory is { } lease)
                {
                    _dequeuedLeases ??= [];
                    _dequeuedLeases.Add(lease);
                }
            }

            _isWorkerRunning = batch.Count > 0;
            return batch;
        }
    }

    /// <summary>Marks the queue as evicted, unless its worker is running.</summary>
    /// <returns>Whether the queue was evicted.</returns>
    internal bool TryEvict()
    {
        lock (_lock)
        {
            _isEvicted = !_isWorkerRunning;
            return _isEvicted;
        }
    }
}
