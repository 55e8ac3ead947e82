using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The gateway to this node's stored records. It logs each update for watches and for reaping, leaves long expired values out of reads, and
/// queues corrupt records for repair.
/// </summary>
internal sealed class LocalRecords(
    IRecordStore store, PartitionSpace space, TimeProvider time, ClusterTime clusterTime, StorageNodeOptions options)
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
        new(space, time, clusterTime, options.Watches, (query, stopping) => ReadDueKeysAsync(store, query, options.Capacity, stopping));

    internal RecentChanges RecentChanges { get; } = new(time, options.QuietPeriodStep);

    internal ValueRetention Retention { get; } = new(clusterTime, options.TombstoneGraceMs);

    /// <summary>The keys that were found corrupt and await repair.</summary>
    internal CorruptKeySet CorruptKeys { get; } = new(time, options.Capacity.MaxCorruptKeysAwaitingRepair);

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
            return Retention.Apply(await store.ReadAsync(key, cancellationToken));
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            CorruptKeys.Add(key);
            throw;
        }
    }

    /// <summary>Like <see cref="IRecordStore.ReadUpToAsync"/>. The size includes expired values that the disk has yet to drop.</summary>
    internal async ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken)
    {
        try
        {
            var stored = await store.ReadUpToAsync(key, maxSizeBytes, cancellationToken);
            return stored with { Record = Retention.Apply(stored.Record) };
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
    internal async ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken) =>
        ApplyRetention(await store.ReadPageAsync(partition, after, limit, cancellationToken, CorruptKeys.Add));

    /// <summary>Reads all pages of a query. There is at least one.</summary>
    internal IAsyncEnumerable<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken) =>
        ReadDueKeysAsync(store, query, options.Capacity, cancellationToken);

    /// <summary>Reads one page of a partition for a caller that must not miss any record, such as a partition transfer.</summary>
    /// <exception cref="StoreCorruptException">A record of the page is corrupt, and has not been repaired yet.</exception>
    internal async ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageOrThrowIfCorruptAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        try
        {
            return ApplyRetention(await store.ReadPageAsync(partition, after, limit, cancellationToken));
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

    /// <summary>Like <see cref="IRecordStore.MatchAsync"/>, but also queues the corrupt records for repair.</summary>
    internal async ValueTask<bool?[]> MatchAsync(IReadOnlyList<Key> keys, ValueFilter filter)
    {
        var matches = await store.MatchAsync(keys, filter);
        foreach (var key in keys.Where((_, index) => matches[index] is null))
        {
            CorruptKeys.Add(key);
        }

        return matches;
    }

    /// <summary>
    /// Updates a record atomically; see <see cref="IRecordStore.ChangeAsync"/>. The update cannot be cancelled, and must not remove the
    /// record. If it returns the record unchanged, watches are not notified.
    /// </summary>
    /// <param name="change">Computes the new record from the stored one.</param>
    /// <param name="cause">The source of the update, which determines whether it is logged for watches.</param>
    internal ValueTask<StoredRecord?> UpdateRecordAsync(Key key, RecordChange change, MergeCause cause = MergeCause.Write) =>
        RunTransactionAsync(new RecordTransaction.Update(key, change), cause);

    /// <inheritdoc cref="RecordTransaction.RegisterRepair"/>
    internal ValueTask<StoredRecord?> RepairRegisterAsync(Key key, RegisterChange change) =>
        RunTransactionAsync(new RecordTransaction.RegisterRepair(key, change));

    /// <summary>Runs transactions as one change of the store, and then logs their effects. Each reports its own failure.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    internal async ValueTask RunTransactionsAsync(IReadOnlyList<RecordTransaction> transactions)
    {
        for (var i = 0; i < transactions.Count; i++)
        {
            Begin(transactions[i]);
        }

        try
        {
            await store.ChangeRegistersAsync(transactions);
        }
        finally
        {
            for (var i = 0; i < transactions.Count; i++)
            {
                transactions[i].End();
            }
        }

        for (var i = 0; i < transactions.Count; i++)
        {
            LogEffect(transactions[i], transactions[i].Failure, MergeCause.Write);
        }
    }

    /// <summary>
    /// Removes a key's stored record and its Paxos state (register) if a predicate holds. The predicate runs in the store's transaction, so
    /// no update can intervene. <see cref="RegisterStore"/> explains when it is safe to remove Paxos state.
    /// </summary>
    /// <returns>Whether they were removed.</returns>
    internal async ValueTask<bool> RemoveWithRegisterAsync(Key key, Func<StoredKey, bool> canRemove)
    {
        var removal = new RecordTransaction.Removal(key, canRemove, includesRegister: true);
        await RunTransactionAsync(removal);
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
        var removal = new RecordTransaction.Removal(key, held => held.Record is { } record && canRemove(record), includesRegister: false);
        await RunTransactionAsync(removal);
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
        using var change = RecentChanges.Begin(key);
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

    private List<KeyValuePair<Key, StoredRecord>> ApplyRetention(IReadOnlyList<KeyValuePair<Key, StoredRecord>> page) =>
        [.. page.Select(pair => KeyValuePair.Create(pair.Key, Retention.Apply(pair.Value)))];

    private async Task RemoveAllRecordsAsync(int partition, CancellationToken cancellationToken)
    {
        var page = await ReadPageAsync(partition, after: null, options.Capacity.MaxRecordsPerPage, cancellationToken);
        while (page.Count > 0 || CorruptKeys.Count > 0)
        {
            await Task.WhenAll(page.Select(pair => RemoveAsync(pair.Key, _ => true).AsTask()));
            foreach (var key in CorruptKeys.Keys)
            {
                await ReplaceCorruptAsync(key, record: null);
                CorruptKeys.Remove(key);
            }

            page = await ReadPageAsync(partition, after: null, options.Capacity.MaxRecordsPerPage, cancellationToken);
        }
    }

    private async Task RemoveAllRegistersAsync(int partition, CancellationToken cancellationToken)
    {
        while (await store.ReadRegistersAsync(
            partition, after: null, options.Capacity.MaxRecordsPerPage, cancellationToken) is { Count: > 0 } registers)
        {
            await Task.WhenAll(registers.Select(pair =>
                store.ChangeRegisterAsync(pair.Key, stored => stored with { Register = null }, cancellationToken).AsTask()));
        }
    }

    /// <summary>Runs a transaction in the store, and then logs its effect, even if the store fails.</summary>
    /// <returns>The new record; null if there is none.</returns>
    private async ValueTask<StoredRecord?> RunTransactionAsync(RecordTransaction transaction, MergeCause cause = MergeCause.Write)
    {
        Begin(transaction);
        try
        {
            if (transaction.IncludesRegister)
            {
                await store.ChangeRegisterAsync(transaction.Key, transaction.Apply, CancellationToken.None);
            }
            else
            {
                await store.ChangeAsync(transaction.Key, transaction.ApplyToRecord, CancellationToken.None);
            }
        }
        catch (Exception failure)
        {
            LogEffect(transaction, failure, cause);
            throw;
        }
        finally
        {
            transaction.End();
        }

        LogEffect(transaction, failure: null, cause);
        return transaction.RecordAfterUpdate;
    }

    private void Begin(RecordTransaction transaction)
    {
        transaction.RecentChanges = RecentChanges;

        // After the transaction, the expiry of a value that it has removed could count as logged although it never was.
        transaction.ExpiriesLoggedUpToMs = ChangeLogRecorder.Expiries.GetLoggedUpToMs(space.PartitionOf(transaction.Key));
    }

    /// <param name="failure">The store's error; null for none. Unless the store has rejected the update, it may have applied it.</param>
    private void LogEffect(RecordTransaction transaction, Exception? failure, MergeCause cause)
    {
        var key = transaction.Key;
        if (failure is StoreCorruptException { Key: not null })
        {
            CorruptKeys.Add(key);
            return;
        }

        if (failure is StoreBusyException or StoreFullException)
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
