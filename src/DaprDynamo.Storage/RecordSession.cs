using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;

namespace DaprDynamo.Storage;

/// <summary>
/// The transaction that changes records, Paxos registers and receipts, and commits them to the write-ahead log. An operation sees the
/// earlier writes of the same transaction. Only the two counts are thread-safe.
/// </summary>
internal sealed class RecordSession(
    ReadSession database, WriteAheadLog log, RecordCache cache, CurrentTotals totals, RowFilters filters, StoreExceptionFactory exceptions,
    RecordCounts counts) : IWriteSession
{
    // The estimated size of a receipt, used only to limit the size of a transaction.
    private const int ReceiptSizeBytes = 64;

    // The estimated size of a record in the database, without its key and values.
    private const int RowOverheadSizeBytes = 64;

    // Ends the retries of a read if repairs do not help.
    private const int MaxRepairsPerRead = 8;

    // The records and Paxos registers that the current transaction has changed, by key. They are kept here until the commit, because the
    // cache and the write-ahead log hold only committed data.
    private readonly Dictionary<Key, CachedKeyState> _uncommittedKeys = [];
    private readonly List<StoredReceipt> _uncommittedReceipts = [];
    private readonly List<(Key Key, StoredRecord? Before, StoredRecord? After)> _uncommittedRecordChanges = [];
    private RecordCounts _uncommittedCounts = counts;
    private RecordCounts _committedCounts = counts;
    private long _uncommittedGrowthSizeBytes;
    private SpaceUse _spaceUse;
    private volatile int _repairCount;

    /// <summary>The number of repairs of corrupt keys since the store was opened.</summary>
    public int RepairCount => _repairCount;

    public CurrentTotals Totals => totals;

    /// <summary>The record counts as of the last commit.</summary>
    public RecordCounts CommittedCounts => Volatile.Read(ref _committedCounts);

    /// <inheritdoc/>
    public bool HasWritten => _uncommittedKeys.Count > 0 || _uncommittedReceipts.Count > 0;

    /// <inheritdoc/>
    public long WrittenSizeBytes { get; private set; }

    public void Begin()
    {
        _uncommittedKeys.Clear();
        _uncommittedReceipts.Clear();
        _uncommittedRecordChanges.Clear();
        _uncommittedCounts = _committedCounts;
        _uncommittedGrowthSizeBytes = 0;
        _spaceUse = SpaceUse.Deletion;
        WrittenSizeBytes = 0;
    }

    /// <inheritdoc/>
    public void Commit()
    {
        if (HasWritten)
        {
            WriteChanges();
        }

        totals.LoadInvalid();
    }

    /// <summary>Ends a failed commit in the cache. Its changes exist only in this object, and <see cref="Begin"/> clears them.</summary>
    public void Rollback()
    {
        foreach (var key in _uncommittedKeys.Keys)
        {
            cache.OnCommitFailed(key);
        }
    }

    /// <summary>Does nothing, because <see cref="CanContinueAfter"/> does not depend on the operation.</summary>
    public void BeginOperation()
    {
    }

    /// <summary>Always returns true: a write operation that fails has changed nothing, so the rest of the transaction can commit.</summary>
    public bool CanContinueAfter(Exception error) => true;

    /// <summary>
    /// Returns true if the disk is full, because a delete must not fail together with a value that does not fit. Returns false if even the
    /// flush of earlier commits has failed, because each retry would repeat that flush in vain.
    /// </summary>
    public bool ShouldRetrySeparately(Exception error, int operationCount) =>
        error is StoreFullException && operationCount > 1 && log.MemTables is [_];

    /// <inheritdoc/>
    public Exception TranslateError(Exception error) => exceptions.Translate(error);

    /// <summary>Loads the totals again after a commit that failed, but may have reached the database.</summary>
    public void RunMaintenance(Exception? failure)
    {
        if (failure is not (null or StoreFullException))
        {
            _uncommittedRecordChanges.ForEach(change => totals.Invalidate(change.Key));
            totals.LoadInvalid();
        }
    }

    public StoredRecord? UpdateRegisterAndRecord(Key key, RecordChange change)
    {
        var before = FindRecord(key);
        var after = change(before);
        if (!ReferenceEquals(before, after))
        {
            PutRecord(key, before, after);
            AddSpaceUse(SpaceReserve.UseOf(after));
        }

        return after;
    }

    /// <summary>Atomically updates a key's Paxos register, its stored record and its receipts (outcomes of idempotent writes).</summary>
    public StoredKey UpdateRegisterAndRecord(Key key, RegisterChange change)
    {
        var before = FindKey(key);
        var after = change(before);
        PutKey(key, before, after);
        return after;
    }

    /// <summary>Applies changes in order. One that fails has changed nothing, and does not affect the others.</summary>
    public void UpdateAll(IReadOnlyList<IKeyChange> changes)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            var change = changes[i];
            try
            {
                var before = FindKey(change.Key);
                PutKey(change.Key, before, change.Apply(before));
                change.Failure = null;
            }
            catch (Exception error) when (TranslateError(error) is StoreException failure)
            {
                change.Failure = failure;
            }
        }
    }

    public void AddReceipts(IReadOnlyList<StoredReceipt> receipts)
    {
        _uncommittedReceipts.AddRange(receipts);
        WrittenSizeBytes += receipts.Count * ReceiptSizeBytes;
    }

    /// <summary>Replaces a corrupt record, or removes it if <paramref name="record"/> is null.</summary>
    /// <returns>False if the stored record is not corrupt, in which case nothing changes.</returns>
    public bool ReplaceCorruptRecord(Key key, StoredRecord? record)
    {
        try
        {
            FindRecord(key);
            return false;
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            Put(
                key,
                CachedKeyState.Of(record),
                _uncommittedCounts.WithCorruptRecordRemoved(database.Records.SiblingCountOf(key)).WithRecordChange(null, record));
            AddSpaceUse(SpaceReserve.UseOf(record));
            totals.Invalidate(key);
            return true;
        }
    }

    /// <summary>Repairs the table in which a read has found a corrupt key. The repair commits independently of this transaction.</summary>
    /// <param name="corruption">What the read has found.</param>
    /// <param name="repairCount">The <see cref="RepairCount"/> before the read. If it has changed, the read can simply be repeated.</param>
    /// <param name="attempt">How often the read has been repeated.</param>
    public void Repair(CorruptKeyException corruption, int repairCount, int attempt)
    {
        if (repairCount != _repairCount)
        {
            return;
        }

        if (attempt >= MaxRepairsPerRead)
        {
            throw exceptions.Corrupt("a table has corrupt keys even after its repair");
        }

        log.Repair(corruption);
        _repairCount++;

        // The repair may have changed rows that are cached.
        cache.Clear();
        totals.InvalidateAll();
    }

    /// <inheritdoc cref="WriteAheadLog.StartFlushIfDue"/>
    public void StartFlushIfDue() => log.StartFlushIfDue();

    public void Dispose()
    {
        log.Close();
        database.Dispose();
    }

    private static long StoredSizeBytesOf(Key key, StoredRecord? record) =>
        record is null ? 0 : RowOverheadSizeBytes + key.Utf8.Length + record.Versions.ValuesSizeBytes;

    private void AddSpaceUse(SpaceUse use) => _spaceUse = use > _spaceUse ? use : _spaceUse;

    private void WriteChanges()
    {
        foreach (var (key, changed) in _uncommittedKeys)
        {
            cache.BeginCommit(key, changed);
        }

        log.Write(new LogChanges(_uncommittedKeys, _uncommittedReceipts, _uncommittedCounts)
        {
            GrowthSizeBytes = _uncommittedGrowthSizeBytes,
            SpaceUse = _spaceUse,
        });
        Volatile.Write(ref _committedCounts, _uncommittedCounts);
        foreach (var (key, changed) in _uncommittedKeys)
        {
            cache.OnCommitted(key, changed);
        }

        foreach (var (key, before, after) in _uncommittedRecordChanges)
        {
            totals.Apply(key, before, after);
        }
    }

    private StoredKey FindKey(Key key) => new(FindRecord(key), FindRegister(key));

    private void PutKey(Key key, StoredKey before, StoredKey after)
    {
        if (!ReferenceEquals(before.Record, after.Record))
        {
            PutRecord(key, before.Record, after.Record);
        }

        if (!ReferenceEquals(before.Register, after.Register))
        {
            Put(key, CachedKeyState.Of(after.Register), _uncommittedCounts);
        }

        AddSpaceUse(SpaceReserve.UseOf(before, after));
        AddReceipts(after.NewReceipts ?? []);
    }

    private void PutRecord(Key key, StoredRecord? before, StoredRecord? after)
    {
        Put(key, CachedKeyState.Of(after), _uncommittedCounts.WithRecordChange(before, after));
        _uncommittedRecordChanges.Add((key, before, after));
        _uncommittedGrowthSizeBytes += StoredSizeBytesOf(key, after) - StoredSizeBytesOf(key, before);
    }

    private void Put(Key key, CachedKeyState changed, RecordCounts counts)
    {
        ref var state = ref CollectionsMarshal.GetValueRefOrAddDefault(_uncommittedKeys, key, out _);
        state = changed.OverlayOn(state);
        _uncommittedCounts = counts;
        WrittenSizeBytes += key.Utf8.Length + changed.SizeBytes;
    }

    private StoredRecord? FindRecord(Key key)
    {
        if (_uncommittedKeys.GetValueOrDefault(key) is { IsRecordCached: true } uncommitted)
        {
            return uncommitted.Record;
        }

        // The memtables come first, because they hold objects, which the cache would have to decode.
        if (log.Find(key) is { IsRecordCached: true } logged)
        {
            return logged.Record;
        }

        if (cache.Find(key, KeyParts.Record, out var writeCount) is { IsRecordCached: true } cached)
        {
            return cached.Record;
        }

        var record = FindInDatabase(key, static (filters, database, key) => filters.FindRecord(database, key).Record);
        if (record is not null)
        {
            cache.Offer(key, CachedKeyState.Of(record), writeCount);
        }

        return record;
    }

    private StoredRegister? FindRegister(Key key)
    {
        if (_uncommittedKeys.GetValueOrDefault(key) is { IsRegisterCached: true } uncommitted)
        {
            return uncommitted.Register;
        }

        if (log.Find(key) is { IsRegisterCached: true } logged)
        {
            return logged.Register;
        }

        if (cache.Find(key, KeyParts.Register, out _) is { IsRegisterCached: true } cached)
        {
            return cached.Register;
        }

        // Cache the register on its first use, because the next Paxos phase needs it again.
        var register = FindInDatabase(key, static (filters, database, key) => filters.FindRegister(database, key));
        cache.Add(key, CachedKeyState.Of(register));
        return register;
    }

    private T FindInDatabase<T>(Key key, Func<RowFilters, ReadSession, Key, T> find)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return find(filters, database, key);
            }
            catch (CorruptKeyException corruption)
            {
                Repair(corruption, _repairCount, attempt);
            }
        }
    }
}
