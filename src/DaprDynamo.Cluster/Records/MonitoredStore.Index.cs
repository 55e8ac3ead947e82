using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

internal sealed partial class MonitoredStore : IRecordIndex
{
    public IRecordIndex Index => this;

    public PartitionSummary? SummaryOf(int partition) => store.Index.SummaryOf(partition);

    public bool HasSummary(int partition) => store.Index.HasSummary(partition);

    // Not monitored, because it passes through the store's writer without writing, which would look like progress.
    public ValueTask CountExpiredAsync(long upToMs, CancellationToken cancellationToken) =>
        store.Index.CountExpiredAsync(upToMs, cancellationToken);

    public ValueTask<IReadOnlyList<KeyDigest>> ReadDigestsAsync(
        int partition, ulong leaves, Key? after, int limit, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.Index.ReadDigestsAsync(partition, leaves, after, limit, cancellationToken), disk.ReadActivity);

    public ValueTask<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.Index.ReadDueKeysAsync(query, cancellationToken), disk.ReadActivity);

    public ValueTask<VerifiedPage> VerifyRecordsAsync(
        int partition, Key? after, Action<Key> onCorrupt, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.Index.VerifyRecordsAsync(partition, after, onCorrupt, cancellationToken), disk.ReadActivity);

    public ValueTask<VerifiedPage> VerifyKeyListAsync(Key? after, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.Index.VerifyKeyListAsync(after, cancellationToken), disk.ReadActivity);

    public void OnTransferPageStored() => store.Index.OnTransferPageStored();
}
