using System.Collections.Concurrent;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The <see cref="ProposalQueue"/> of each key. Idle queues are kept, so that the next operation on the key can reuse the prepared ballot.
/// At <see cref="PaxosLimits.MaxIdleQueues"/>, each new queue evicts an old one (second-chance eviction). Thread-safe.
/// </summary>
/// <param name="limits">The limits of the table and its queues.</param>
/// <param name="time">The node's clock.</param>
/// <param name="onProposalForgotten">Called before a queue is removed whose last proposal may still be accepted.</param>
internal sealed class ProposalQueueTable(PaxosLimits limits, TimeProvider time, Action onProposalForgotten)
{
    // How many old queues a new queue checks. Only the first checks spare a recently reused queue, so that the limit holds even if
    // all queues are being reused.
    private const int MaxEvictionChecks = 16;
    private const int MaxSecondChances = 8;

    private readonly ConcurrentDictionary<Key, ProposalQueue> _queues = new();
    private readonly ConcurrentQueue<ProposalQueue> _evictionOrder = new();

    internal int Count => _evictionOrder.Count;

    /// <summary>
    /// Returns the key's queue, and creates it if necessary. A key must never have two queues, because the worker of each would mistake the
    /// other's ballots for its own.
    /// </summary>
    internal ProposalQueue GetOrCreate(Key key)
    {
        if (_queues.GetValueOrDefault(key) is { } existing)
        {
            existing.WasRecentlyReused = true;
            return existing;
        }

        var created = new ProposalQueue(key, limits);
        var queue = _queues.GetOrAdd(key, created);
        if (queue == created)
        {
            EvictIdleQueues();
            _evictionOrder.Enqueue(created);
        }

        return queue;
    }

    private void EvictIdleQueues()
    {
        for (var check = 0; check < MaxEvictionChecks && Count >= limits.MaxIdleQueues; check++)
        {
            _evictionOrder.TryDequeue(out var oldest);
            if (oldest is null)
            {
                return;
            }

            if (oldest.WasRecentlyReused && check < MaxSecondChances)
            {
                oldest.WasRecentlyReused = false;
                _evictionOrder.Enqueue(oldest);
                continue;
            }

            var isEvicted = oldest.TryEvict(time);
            if (isEvicted && oldest.State.MayHaveProposalInProgress)
            {
                onProposalForgotten();
            }

            if (isEvicted)
            {
                _queues.TryRemove(KeyValuePair.Create(oldest.Key, oldest));
            }
            else
            {
                _evictionOrder.Enqueue(oldest);
            }
        }
    }
}
