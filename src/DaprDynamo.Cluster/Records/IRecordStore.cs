using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Changes one record. Must be pure and quick: a store calls it while it holds its write transaction, and may call it
/// again. Returning the very object it was given says that there is nothing to change; returning null removes the record.
/// </summary>
/// <param name="current">What the store holds, null when it holds nothing for the key.</param>
public delegate StoredRecord? RecordChange(StoredRecord? current);

/// <summary>Changes a key's register, and its record where need be, by the rules of a <see cref="RecordChange"/>.</summary>
/// <param name="current">What the store holds.</param>
public delegate StoredKey RegisterChange(StoredKey current);

/// <summary>
/// Where a node keeps its records, its hints and what it must remember about itself. Keys lie in partitions by the
/// <see cref="PartitionSpace"/> the store was opened with. All members may be called from many threads at once.
/// </summary>
/// <remarks>
/// Errors all calls may end with: <see cref="StoreFullException"/>, <see cref="StoreBusyException"/>,
/// <see cref="StoreDamagedException"/>, and <see cref="OperationCanceledException"/> (the change may still happen then).
/// </remarks>
public interface IRecordStore : IAsyncDisposable
{
    /// <summary>Drawn at random when the data directory was created, or since; part of every actor of this node.</summary>
    ulong Generation { get; }

    /// <summary>The receipts of idempotent requests.</summary>
    IReceiptStore Receipts { get; }

    /// <summary>Why the store accepts no more changes until it is reopened; null if it has not failed permanently.</summary>
    string? Failure => null;

    /// <summary>
    /// Counts the completed steps of the store's own work that changes of records may have to wait for, such as a flush of its log. While
    /// it increases, the disk is slow rather than stalled.
    /// </summary>
    long MaintenanceSteps => 0;

    /// <summary>
    /// Gives the store another generation. It is in use from this call on, also when it could not be written down; completes when it is on disk.
    /// </summary>
    /// <param name="generation">Drawn at random, 1 to 2^63 - 1.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask ChangeGenerationAsync(ulong generation, CancellationToken cancellationToken);

    /// <summary>Reads what is on disk for a key; null when there is nothing.</summary>
    ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken);

    /// <summary>
    /// Changes one record atomically and completes with what resulted only when that is on disk. Changes of one key
    /// take effect in the order of the calls.
    /// </summary>
    /// <returns>The record afterwards, null when it was removed or never there.</returns>
    ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken);

    /// <summary>
    /// Changes a key's register, and its record where need be, in one step, in line with <see cref="ChangeAsync"/>. Plain changes of the record
    /// leave the register as it is, also when they remove the record.
    /// </summary>
    /// <returns>What the store holds afterwards.</returns>
    ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken);

    /// <summary>Reads a key's register; null when there is none. Whoever needs the record too reads it after this: what has left the register is in it.</summary>
    ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken);

    /// <summary>Reads one page of a partition's registers, as <see cref="ReadPageAsync"/> does of its records.</summary>
    ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken);

    /// <summary>Reads one page of a partition's records, in the order of their keys' bytes.</summary>
    /// <param name="partition">The partition, 0 to Q - 1.</param>
    /// <param name="after">The last key of the page before; null for the first page.</param>
    /// <param name="limit">At most so many records, 1 or more. There are fewer only where the partition ends.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="onDamaged">Told the key of each record that cannot be read, which is left out then. Without it such a record fails the page.</param>
    ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onDamaged = null);

    /// <summary>Puts a record in the place of one that cannot be read. A record that can be read stays as it is, and where there is none nothing is put.</summary>
    /// <param name="key">The key.</param>
    /// <param name="record">The record; null to remove the damaged one.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether there was a damaged record.</returns>
    ValueTask<bool> ReplaceDamagedAsync(Key key, StoredRecord? record, CancellationToken cancellationToken);

    /// <summary>
    /// Looks through the next records of a partition, in the order of their keys' bytes, for keys that have a value. Values are not
    /// read, so that this costs little however large they are; the figures told are for people.
    /// </summary>
    /// <param name="partition">The partition, 0 to Q - 1.</param>
    /// <param name="after">The last key looked at before; null for the first.</param>
    /// <param name="limit">At most so many records are looked at, 1 or more; those of deleted keys count too, so that no call is long.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask<KeyScan> ScanKeysAsync(int partition, Key? after, int limit, CancellationToken cancellationToken);

    /// <summary>
    /// Changes the record kept for an absent owner, as <see cref="ChangeAsync"/> does for the node's own. One that cannot be read
    /// counts as none, and is gone afterwards.
    /// </summary>
    /// <param name="ownerId">The node id of the member the record belongs to.</param>
    /// <param name="key">The key.</param>
    /// <param name="change">The change; returning null removes the hint.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask<StoredRecord?> ChangeHintAsync(string ownerId, Key key, RecordChange change, CancellationToken cancellationToken);

    /// <summary>Reads the hint kept for an owner and a key; null when there is none.</summary>
    ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken);

    /// <summary>Reads one page of an owner's hints, oldest first.</summary>
    /// <param name="ownerId">The owner's node id.</param>
    /// <param name="afterSequence">The <see cref="Hint.Sequence"/> of the last hint of the page before; 0 for the first page.</param>
    /// <param name="limit">At most so many hints, 1 or more.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken);

    /// <summary>How many hints are kept for each owner that has any.</summary>
    ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken);

    /// <summary>Reads something the node remembers about itself; null when it never wrote it.</summary>
    ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken);

    /// <summary>Writes something the node remembers about itself; completes when it is on disk.</summary>
    ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken);

    /// <summary>Counts what is stored. Cheap enough to be asked every second: figures may lag behind by a few changes.</summary>
    ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken);
}
