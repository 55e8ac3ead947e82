using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage;

public sealed partial class MemoryRecordStore
{
    /// <inheritdoc/>
    public IRecordIndex Index => field ??= new MemoryIndex(this);

    private sealed class MemoryIndex(MemoryRecordStore store) : IRecordIndex
    {
        private const int KeysPerBatch = 256;

        public PartitionSummary? SummaryOf(int partition) => store._indexes[partition].Totals.Summary;

        public bool HasSummary(int partition) => true;

        public async ValueTask CountExpiredAsync(long upToMs, CancellationToken cancellationToken) => await store.RunLocked(
            () =>
            {
                foreach (var (partition, index) in store._indexes.Index().Where(pair => pair.Item.Totals.ExpiredUpToMs != upToMs))
                {
                    index.Totals.CountExpired(partition, upToMs, index.ReadDueKeys);
                }

                return true;
            },
            cancellationToken).ConfigureAwait(false);

        public ValueTask<IReadOnlyList<KeyDigest>> ReadDigestsAsync(
            int partition, ulong leaves, Key? after, int limit, CancellationToken cancellationToken) =>
            store.RunLocked<IReadOnlyList<KeyDigest>>(
                () =>
                [
                    .. EnumerateRecords(partition, after).Where(pair => HashTree.Includes(leaves, HashTree.LeafIndexOf(pair.Key)))
                        .Take(limit)
                        .Select(static pair => new KeyDigest(pair.Key, RecordDigest.Of(pair.Key, pair.Value.Versions))),
                ],
                cancellationToken);

        public ValueTask<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken) =>
            store.RunLocked(() => store._indexes[query.Partition].ReadDueKeys(query), cancellationToken);

        // Records in memory are never corrupt.
        public ValueTask<VerifiedPage> VerifyRecordsAsync(
            int partition, Key? after, Action<Key> onCorrupt, CancellationToken cancellationToken) => default;

        public ValueTask<VerifiedPage> VerifyKeyListAsync(Key? after, CancellationToken cancellationToken) => default;

        // Memory has no pages whose writes a later build could save.
        public void OnTransferPageStored()
        {
        }

        private IEnumerable<KeyValuePair<Key, StoredRecord>> EnumerateRecords(int partition, Key? after)
        {
            while (ReadPage(store._partitions[partition], after, KeysPerBatch) is [.., var last] batch)
            {
                foreach (var pair in batch)
                {
                    yield return pair;
                }

                after = last.Key;
            }
        }
    }
}
