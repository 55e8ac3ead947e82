using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Reports the progress and the errors of every store call to <see cref="DiskHealth"/>. While the disk is stalled it rejects changes of
/// keys immediately: otherwise each would occupy a request slot here, and a background task on its coordinator, until its deadline.
/// </summary>
internal sealed partial class MonitoredStore(IRecordStore store, DiskHealth disk) : IRecordStore
{
    public ulong StorageGeneration => store.StorageGeneration;

    // Returns the store's receipts (outcomes of idempotent writes) without monitoring calls to them. Those calls accompany accesses to
    // Paxos registers, which are monitored and reveal the same disk faults.
    public IReceiptStore Receipts => store.Receipts;

    public string? PermanentFailureReason => store.PermanentFailureReason;

    public long CompletedMaintenanceStepCount => store.CompletedMaintenanceStepCount;

    public ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken) =>
        disk.IsStalled
            ? RejectAsStalled<StoredRecord?>()
            : TrackDiskHealth(store.ChangeAsync(key, change, cancellationToken), disk.RecordWriteActivity);

    public ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken) =>
        disk.IsStalled
            ? RejectAsStalled<StoredKey>()
            : TrackDiskHealth(store.ChangeRegisterAsync(key, change, cancellationToken), disk.RecordWriteActivity);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ChangeRegistersAsync(IReadOnlyList<IKeyChange> changes)
    {
        if (disk.IsStalled)
        {
            await IRecordStore.ChangeSeparatelyAsync(this, changes);
            return;
        }

        var hasReachedDisk = false;
        disk.RecordWriteActivity.RecordCallStarted();
        try
        {
            await store.ChangeRegistersAsync(changes);
            for (var i = 0; i < changes.Count; i++)
            {
                Report(changes[i].Failure);
                hasReachedDisk |= HasReachedDisk(changes[i].Failure);
            }
        }
        finally
        {
            disk.RecordWriteActivity.RecordCallEnded(hasReachedDisk);
            BackgroundLoop.ReportProgress();
        }
    }

    public ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record, CancellationToken cancellationToken) =>
        disk.IsStalled
            ? RejectAsStalled<bool>()
            : TrackDiskHealth(store.ReplaceCorruptAsync(key, record, cancellationToken), disk.RecordWriteActivity);

    public ValueTask<StoredRecord?> ChangeHintAsync(string ownerId, Key key, RecordChange change, CancellationToken cancellationToken) =>
        disk.IsStalled
            ? RejectAsStalled<StoredRecord?>()
            : TrackDiskHealth(store.ChangeHintAsync(ownerId, key, change, cancellationToken), disk.NonRecordWriteActivity);

    public async ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        await TrackDiskHealth(
            AwaitAndReturnTrueAsync(store.WriteMetadataAsync(name, value, cancellationToken)), disk.NonRecordWriteActivity);

    public async ValueTask SetStorageGenerationAsync(ulong generation, CancellationToken cancellationToken) =>
        await TrackDiskHealth(
            AwaitAndReturnTrueAsync(store.SetStorageGenerationAsync(generation, cancellationToken)), disk.NonRecordWriteActivity);

    public async ValueTask FinalizeUpgradeAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        await TrackDiskHealth(
            AwaitAndReturnTrueAsync(store.FinalizeUpgradeAsync(name, value, cancellationToken)), disk.NonRecordWriteActivity);

    public ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadAsync(key, cancellationToken), disk.ReadActivity);

    public ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadUpToAsync(key, maxSizeBytes, cancellationToken), disk.ReadActivity);

    public ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.HasRecordAsync(key, cancellationToken), disk.ReadActivity);

    public ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadRegisterAsync(key, cancellationToken), disk.ReadActivity);

    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadRegistersAsync(partition, after, limit, cancellationToken), disk.ReadActivity);

    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onCorrupt = null) =>
        TrackDiskHealth(store.ReadPageAsync(partition, after, limit, cancellationToken, onCorrupt), disk.ReadActivity);

    public ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ScanKeysAsync(query, cancellationToken), disk.ReadActivity);

    /// <summary>Is not monitored, because a costly filter would look like a stalled disk.</summary>
    public ValueTask<bool?[]> MatchAsync(IReadOnlyList<Key> keys, ValueFilter filter) => store.MatchAsync(keys, filter);

    public ValueTask<IndexingStep> RunIndexingStepAsync(ImmutableArray<IndexDefinition> wanted, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.RunIndexingStepAsync(wanted, cancellationToken), disk.NonRecordWriteActivity);

    public ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadHintAsync(ownerId, key, cancellationToken), disk.ReadActivity);

    public ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadHintsAsync(ownerId, afterSequence, limit, cancellationToken), disk.ReadActivity);

    public ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken) =>
        TrackDiskHealth(store.ReadMetadataAsync(name, cancellationToken), disk.ReadActivity);

    // Not monitored, because the system can report the free space of a stalled disk, which would look like progress.
    public ValueTask<bool> IsFullAsync(CancellationToken cancellationToken) => store.IsFullAsync(cancellationToken);

    // Counts the hints without monitoring the call for disk faults, because the counts come from memory.
    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken) =>
        store.CountHintsAsync(cancellationToken);

    public ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken) =>
        store.ReadStatisticsAsync(cancellationToken);

    /// <summary>Does nothing: the host owns the store.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static ValueTask<T> RejectAsStalled<T>() => ValueTask.FromException<T>(new StoreBusyException("The disk is stalled."));

    private static bool HasReachedDisk(Exception? failure) => failure is not (OperationCanceledException or StoreBusyException);

    private void Report(Exception? failure)
    {
        if (failure is StoreFullException)
        {
            disk.RecordDiskFull();
        }
        else if (failure is StoreCorruptException { Key: null })
        {
            // Only an error that names no key concerns the whole disk. A single corrupt record is repaired from the other replicas.
            disk.RecordFailure(failure.Message);
        }
    }

    private static async ValueTask<bool> AwaitAndReturnTrueAsync(ValueTask call)
    {
        await call;
        return true;
    }

    /// <summary>
    /// Reports a store call's progress and errors to <see cref="DiskHealth"/>. A call that has already completed successfully is not
    /// reported, because it was served from memory and says nothing about the disk.
    /// </summary>
    private ValueTask<T> TrackDiskHealth<T>(ValueTask<T> call, DiskActivity activity) => call.IsCompletedSuccessfully
        ? call
        : AwaitAndReportToDiskHealthAsync(call, activity);

    private async ValueTask<T> AwaitAndReportToDiskHealthAsync<T>(ValueTask<T> call, DiskActivity activity)
    {
        var hasReachedDisk = true;
        activity.RecordCallStarted();
        try
        {
            return await call;
        }
        catch (Exception failure)
        {
            Report(failure);
            hasReachedDisk = HasReachedDisk(failure);
            throw;
        }
        finally
        {
            activity.RecordCallEnded(hasReachedDisk);
            BackgroundLoop.ReportProgress();
        }
    }
}
