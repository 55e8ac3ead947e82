using System.Collections.Immutable;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Computes the next state of one record. It must be pure and fast, because a store calls it inside its write transaction, and may call
/// it more than once.
/// </summary>
/// <param name="current">The stored record; null if there is none.</param>
/// <returns>The new record; <paramref name="current"/> itself to change nothing; null to remove the record.</returns>
public delegate StoredRecord? RecordChange(StoredRecord? current);

/// <summary>
/// Computes a key's new stored record and Paxos state from the current ones. It must follow the same rules as a <see cref="RecordChange"/>.
/// </summary>
/// <param name="current">The key's current record and Paxos state.</param>
public delegate StoredKey RegisterChange(StoredKey current);

/// <summary>One of the changes in a call of <see cref="IRecordStore.ChangeRegistersAsync"/>.</summary>
public interface IKeyChange
{
    /// <summary>The key to change.</summary>
    Key Key { get; }

    /// <summary>Why the change has failed; null if it has not. The store sets it.</summary>
    StoreException? Failure { get; set; }

    /// <inheritdoc cref="RegisterChange"/>
    StoredKey Apply(StoredKey current);
}

/// <summary>
/// The durable storage of a node: its records, Paxos registers, hints and metadata. Keys are grouped into partitions by the
/// <see cref="PartitionSpace"/> with which the store was opened. Thread-safe.
/// </summary>
/// <remarks>
/// Any call can throw <see cref="StoreFullException"/>, <see cref="StoreBusyException"/>, <see cref="StoreCorruptException"/> or
/// <see cref="OperationCanceledException"/>. A cancelled change may still take effect.
/// </remarks>
public interface IRecordStore : IAsyncDisposable
{
    /// <summary>
    /// A page of records, registers or hints ends with the entry that brings its size to this many bytes, so that background work needs no
    /// memory reservation. Only an empty page therefore proves that there are no further entries.
    /// </summary>
    const int MaxPageSizeBytes = 1024 * 1024;

    /// <summary>
    /// The storage generation: a random number that is part of every dot that this node issues, so that a node that lost its data never
    /// reuses a dot. It is chosen when the data directory is created, and replaced by <see cref="SetStorageGenerationAsync"/>.
    /// </summary>
    ulong StorageGeneration { get; }

    /// <summary>The receipts of idempotent writes, from which retries are answered.</summary>
    IReceiptStore Receipts { get; }

    /// <summary>The hash trees and indexes that the store derives from its records.</summary>
    IRecordIndex Index { get; }

    /// <summary>Why the store accepts no more changes until it is reopened; null if it has not failed permanently.</summary>
    string? PermanentFailureReason => null;

    /// <summary>
    /// The number of internal maintenance steps, such as log flushes, that the store has completed. Record updates may have to wait for
    /// such work, so while this number increases, the disk is slow rather than stalled.
    /// </summary>
    long CompletedMaintenanceStepCount => 0;

    /// <summary>Returns whether the store has so little space left that writes of values fail, or are about to. Writes nothing.</summary>
    ValueTask<bool> IsFullAsync(CancellationToken cancellationToken) => ValueTask.FromResult(false);

    /// <summary>
    /// Replaces the <see cref="StorageGeneration"/>, and completes when the new one is durable. It takes effect immediately, even if the
    /// write then fails.
    /// </summary>
    /// <param name="generation">A random number from 1 to 2^63 - 1.</param>
    ValueTask SetStorageGenerationAsync(ulong generation, CancellationToken cancellationToken);

    /// <summary>
    /// Durably marks the store so that the previous release rejects it. Until then, the store holds only formats that this release shares
    /// with the previous one. An item of metadata is written atomically with the mark, so that the node always knows of it.
    /// </summary>
    ValueTask FinalizeUpgradeAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        WriteMetadataAsync(name, value, cancellationToken);

    /// <summary>Reads a key's durable record; null if there is none.</summary>
    ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken);

    /// <summary>
    /// Reads a key's durable record unless its values exceed <paramref name="maxSizeBytes"/>. It then returns only their size, so that the
    /// caller can reserve memory first. The default suits a store that holds its records in memory anyway.
    /// </summary>
    async ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken) =>
        SizedRecord.Of(await ReadAsync(key, cancellationToken), maxSizeBytes);

    /// <summary>
    /// Returns whether a key has a durable record, which may be a tombstone or corrupt. The record's values are neither read nor cached.
    /// </summary>
    ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken);

    /// <summary>
    /// Updates one record atomically, and completes when the result is durable. Updates of one key take effect in the order of the calls.
    /// </summary>
    /// <returns>The new record; null if it was removed or never existed.</returns>
    ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken);

    /// <summary>
    /// Updates a key's Paxos state (register), and optionally its stored record, in one transaction. Calls are ordered with those of
    /// <see cref="ChangeAsync"/>, which never changes the Paxos state, even when it removes the record.
    /// </summary>
    /// <returns>The new Paxos state and record.</returns>
    ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken);

    /// <summary>
    /// Like consecutive calls of <see cref="ChangeRegisterAsync"/>, but with one completion, so that a store can give them one fsync. The
    /// changes fail independently, and report that in <see cref="IKeyChange.Failure"/> instead of an exception.
    /// </summary>
    ValueTask ChangeRegistersAsync(IReadOnlyList<IKeyChange> changes) => ChangeSeparatelyAsync(this, changes);

    /// <summary>Implements <see cref="ChangeRegistersAsync"/> with one call of <see cref="ChangeRegisterAsync"/> for each change.</summary>
    static ValueTask ChangeSeparatelyAsync(IRecordStore store, IReadOnlyList<IKeyChange> changes)
    {
        return new(Task.WhenAll(changes.Select(ChangeAsync)));

        async Task ChangeAsync(IKeyChange change)
        {
            try
            {
                await store.ChangeRegisterAsync(change.Key, change.Apply, CancellationToken.None);
                change.Failure = null;
            }
            catch (StoreException failure)
            {
                change.Failure = failure;
            }
        }
    }

    /// <summary>
    /// Reads a key's Paxos state; null if there is none. A caller that also needs the key's stored record must read the record second. A
    /// concurrent commit moves a proposal from the Paxos state into the record, so reading in the opposite order could miss it in both.
    /// </summary>
    ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken);

    /// <summary>
    /// Reads the Paxos state (registers) of one page of a ring partition's keys. Paging works as in <see cref="ReadPageAsync"/>.
    /// </summary>
    ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken);

    /// <summary>Reads one page of a partition's records, in the order of their keys' bytes.</summary>
    /// <param name="partition">The partition, 0 to Q - 1.</param>
    /// <param name="after">The last key of the previous page; null for the first page.</param>
    /// <param name="limit">The maximum number of records, 1 or more; see also <see cref="MaxPageSizeBytes"/>.</param>
    /// <param name="onCorrupt">
    /// Receives the key of each corrupt record, which is then left out of the page. If null, a corrupt record fails the call.
    /// </param>
    ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onCorrupt = null);

    /// <summary>Replaces a corrupt record. Does nothing if the key's record is intact or missing.</summary>
    /// <param name="record">The replacement; null to remove the corrupt record.</param>
    /// <returns>Whether the record was corrupt.</returns>
    ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the next keys that have a value, in the range's order across partitions. Values are not read, so the cost does not
    /// depend on their size. The sizes and counts in the result are informational.
    /// </summary>
    /// <param name="query">The key range and the limits.</param>
    ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken);

    /// <summary>
    /// Evaluates a filter on the records of some keys, including their expired values. No record is cached, because a scan would evict the
    /// keys that are in use. The call cannot be cancelled: the filter's turn would end while its thread is still busy, and further filters
    /// would occupy the other threads. The default suits a store that holds its records in memory anyway.
    /// </summary>
    /// <returns>For each key, whether it has a matching value; null if its record is corrupt.</returns>
    async ValueTask<bool?[]> MatchAsync(IReadOnlyList<Key> keys, ValueFilter filter)
    {
        return await Task.WhenAll(keys.Select(MatchOneAsync));

        async Task<bool?> MatchOneAsync(Key key)
        {
            try
            {
                return await ReadAsync(key, CancellationToken.None) is { } record && filter.Matches(record.Versions);
            }
            catch (StoreCorruptException corruption) when (corruption.Key is not null)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Runs one short step of building the wanted indexes of values, or of deleting the others. Writes maintain the indexes that the store
    /// has, also after it is reopened, and <see cref="ScanKeysAsync"/> uses those that are complete.
    /// </summary>
    ValueTask<IndexingStep> RunIndexingStepAsync(ImmutableArray<IndexDefinition> wanted, CancellationToken cancellationToken);

    /// <summary>
    /// Updates a hint atomically, as <see cref="ChangeAsync"/> updates a record. A corrupt hint is treated as missing, and is removed or
    /// replaced.
    /// </summary>
    /// <param name="ownerId">The replica for which the hint is stored.</param>
    /// <param name="change">The change; returning null removes the hint.</param>
    ValueTask<StoredRecord?> ChangeHintAsync(string ownerId, Key key, RecordChange change, CancellationToken cancellationToken);

    /// <summary>Reads the hint for an owner and a key; null if there is none.</summary>
    ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken);

    /// <summary>Reads one page of an owner's hints, oldest first.</summary>
    /// <param name="ownerId">The replica for which the hints are stored.</param>
    /// <param name="afterSequence">The <see cref="Hint.Sequence"/> of the previous page's last hint; 0 for the first page.</param>
    /// <param name="limit">The maximum number of hints, 1 or more; see also <see cref="MaxPageSizeBytes"/>.</param>
    ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken);

    /// <summary>Returns the number of hints for each owner that has any.</summary>
    ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken);

    /// <summary>Reads a named item of the node's metadata; null if it was never written.</summary>
    ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken);

    /// <summary>Writes a named item of the node's metadata, and completes when it is durable.</summary>
    ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the store's statistics. The call is cheap enough to make every second; the counts may lag by a few changes.
    /// </summary>
    ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken);
}
