using System.Collections.Concurrent;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// What the next write of a chain needs to know of its predecessor. It refers to no operation, so that a long chain keeps no values alive.
/// </summary>
internal sealed class ChainedWrite(ChainedWrite? predecessor)
{
    /// <summary>Null for the first write of a chain.</summary>
    internal ChainedWrite? Predecessor => predecessor;

    /// <summary>Whether the write was applied or rejected for good. Only the key's <see cref="KeyProposer"/> uses it.</summary>
    internal bool IsDecided { get; set; }
}

/// <summary>Connects each write that has a <see cref="WriteLink"/> to its predecessor, if that is in flight here. Thread-safe.</summary>
internal sealed class WriteChains
{
    private readonly ConcurrentDictionary<WriteLink, ChainedWrite> _inFlight = new();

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

    /// <returns>Null if the write's predecessor has not arrived, or has already left.</returns>
    internal ChainedWrite? Add(WriteLink link)
    {
        ChainedWrite? predecessor = null;
        if (link.Position > 0 && !_inFlight.TryGetValue(link with { Position = link.Position - 1 }, out predecessor))
        {
            return null;
        }

        var write = new ChainedWrite(predecessor);
        _inFlight[link] = write;
        return write;
    }

    internal void Remove(WriteLink link, ChainedWrite write) => _inFlight.TryRemove(KeyValuePair.Create(link, write));
}
