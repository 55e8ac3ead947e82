using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Disk;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Listing;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage;

/// <summary>
/// The durable record store: acknowledged writes survive a crash or a power failure. Records, registers and receipts go to a write-ahead
/// log and are flushed to SQLite later. Hints and metadata go directly to SQLite. The log and the database each have one writer thread with
/// group commit. Reads that miss the cache and the memtables run on a pool of reader threads.
/// </summary>
/// <remarks>
/// The data directory contains <c>store.db</c> with SQLite's own write-ahead log, and <c>store.lock</c>. While the store is open, it also
/// contains <c>records-0.log</c> and <c>records-1.log</c>. A copy of the closed directory is a valid backup.
/// </remarks>
public sealed class SqliteRecordStore : IRecordStore
{
    private readonly PartitionSpace _space;
    private readonly StoreComponents _components;
    private readonly StoredKeyScanner _keyScanner;
    private readonly RepairingReader _reader;
    private readonly KeyReader _keyReader;
    private readonly Lazy<Task> _closeTask;
    private ulong _generation;

    internal SqliteRecordStore(PartitionSpace space, ulong generation, StoreComponents parts)
    {
        _space = space;
        _generation = generation;
        _components = parts;
        _keyScanner = new(space, parts.Log, parts.Maintenance.Rebuilder, parts.File.KeyIndexHealth, parts.Readers, parts.DatabaseWriter);
        _reader = new(parts.Readers, parts.RecordWriter);
        _closeTask = new(CloseAsync);
        _keyReader = new(parts, _reader, isClosed: () => _closeTask.IsValueCreated);
        Receipts = new SqliteReceiptStore(parts, _reader);
        Index = new SqliteRecordIndex(space, parts, _reader);
    }

    /// <inheritdoc/>
    public IRecordIndex Index { get; }

    /// <inheritdoc/>
    public IReceiptStore Receipts { get; }

    /// <inheritdoc/>
    public ulong StorageGeneration => Volatile.Read(ref _generation);

    /// <summary>
    /// The number of commits that have written records since the store was opened. Divide the number of writes by it to see how well group
    /// commit batches them.
    /// </summary>
    public long CommitCount => _components.RecordWriter.CommitCount;

    /// <inheritdoc cref="Database.ReadPool.IsBusy"/>
    internal bool IsReadingDatabase => _components.Readers.IsBusy;

    /// <inheritdoc/>
    public string? PermanentFailureReason => _components.Log.FsyncFailure?.Message;

    /// <inheritdoc/>
    public long CompletedMaintenanceStepCount => _components.Log.FlushedChunkCount;

    /// <summary>
    /// Describes the progress of the background migration of a data directory from an earlier release, of the repair of a corrupt key
    /// index, or of indexing a bulk load; null if there is none. The store serves all requests, but during the first two,
    /// <see cref="Index"/> is unavailable.
    /// </summary>
    public string? RebuildStatus => _components.Maintenance.Rebuilder.Status;

    /// <summary>Returns a sample of the times that the last minute's commits of records took to become durable, shortest first.</summary>
    public IReadOnlyList<TimeSpan> ReadFsyncDurations() => _components.Log.FsyncDurations.ReadSorted();

    /// <summary>Returns the cache's memory, and how many lookups it has answered or left to the database since the store opened.</summary>
    public (long SizeBytes, long HitCount, long MissCount) ReadCacheUsage() =>
        (_components.Cache.SizeBytes, _components.Cache.HitCount, _components.File.Filters.SearchCount);

    /// <summary>Returns the available and the total space of the store's volume; null if the system does not report them.</summary>
    public (long FreeBytes, long TotalBytes)? ReadVolumeSpace() => _components.File.ReadVolumeSpace();

    /// <summary>Measures the data and the space for more; null if the system does not report the free space.</summary>
    public StoreSpace? ReadSpace() => GrowthLimit.ReadSpace(_components.File);

    /// <summary>Opens the store in a data directory, or creates it if there is none.</summary>
    /// <param name="options">The store's location and limits.</param>
    /// <param name="space">The partition space, which is fixed when the store is created.</param>
    /// <param name="time">Measures how long commits take.</param>
    /// <param name="logger">Receives the store's log messages.</param>
    /// <param name="cancellationToken">Cancels the opening before it begins.</param>
    /// <exception cref="ArgumentException">A setting is out of its range.</exception>
    /// <exception cref="StoreLockedException">Another process has the folder or one of its files open.</exception>
    /// <exception cref="StoreMismatchException">
    /// The database has a different number of partitions or an unsupported version, or belongs to another program.
    /// </exception>
    /// <exception cref="StoreCorruptException">The data is corrupt, the directory is not writable, or the disk failed.</exception>
    /// <exception cref="StoreFullException">The disk is too full to create a store.</exception>
    public static Task<SqliteRecordStore> OpenAsync(
        SqliteStoreOptions options, PartitionSpace space, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        options.Validate();
        // Run on the thread pool, because SQLite blocks its caller and the integrity check reads the whole file.
        return Task.Run(() => SqliteStoreFactory.Open(options, space, time, logger), cancellationToken);
    }

    /// <summary>Reads metadata from a data directory of any release, without opening the store or changing its data.</summary>
    /// <param name="options">The store's location.</param>
    /// <param name="name">The metadata's name.</param>
    /// <param name="cancellationToken">Cancels the read before it begins.</param>
    /// <returns>Null if there is no such value, or <see cref="OpenAsync"/> must first repair or reject the database.</returns>
    /// <exception cref="StoreException">The files cannot be accessed.</exception>
    public static Task<byte[]?> PeekMetadataAsync(SqliteStoreOptions options, string name, CancellationToken cancellationToken) =>
        Task.Run(() => SqliteStoreFactory.PeekMetadata(options, name), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken) => _keyReader.ReadAsync(key, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken) =>
        _keyReader.ReadUpToAsync(key, maxSizeBytes, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) =>
        _keyReader.HasRecordAsync(key, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken) =>
        new(_components.RecordWriter.WriteAsync(session => session.UpdateRegisterAndRecord(key, change), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken) =>
        new(_components.RecordWriter.WriteAsync(session => session.UpdateRegisterAndRecord(key, change), cancellationToken));

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ChangeRegistersAsync(IReadOnlyList<IKeyChange> changes)
    {
        try
        {
            await _components.RecordWriter.WriteAsync(changes, static (session, changes) => session.UpdateAll(changes))
                .ConfigureAwait(false);
        }
        catch (StoreFullException) when (changes.Count > 1)
        {
            // A delete or a commit must not fail together with a value that does not fit.
            await IRecordStore.ChangeSeparatelyAsync(this, changes).ConfigureAwait(false);
        }
        catch (StoreException failure)
        {
            foreach (var change in changes)
            {
                change.Failure ??= failure;
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken) =>
        _keyReader.ReadRegisterAsync(key, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        ValidatePageArguments(partition, limit);
        return _reader.ScanAsync<IReadOnlyList<KeyValuePair<Key, StoredRegister>>>(
            (session, check) => session.Registers.ReadPage(
                partition, after, limit, _components.Log.GetMemTableEntriesAfter(partition, after), check, cancellationToken),
            onFullDisk: KeyCheck.ValidityOnly,
            cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onCorrupt = null)
    {
        ValidatePageArguments(partition, limit);
        return _reader.ScanAsync<IReadOnlyList<KeyValuePair<Key, StoredRecord>>>(
            (session, check) => session.Records.ReadPage(
                partition, after, limit, _components.Log.GetMemTableEntriesAfter(partition, after), check, onCorrupt, cancellationToken),
            onFullDisk: onCorrupt is null ? KeyCheck.ValidityOnly : KeyCheck.None,
            cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record, CancellationToken cancellationToken) =>
        await _components.RecordWriter.WriteAsync(session => session.ReplaceCorruptRecord(key, record), cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken)
    {
        KeyScanner.Validate(query, _space);
        return _keyScanner.ScanAsync(query, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<bool?[]> MatchAsync(IReadOnlyList<Key> keys, ValueFilter filter) => _keyReader.MatchAsync(keys, filter);

    /// <inheritdoc/>
    public ValueTask<IndexingStep> RunIndexingStepAsync(ImmutableArray<IndexDefinition> wanted, CancellationToken cancellationToken)
    {
        _components.Log.ValueIndexes = wanted;
        return new(_components.DatabaseWriter.WriteAsync(
            session => session.RunIndexingStep(wanted, _components.Maintenance.Rebuilder.HasSpace), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ChangeHintAsync(string ownerId, Key key, RecordChange change, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        return new(_components.DatabaseWriter.WriteAsync(session => session.ChangeHint(ownerId, key, change), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        return _components.Readers.ReadAsync(session => session.Hints.Find(ownerId, key)?.Record, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        ArgumentOutOfRangeException.ThrowIfNegative(afterSequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        return _reader.ReadAsync<IReadOnlyList<Hint>>(
            session => session.Hints.ReadPage(ownerId, afterSequence, limit, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken) =>
        ReadCountsIfOpenAsync<IReadOnlyDictionary<string, long>>(
            () => _components.DatabaseWriter.Session.CommittedHintCounts.CountByTargetReplica, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return _components.Readers.ReadAsync(session => session.Metadata.Find(name), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        // Copy the value, because the caller may reuse its buffer before the queued change runs.
        var copy = value.ToArray();
        return new(_components.DatabaseWriter.WriteAsync(session => session.WriteMetadata(name, copy), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask SetStorageGenerationAsync(ulong generation, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfZero(generation);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(generation, (ulong)long.MaxValue);
        Volatile.Write(ref _generation, generation);
        return new(_components.DatabaseWriter.WriteAsync(session => session.WriteGeneration(generation), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask FinalizeUpgradeAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        var copy = value.ToArray();
        return new(_components.DatabaseWriter.WriteAsync(session => session.FinalizeUpgrade(name, copy), cancellationToken));
    }

    /// <inheritdoc/>
    public ValueTask<bool> IsFullAsync(CancellationToken cancellationToken) =>
        _components.Readers.ReadAsync(_ => GrowthLimit.IsNearlyReached(_components.File), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken) =>
        ReadCountsIfOpenAsync(
            () => _components.RecordWriter.Session.CommittedCounts.ToStatistics(
                _components.DatabaseWriter.Session.CommittedHintCounts,
                _components.File.DatabaseSizeBytes + _components.File.WalSizeBytes + _components.Log.SizeBytes),
            cancellationToken);

    /// <summary>
    /// Finishes the queued changes, flushes the logs to the database, and unlocks the directory. Later calls fail with
    /// <see cref="ObjectDisposedException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_closeTask.Value);

    private void ValidatePageArguments(int partition, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(partition);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(partition, _space.Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
    }

    private ValueTask<T> ReadCountsIfOpenAsync<T>(Func<T> count, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        return _closeTask.IsValueCreated
            ? ValueTask.FromException<T>(new ObjectDisposedException(nameof(SqliteRecordStore)))
            : ValueTask.FromResult(count());
    }

    private async Task CloseAsync()
    {
        await _components.Maintenance.DisposeAsync().ConfigureAwait(false);
        await _components.RecordWriter.DisposeAsync().ConfigureAwait(false);
        await _components.Readers.DisposeAsync().ConfigureAwait(false);
        await _components.DatabaseWriter.DisposeAsync().ConfigureAwait(false);
        // Enlarge the lock file again, as a reserve of disk space that lets the node start next time even if the disk is full. Do it now,
        // before another process uses the space that closing SQLite has freed.
        try
        {
            _components.FolderLock.WriteMarkerAndReserveSpace();
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            // No data depends on the reserve, and the next start reports a disk that still fails.
        }
        finally
        {
            _components.FolderLock.Dispose();
        }
    }
}
