using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Disks;

/// <summary>As in the real store, the index keeps the digest of a record that has become corrupt.</summary>
internal sealed partial class SimulatedStore : IRecordIndex
{
    private const int RecordsPerVerifiedPage = 8;
    private const int VerifiedRecordSizeBytes = 100;

    public ValueTask<IndexingStep> RunIndexingStepAsync(ImmutableArray<IndexDefinition> wanted, CancellationToken cancellationToken) =>
        Change(
            () => disk.DurableStore.RunIndexingStepAsync(disk.RefusesValueIndexes ? [] : wanted, CancellationToken.None),
            cancellationToken);

    public IRecordIndex Index => this;

    PartitionSummary? IRecordIndex.SummaryOf(int partition) => disk.IsBuildingIndex ? null : disk.DurableStore.Index.SummaryOf(partition);

    bool IRecordIndex.HasSummary(int partition) => !disk.IsBuildingIndex;

    ValueTask IRecordIndex.CountExpiredAsync(long upToMs, CancellationToken cancellationToken) =>
        disk.DurableStore.Index.CountExpiredAsync(upToMs, CancellationToken.None);

    ValueTask<IReadOnlyList<KeyDigest>> IRecordIndex.ReadDigestsAsync(
        int partition, ulong leaves, Key? after, int limit, CancellationToken cancellationToken) =>
        ReadIndex(index => index.ReadDigestsAsync(partition, leaves, after, limit, CancellationToken.None), cancellationToken);

    async ValueTask<DuePage> IRecordIndex.ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken)
    {
        await disk.DueKeysGate;
        return await ReadIndex(
            index => query.Partition == disk.UnreadablePartition
                ? throw new StoreCorruptException("The simulated disk returned an I/O error.")
                : ReadDueKeysAsync(index, query),
            cancellationToken);
    }

    async ValueTask<VerifiedPage> IRecordIndex.VerifyRecordsAsync(
        int partition, Key? after, Action<Key> onCorrupt, CancellationToken cancellationToken)
    {
        if (disk.IsScrubBusy)
        {
            throw new StoreBusyException("Too many reads wait for the simulated disk.");
        }

        var page = await ReadPageAsync(partition, after, RecordsPerVerifiedPage, cancellationToken, onCorrupt);
        return new(page.Count < RecordsPerVerifiedPage ? null : page[^1].Key, page.Count * VerifiedRecordSizeBytes);
    }

    ValueTask<VerifiedPage> IRecordIndex.VerifyKeyListAsync(Key? after, CancellationToken cancellationToken) => default;

    void IRecordIndex.OnTransferPageStored() => disk.DurableStore.Index.OnTransferPageStored();

    private async ValueTask<KeyScan> ScanDurableKeysAsync(KeyScanQuery query)
    {
        var scan = await disk.DurableStore.ScanKeysAsync(query, CancellationToken.None);
        return bug == InjectedBug.OmitsIndexEntries && scan.IsIndexed
            ? scan with { Keys = [.. scan.Keys.Where(static listed => listed.Key.RingPosition % 4 != 0)] }
            : scan;
    }

    private ValueTask<DuePage> ReadDueKeysAsync(IRecordIndex index, DueQuery query) =>
        bug == InjectedBug.ForgetsPendingWritesOnRestart && query.Kind == DueKind.Register
            ? new(new DuePage([], NextAtMs: long.MaxValue))
            : index.ReadDueKeysAsync(query, CancellationToken.None);

    private ValueTask<T> ReadIndex<T>(Func<IRecordIndex, ValueTask<T>> read, CancellationToken cancellationToken) => Read(
        () => disk switch
        {
            { IsBuildingIndex: true } => throw new StoreBusyException("The simulated store is building its index."),
            { AreScansFailing: true } => throw new StoreCorruptException("The simulated disk returned an I/O error."),
            _ => read(disk.DurableStore.Index),
        },
        cancellationToken);
}
