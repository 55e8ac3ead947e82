using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The gateway to this node's stored records. It logs each update for watches, and queues corrupt records for repair.
/// </summary>
internal sealed class LocalRecords(
    IRecordStore store, PartitionSpace space, TimeProvider time, ClusterTime clusterTime, CapacityLimits limits, WatchLimits watchLimits)
{
    private long _changeCount;

    internal ulong StorageGeneration => store.StorageGeneration;

    /// <summary>
    /// The number of updates that this process has made to stored records and to Paxos state. It drives the counter that detects a disk
    /// restored from a backup.
    /// </summary>
    internal long ChangeCount => Interlocked.Read(ref _changeCount);

    internal IRecordIndex Index => store.Index;

    /// <summary>Writes record changes to the change log, from which watches learn of them.</summary>
    internal ChangeRecorder ChangeLogRecorder { get; } =
        new(space, time, clusterTime, watchLimits, (query, stopping) => ReadDueKeysAsync(store, query, limits, stopping));

    /// <summary>The keys that were found corrupt and await repair.</summary>
    internal CorruptKeySet CorruptKeys { get; } = new(time, limits.MaxCorruptKeysAwaitingRepair);

    /// <summary>
    /// Switches to a new random storage generation. It is part of every dot that this node issues, so future dots cannot collide with
    /// earlier ones; see <see cref="Actor"/>.
    /// </summary>
    internal Task RenewStorageGenerationAsync(Random random) =>
        store.SetStorageGenerationAsync((ulong)random.NextInt64(1, long.MaxValue), CancellationToken.None).AsTask();

    internal async ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadAsync(key, cancellationToken);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            CorruptKeys.Add(key);
            throw;
        }
    }

    /// <inheritdoc cref="IRecordStore.ReadUpToAsync"/>
    internal async ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadUpToAsync(key, maxSizeBytes, cancellationToken);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            CorruptKeys.Add(key);
            throw;
        }
    }

    /// <summary>Reads a record and returns the corruption error; null if the record is readable after all.</summary>
    internal async Task<StoreCorruptException?> FindCorruptionAsync(Key key, CancellationToken cancellationToken)
    {
        try
        {
            await ReadAsync(key, cancellationToken);
            return null;
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return corruption;
        }
    }

    /// <inheritdoc cref="IRecordStore.IsFullAsync"/>
    internal ValueTask<bool> IsFullAsync() => store.IsFullAsync(CancellationToken.None);

    /// <inheritdoc cref="IRecordStore.HasRecordAsync"/>
    internal ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) => store.HasRecordAsync(key, cancellationToken);

    /// <summary>Reads one page of a partition. Corrupt records are left out and queued for repair.</summary>
    internal ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken) =>
        store.ReadPageAsync(partition, after, limit, cancellationToken, CorruptKeys.Add);

    /// <summary>Reads all pages of a query. There is at least one.</summary>
    internal IAsyncEnumerable<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken) =>
        ReadDueKeysAsync(store, query, limits, cancellationToken);

    /// <summary>Reads one page of a partition for a caller that must not miss any record, such as a partition transfer.</summary>
    /// <exception cref="StoreCorruptException">A record of the page is corrupt, and has not been repaired yet.</exception>
    internal async ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageOrThrowIfCorruptAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadPageAsync(partition, after, limit, cancellationToken);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is { } key)
        {
            CorruptKeys.Add(key);
            throw;
        }
    }

    /// <summary>
    /// Like <see cref="IRecordStore.ScanKeysAsync"/>, but expired keys count as deleted. If this node does not know the cluster time, it
    /// returns such keys with their expiry times, and the node that coordinates the listing decides whether they have expired.
    /// </summary>
    internal ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken)
    {
        var now = clusterTime.Read();
        return store.ScanKeysAsync(query with { ExpiredUpToMs = now.IsKnown ? now.UnixTimeMs : 0 }, cancellationToken);
    }

    /// <summary>
    /// Updates a record atomically; see <see cref="IRecordStore.ChangeAsync"/>. The update cannot be cancelled, and must not remove the
    /// record. If it returns the record unchanged, watches are not notified.
    /// </summary>
    /// <param name="change">Computes the new record from the stored one.</param>
    /// <param name="cause">The source of the update, which determines whether it is logged for watches.</param>
    internal ValueTask<StoredRecord?> UpdateRecordAsync(Key key, RecordChange change, MergeCause cause = MergeCause.Write) =>
        RunTransactionAsync(key, new RecordTransaction.Update(change), cause);

    /// <summary>
    /// Updates a key's stored values (record) and its Paxos state (register) in one transaction. The update must not remove the record.
    /// </summary>
    internal ValueTask<StoredRecord?> UpdateRecordAndRegisterAsync(Key key, RegisterChange change) =>
        RunTransactionAsync(key, new RecordTransaction.UpdateWithRegister(change));

    /// <summary>Like <see cref="UpdateRecordAndRegisterAsync"/>, but returns the result that the callback computed.</summary>
    internal async ValueTask<TResult> ChangeWithRegisterAndResultAsync<TResult>(Key key, Func<StoredKey, KeyUpdate<TResult>> decide)
    {
        var update = new RecordTransaction.UpdateWithResult<TResult>(decide);
        await RunTransactionAsync(key, update);
        return update.Result;
    }

    /// <summary>Runs transactions as one change of the store, and then logs their effects.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    internal async ValueTask RunTransactionsAsync(IReadOnlyList<RegisterTransaction> transactions)
    {
        for (var i = 0; i < transactions.Count; i++)
        {
            Begin(transactions[i].Key, transactions[i]);
        }

        await store.ChangeRegistersAsync(transactions);
        for (var i = 0; i < transactions.Count; i++)
        {
            LogEffect(transactions[i].Key, transactions[i], transactions[i].Failure, MergeCause.Write);
        }
    }

    /// <summary>
    /// Removes a key's stored record and its Paxos state (register) if a predicate holds. The predicate runs in the store's transaction, so
    /// no update can intervene. <see cref="RegisterStore"/> explains when it is safe to remove Paxos state.
    /// </summary>
    /// <returns>Whether they were removed.</returns>
    internal async ValueTask<bool> RemoveWithRegisterAsync(Key key, Func<StoredKey, bool> canRemove)
    {
        var removal = new RecordTransaction.Removal(canRemove, includesRegister: true);
        await RunTransactionAsync(key, removal);
        return removal.IsRemoved;
    }

    /// <summary>
    /// Removes a key's stored record if a predicate holds. The predicate runs in the store's transaction, so no update can intervene. The
    /// key's Paxos state is kept, because an acceptor must never forget a promise. Only <see cref="RemoveWithRegisterAsync"/> and
    /// <see cref="RemoveAllAsync"/> delete Paxos state.
    /// </summary>
    /// <returns>Whether the record was removed.</returns>
    internal async ValueTask<bool> RemoveAsync(Key key, Func<StoredRecord, bool> canRemove)
    {
        var removal = new RecordTransaction.Removal(stored => stored.Record is { } record && canRemove(record), includesRegister: false);
        await RunTransactionAsync(key, removal);
        return removal.IsRemoved;
    }

    /// <summary>
    /// Removes all stored records and all Paxos state unconditionally. Call it only after this node has left the cluster, when no quorum
    /// depends on it any more.
    /// </summary>
    internal async Task RemoveAllAsync(CancellationToken cancellationToken)
    {
        for (var partition = 0; partition < space.Count; partition++)
        {
            await RemoveAllRecordsAsync(partition, cancellationToken);
            await RemoveAllRegistersAsync(partition, cancellationToken);
        }
    }

    /// <summary>Replaces a corrupt record; see <see cref="IRecordStore.ReplaceCorruptAsync"/>.</summary>
    internal async ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record)
    {
        try
        {
            // The other replicas have already logged the restored record, so it needs no entry in the change log.
            return await store.ReplaceCorruptAsync(key, record, CancellationToken.None);
        }
        finally
        {
            ChangeLogRecorder.Expiries.OnRecordStored(key, record);
        }
    }

    private static async IAsyncEnumerable<DuePage> ReadDueKeysAsync(
        IRecordStore store, DueQuery query, CapacityLimits limits, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var next = query with { Limit = limits.MaxRecordsPerPage }; next is not null;)
        {
            var page = await store.Index.ReadDueKeysAsync(next, cancellationToken);
            yield return page;
            next = next.Following(page);
        }
    }

    private async Task RemoveAllRecordsAsync(int partition, CancellationToken cancellationToken)
    {
        var page = await ReadPageAsync(partition, after: null, limits.MaxRecordsPerPage, cancellationToken);
        while (page.Count > 0 || CorruptKeys.Count > 0)
        {
            await Task.WhenAll(page.Select(pair => RemoveAsync(pair.Key, _ => true).AsTask()));
            foreach (var key in CorruptKeys.Keys)
            {
                await ReplaceCorruptAsync(key, record: null);
                CorruptKeys.Remove(key);
            }

            page = await ReadPageAsync(partition, after: null, limits.MaxRecordsPerPage, cancellationToken);
        }
    }

    private async Task RemoveAllRegistersAsync(int partition, CancellationToken cancellationToken)
    {
        while (await store.ReadRegistersAsync(
            partition, after: null, limits.MaxRecordsPerPage, cancellationToken) is { Count: > 0 } registers)
        {
            await Task.WhenAll(registers.Select(pair =>
                store.ChangeRegisterAsync(pair.Key, stored => stored with { Register = null }, cancellationToken).AsTask()));
        }
    }

    /// <summary>Runs a transaction in the store, and then logs its effect, even if the store fails.</summary>
    /// <returns>The new record; null if there is none.</returns>
    private async ValueTask<StoredRecord?> RunTransactionAsync(Key key, RecordTransaction transaction, MergeCause cause = MergeCause.Write)
    {
        Begin(key, transaction);
        try
        {
            if (transaction.IncludesRegister)
            {
                await store.ChangeRegisterAsync(key, transaction.Apply, CancellationToken.None);
            }
            else
            {
                await store.ChangeAsync(key, transaction.ApplyToRecord, CancellationToken.None);
            }
        }
        catch (Exception failure)
        {
            LogEffect(key, transaction, failure, cause);
            throw;
        }

        LogEffect(key, transaction, failure: null, cause);
        return transaction.RecordAfterUpdate;
    }

    /// <summary>After the transaction, the expiry of a value that it has removed could count as logged although it never was.</summary>
    private void Begin(Key key, RecordTransaction transaction) =>
        transaction.ExpiriesLoggedUpToMs = ChangeLogRecorder.Expiries.GetLoggedUpToMs(space.PartitionOf(key));

    /// <param name="failure">The store's error; null for none. Unless the store has rejected the update, it may have applied it.</param>
    private void LogEffect(Key key, RecordTransaction transaction, Exception? failure, MergeCause cause)
    {
        if (failure is StoreCorruptException { Key: not null })
        {
            CorruptKeys.Add(key);
            return;
        }

        if (failure is StoreBusyException)
        {
            return;
        }

        if (transaction.HasChangedRecord || (failure is null && transaction is RegisterTransaction { HasChangedRegister: true }))
        {
            Interlocked.Increment(ref _changeCount);
        }

        var (before, after) = (transaction.RecordBeforeUpdate, transaction.RecordAfterUpdate);
        if (transaction.HasChangedRecord && failure is null)
        {
            ChangeLogRecorder.OnRecordChanged(key, before, after, cause, transaction.ExpiriesLoggedUpToMs);
        }
        else if (transaction.HasChangedRecord)
        {
            ChangeLogRecorder.OnWriteOutcomeUnknown(key, before, after);
        }
    }
}
