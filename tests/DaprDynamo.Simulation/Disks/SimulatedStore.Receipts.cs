using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Disks;

internal sealed partial class SimulatedStore : IReceiptStore
{
    public IReceiptStore Receipts => this;

    async ValueTask<ReceiptLookup> IReceiptStore.FindAsync(Key key, ImmutableArray<ulong> requestIds, CancellationToken cancellationToken)
    {
        await disk.ReceiptGate;
        return await Read(() => _paxos.FindReceiptsAsync(key, requestIds), cancellationToken);
    }

    bool IReceiptStore.HasSpaceFor(Key key) => !key.Equals(disk.KeyWithoutSpaceForReceipts);

    ValueTask<IReadOnlyList<StoredReceipt>> IReceiptStore.ReadPageAsync(
        ReceiptKey after, ulong lastPosition, int limit, CancellationToken cancellationToken) =>
        Read(() => disk.DurableStore.Receipts.ReadPageAsync(after, lastPosition, limit, CancellationToken.None), cancellationToken);

    async ValueTask IReceiptStore.AddAsync(
        IReadOnlyList<StoredReceipt> receipts, CancellationToken cancellationToken) => await Change<bool>(
        async () =>
        {
            if (disk.IsFull && receipts.Count > 0)
            {
                throw disk.CreateFullException();
            }

            await disk.DurableStore.Receipts.AddAsync(receipts, CancellationToken.None);
            return true;
        },
        cancellationToken);

    ValueTask<ReceiptKey?> IReceiptStore.DeleteExpiredAsync(
        ReceiptKey after, int limit, (long FromMs, long ToMs) retained, CancellationToken cancellationToken) =>
        Change(() => disk.DurableStore.Receipts.DeleteExpiredAsync(after, limit, retained, CancellationToken.None), cancellationToken);
}
