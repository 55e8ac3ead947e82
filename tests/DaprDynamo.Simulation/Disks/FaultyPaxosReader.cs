using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Disks;

/// <summary>Reads receipts from a simulated disk, and falsifies the results if the run injects the bug that forgets them.</summary>
internal sealed class FaultyPaxosReader(SimulatedDisk disk, InjectedBug bug)
{
    private const int MaxReceiptsPerKey = 20;

    /// <summary>
    /// Looks up the receipts of the given requests. With <see cref="InjectedBug.ForgetsNewestReceipts"/>, it finds only the key's oldest
    /// receipts.
    /// </summary>
    internal async ValueTask<ReceiptLookup> FindReceiptsAsync(Key key, ImmutableArray<ulong> requestIds)
    {
        var receipts = disk.DurableStore.Receipts;
        if (bug == InjectedBug.ForgetsNewestReceipts)
        {
            var all =
                await receipts.ReadPageAsync(new(key.RingPosition, RequestId: 0), key.RingPosition, int.MaxValue, CancellationToken.None);
            var oldest = all.OrderBy(stored => stored.StoredAtMs).Take(MaxReceiptsPerKey).Select(stored => stored.Receipt.RequestId);
            requestIds = [.. requestIds.Intersect(oldest)];
        }

        return await receipts.FindAsync(key, requestIds, CancellationToken.None);
    }
}
