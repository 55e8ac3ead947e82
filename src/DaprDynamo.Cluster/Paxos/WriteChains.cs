using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// What the next write of a chain needs to know of its predecessor. It refers to no operation, so that a long chain keeps no values alive.
/// </summary>
internal sealed class ChainedWrite(ChainedWrite? predecessor)
{
    /// <summary>Null for the first write of a chain.</summary>
    internal ChainedWrite? Predecessor => predecessor;

    /// <summary>Completes when the write has entered its key's queue, or has ended without that.</summary>
    internal TaskCompletionSource Queued { get; } = new();

    /// <summary>Whether the write was applied or rejected for good. Only the key's <see cref="KeyProposer"/> uses it.</summary>
    internal bool IsDecided { get; set; }
}

/// <summary>
/// Connects each write that has a <see cref="WriteLink"/> to its predecessor, and queues it behind that one. A chain arrives in order, but
/// the disk lookups before the queue end in any order. Thread-safe.
/// </summary>
internal sealed class WriteChains(NodeContext node)
{
    private readonly ConcurrentDictionary<WriteLink, ChainedWrite> _inFlight = new();

    private OperationResult NotStarted => OperationResult.NotExecuted(OperationStatus.StillQueued, node.SelfId);

    /// <summary>Restores the order of each chain in a shuffled batch, within the places that its writes have.</summary>
    internal static void RestoreOrder(List<QueuedOperation> batch)
    {
        if (!batch.Exists(static queued => queued.Chained is not null))
        {
            return;
        }

        var chains = batch.Index().Where(static each => each.Item.Chained is not null).ToLookup(static each => LinkOf(each.Item).ChainId);
        foreach (var chain in chains)
        {
            foreach (var (place, write) in chain.Zip(chain.OrderBy(static each => LinkOf(each.Item).Position)))
            {
                batch[place.Index] = write.Item;
            }
        }

        static WriteLink LinkOf(QueuedOperation queued) => queued.Write!.Link!;
    }

    /// <summary>Registers a write while it is coordinated. Call it as soon as the write arrives.</summary>
    /// <returns>The write's result; <see cref="OperationStatus.StillQueued"/> if its predecessor is not in flight here.</returns>
    internal async Task<AttemptResult> TrackAsync(WriteLink link, Func<Task<AttemptResult>> coordinate)
    {
        ChainedWrite? predecessor = null;
        if (link.Position > 0 && !_inFlight.TryGetValue(link with { Position = link.Position - 1 }, out predecessor))
        {
            return NotStarted;
        }

        var write = new ChainedWrite(predecessor);
        _inFlight[link] = write;
        try
        {
            return await coordinate();
        }
        finally
        {
            _inFlight.TryRemove(KeyValuePair.Create(link, write));
            write.Queued.TrySetResult();
        }
    }

    /// <summary>Queues a registered write once its predecessor is queued, which is at the latest by their common deadline.</summary>
    internal async Task<AttemptResult> EnqueueInOrderAsync(WriteLink link, Func<ChainedWrite, Task<AttemptResult>> enqueue)
    {
        // A second copy of the write may have replaced its entry, and removed it.
        if (!_inFlight.TryGetValue(link, out var write))
        {
            return NotStarted;
        }

        await (write.Predecessor?.Queued.Task ?? Task.CompletedTask);
        var executing = enqueue(write);
        write.Queued.TrySetResult();
        return await executing;
    }
}
