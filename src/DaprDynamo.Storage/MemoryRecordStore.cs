using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Listing;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage;

/// <summary>
/// A non-durable record store for trial clusters and tests. Every call completes synchronously on the caller's thread, so that a simulation
/// stays single-threaded.
/// </summary>
public sealed partial class MemoryRecordStore : IRecordStore
{
    /// <summary>The default size limit, in bytes.</summary>
    public const long DefaultMaxSizeBytes = 1L << 30;

    private const long RecordOverheadSizeBytes = 512;

    private readonly Lock _lock = new();
    private readonly PartitionSpace _space;
    private readonly long _maxSizeBytes;
    private readonly OrderedTable<Key, StoredRecord>?[] _partitions;
    private readonly OrderedTable<Key, StoredRegister>?[] _registers;
    private readonly MemoryPartitionIndex[] _indexes;
    private readonly SortedKeys _liveKeys = new();
    private readonly ExpiredRanges _expiredRanges = new();
    private readonly Dictionary<string, byte[]> _metadata = new(StringComparer.Ordinal);
    private RecordCounts _recordCounts = RecordCounts.None;
    private long _sizeBytes;
    private bool _disposed;

    /// <summary>Creates an empty store.</summary>
    /// <param name="generation">The store's generation, at least 1; null for a random one.</param>
    /// <param name="maxSizeBytes">
    /// The size limit for keys and values, in bytes; at least 1. A change that would exceed it fails with <see cref="StoreFullException"/>.
    /// Deletes may exceed it by a small reserve. A change that frees space always succeeds.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The generation or the size is out of range.</exception>
    public MemoryRecordStore(PartitionSpace space, ulong? generation = null, long maxSizeBytes = DefaultMaxSizeBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxSizeBytes, 1);
        if (generation is { } given)
        {
            ArgumentOutOfRangeException.ThrowIfZero(given, nameof(generation));
        }

        _space = space;
        _maxSizeBytes = maxSizeBytes;
        _partitions = new OrderedTable<Key, StoredRecord>?[space.Count];
        _registers = new OrderedTable<Key, StoredRegister>?[space.Count];
        _indexes = [.. _partitions.Select(static _ => new MemoryPartitionIndex())];
        StorageGeneration = generation ?? GenerationSource.Generate();
    }

    /// <inheritdoc/>
    public ulong StorageGeneration { get; private set; }

    /// <inheritdoc/>
    public ValueTask SetStorageGenerationAsync(ulong generation, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfZero(generation);
        StorageGeneration = generation;
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken) =>
        RunLocked(() => _partitions[_space.PartitionOf(key)]?.Find(key), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) =>
        RunLocked(() => _partitions[_space.PartitionOf(key)]?.Find(key) is not null, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ChangeAsync(Key key, RecordChange change, CancellationToken cancellationToken) =>
        RunLocked(() => ApplyRegisterChange(key, held => held with { Record = change(held.Record) }).Record, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoredKey> ChangeRegisterAsync(Key key, RegisterChange change, CancellationToken cancellationToken) =>
        RunLocked(() => ApplyRegisterChange(key, change), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken) =>
        RunLocked(() => _registers[_space.PartitionOf(key)]?.Find(key), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRegister>>> ReadRegistersAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken)
    {
        ValidatePageArguments(partition, limit);
        return RunLocked<IReadOnlyList<KeyValuePair<Key, StoredRegister>>>(
            () => ReadPage(_registers[partition], after, limit).ToPage(limit), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> ReadPageAsync(
        int partition, Key? after, int limit, CancellationToken cancellationToken, Action<Key>? onCorrupt = null)
    {
        ValidatePageArguments(partition, limit);
        return RunLocked<IReadOnlyList<KeyValuePair<Key, StoredRecord>>>(
            () => ReadPage(_partitions[partition], after, limit).ToPage(limit), cancellationToken);
    }

    /// <summary>Returns false, because records in memory are never corrupt.</summary>
    public ValueTask<bool> ReplaceCorruptAsync(Key key, StoredRecord? record, CancellationToken cancellationToken) =>
        RunLocked(() => false, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<KeyScan> ScanKeysAsync(KeyScanQuery query, CancellationToken cancellationToken)
    {
        KeyScanner.Validate(query, _space);
        return RunLocked(() => ScanKeys(query), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<bool> IsFullAsync(CancellationToken cancellationToken) =>
        RunLocked(() => FreeBytesFor(SpaceUse.Value) <= 0, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<byte[]?> ReadMetadataAsync(string name, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return RunLocked(() => _metadata.GetValueOrDefault(name)?.ToArray(), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask WriteMetadataAsync(string name, ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var written = RunLocked(
            () =>
            {
                AdjustSizeWithinLimit(value.Length - (_metadata.GetValueOrDefault(name)?.Length ?? 0));
                _metadata[name] = value.ToArray();
                return true;
            },
            cancellationToken);
        return written.IsCompletedSuccessfully ? ValueTask.CompletedTask : new ValueTask(written.AsTask());
    }

    /// <inheritdoc/>
    public ValueTask<StoreStatistics> ReadStatisticsAsync(CancellationToken cancellationToken) =>
        RunLocked(() => _recordCounts.ToStatistics(_hintCounts, _sizeBytes), cancellationToken);

    /// <summary>Measures the data and the space for more.</summary>
    public StoreSpace ReadSpace()
    {
        lock (_lock)
        {
            return new(_sizeBytes, Math.Max(0, _maxSizeBytes - _sizeBytes));
        }
    }

    /// <summary>Discards the data. Later calls fail with <see cref="ObjectDisposedException"/>.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _disposed = true;
            Array.Clear(_partitions);
            _liveKeys.Clear();
            _valueIndexes.Clear();
            _hints.Clear();
            _metadata.Clear();
        }

        return ValueTask.CompletedTask;
    }

    private void ValidatePageArguments(int partition, int limit)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(partition);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(partition, _space.Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
    }

    private static List<KeyValuePair<Key, T>> ReadPage<T>(OrderedTable<Key, T>? table, Key? after, int limit)
        where T : class => (after is null ? table?.FirstPage(limit) : table?.PageAfter(after, limit)) ?? [];

    private KeyScan ScanKeys(KeyScanQuery query)
    {
        var byValue = ChooseValueIndex(query);
        using var unexpired = _expiredRanges.BeginScan(query, index: _liveKeys);
        var candidates = unexpired.Enumerate(
            range => (byValue?.Enumerate(range) ?? _liveKeys.Enumerate(range)).Select(ToListedKey), byValue?.Selection ?? "");
        return KeyScanner.Scan(query, _space, candidates) with { IsIndexed = byValue is not null };
    }

    private ListedKey ToListedKey(Key key)
    {
        var record = _partitions[_space.PartitionOf(key)]!.Find(key)!;
        return ListedKey.Of(key, record.Versions, record.ChangedAtMs);
    }

    private StoredKey ApplyRegisterChange(Key key, RegisterChange change)
    {
        var partition = _space.PartitionOf(key);
        var before = new StoredKey(_partitions[partition]?.Find(key), _registers[partition]?.Find(key));
        var after = change(before);
        var receipts = after.NewReceipts ?? [];
        var recordGrowth = SizeBytesOf(key, after.Record) - SizeBytesOf(key, before.Record);
        var registerGrowth = SizeBytesOf(key, after.Register) - SizeBytesOf(key, before.Register);
        AdjustSizeWithinLimit(recordGrowth + registerGrowth + AddedSizeBytesOf(receipts), SpaceReserve.UseOf(before, after));
        _receipts.Add(receipts);
        Put(ref _partitions[partition], key, before.Record, after.Record);
        Put(ref _registers[partition], key, before.Register, after.Register);
        _indexes[partition].Apply(key, before, after);
        UpdateValueIndexes(key, before.Record, after.Record);
        _expiredRanges.OnWritten(key, CachedKeyState.Of(after.Record));
        var isLive = after.Record is { Versions.IsLive: true };
        var wasLive = before.Record is { Versions.IsLive: true };
        if (isLive != wasLive)
        {
            _liveKeys.Set(key, isLive);
        }

        _recordCounts = _recordCounts.WithRecordChange(before.Record, after.Record);
        return after;
    }

    private static void Put<T>(ref OrderedTable<Key, T>? table, Key key, T? before, T? after)
        where T : class
    {
        if (ReferenceEquals(before, after))
        {
            return;
        }

        if (after is null)
        {
            table!.Remove(key);
        }
        else
        {
            (table ??= new()).Put(key, after);
        }
    }

    // Estimates a record's memory use: the size of its key and values, plus a constant for the objects that hold them.
    private static long SizeBytesOf(Key key, StoredRecord? record) =>
        record is null ? 0 : RecordOverheadSizeBytes + key.Utf8.Length + record.Versions.ValuesSizeBytes;

    private static long SizeBytesOf(Key key, StoredRegister? register) =>
        register is null ? 0 : RecordOverheadSizeBytes + key.Utf8.Length + register.Bytes.Length;

    private long FreeBytesFor(SpaceUse use) => _maxSizeBytes - _sizeBytes
        + SpaceReserve.FreeBytesRequiredAfter(SpaceUse.Value, _maxSizeBytes) - SpaceReserve.FreeBytesRequiredAfter(use, _maxSizeBytes);

    private void AdjustSizeWithinLimit(long byBytes, SpaceUse use = SpaceUse.Deletion)
    {
        if (byBytes > 0 && byBytes > FreeBytesFor(use))
        {
            throw new StoreFullException(
                $"The in-memory store has reached its limit of {_maxSizeBytes} bytes. Delete keys, or raise the limit.");
        }

        _sizeBytes += byBytes;
    }

    private ValueTask<T> RunLocked<T>(Func<T> operation, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        try
        {
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                return ValueTask.FromResult(operation());
            }
        }
        catch (Exception error)
        {
            // Return a faulted task instead of throwing, as the SQLite store does.
            return ValueTask.FromException<T>(error);
        }
    }
}
