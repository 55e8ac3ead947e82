using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// The database's single write connection and its current transaction. A change sees the earlier changes of the same transaction. Only
/// <see cref="CommittedHintCounts"/> is thread-safe.
/// </summary>
internal sealed class WriteSession : IWriteSession
{
    private readonly SqliteConnection _connection;
    private readonly PartitionSpace _space;
    private readonly SqliteFile _file;
    private readonly RecordTable _records;
    private readonly RebuildTable _rebuild;
    private readonly GrowthLimit _growthLimit;
    private readonly RegisterTable _registers;
    private readonly SummaryWriter _summaries;
    private readonly ValueIndexWriter _valueIndexes;
    private readonly ReceiptTable _receipts;
    private readonly HintWriter _hints;
    private readonly MetadataTable _metadata;
    private readonly CountTable _countTable;
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;
    private readonly SqliteStatement _rollback;
    private readonly FileShrinker _shrinker;
    private RecordCounts _recordCounts;
    private RecordCounts _committedRecordCounts;
    private int _changedRowCountBeforeOperation;
    private HintCounts _committedHintCounts;

    public WriteSession(
        StoreConnection connection, PartitionSpace space, SqliteFile file, RecordCounts records, HintCounts hints, ILogger logger)
    {
        _connection = connection;
        _space = space;
        _file = file;
        _recordCounts = _committedRecordCounts = records;
        _committedHintCounts = hints;
        _records = new(connection, space, file.ExceptionFactory);
        KeyIndex = new(connection, _records, file.KeyIndexHealth);
        _registers = new(connection, space);
        _summaries = new(connection, space, _records, _registers, file.KeyIndexHealth);
        _valueIndexes = new(connection, _records, file.KeyIndexHealth);
        _rebuild = new(connection, space, KeyIndex, _summaries, file.KeyIndexHealth);
        _growthLimit = new(connection, file);
        _receipts = new(connection);
        _hints = new(connection, file.ExceptionFactory, _growthLimit, TrackWrittenBytes) { Counts = hints };
        _metadata = new(connection, file.ExceptionFactory);
        _countTable = new(connection);
        // Begin transactions as DEFERRED, so that a transaction that only reads takes no write lock.
        _begin = connection.Prepare("BEGIN DEFERRED");
        _commit = connection.Prepare("COMMIT");
        _rollback = connection.Prepare("ROLLBACK");
        _shrinker = new(connection, file, logger);
    }

    public KeyIndexWriter KeyIndex { get; }

    /// <summary>The hint counts as of the last commit.</summary>
    public HintCounts CommittedHintCounts => Volatile.Read(ref _committedHintCounts);

    /// <inheritdoc/>
    public long WrittenSizeBytes { get; private set; }

    /// <inheritdoc/>
    public bool HasWritten { get; private set; }

    // Whether a transaction is open. This queries SQLite instead of keeping a flag, because some errors roll the transaction back
    // automatically.
    private bool IsTransactionOpen => raw.sqlite3_get_autocommit(_connection.Handle) == 0;

    // The number of rows that this connection has inserted, updated or deleted since it was opened. It may wrap around.
    private int ChangedRowCount => raw.sqlite3_total_changes(_connection.Handle);

    public void Begin()
    {
        WrittenSizeBytes = 0;
        HasWritten = false;
        _recordCounts = _committedRecordCounts;
        _hints.Counts = _committedHintCounts;
        _growthLimit.ReleaseReserve();
        _begin.Run();
    }

    /// <inheritdoc/>
    public void Commit()
    {
        if (HasWritten)
        {
            _countTable.Put(_committedRecordCounts, _recordCounts);
            _countTable.Put(_committedHintCounts, _hints.Counts);
        }

        if (HasWritten && _file.KeyIndexHealth.IsCorrupt)
        {
            // Writes have skipped the index. Record that in the same transaction, so that it is rebuilt even after a crash.
            _rebuild.WritePosition(RebuildPosition.RepairStart);
        }

        if (HasWritten)
        {
            _growthLimit.AllocateNewPages();
        }

        _commit.Run();
        _committedRecordCounts = _recordCounts;
        Volatile.Write(ref _committedHintCounts, _hints.Counts);
    }

    /// <inheritdoc/>
    public void Rollback()
    {
        if (IsTransactionOpen)
        {
            _rollback.Run();
        }
    }

    /// <inheritdoc/>
    public void BeginOperation() => _changedRowCountBeforeOperation = ChangedRowCount;

    /// <summary>
    /// Returns true only if the failed operation has changed no row. Otherwise a commit would store half of it: a rebuild step that runs
    /// out of memory, for example, may have deleted rows without inserting them again.
    /// </summary>
    public bool CanContinueAfter(Exception error) =>
        error is not SqliteException && IsTransactionOpen && ChangedRowCount == _changedRowCountBeforeOperation;

    /// <summary>
    /// Returns true after a corrupt page or a full disk, which may affect only one of the operations. Even a single operation is
    /// retried, because it may now bypass a corrupt key index, or use the space of SQLite's truncated log.
    /// </summary>
    public bool ShouldRetrySeparately(Exception error, int operationCount) => error is SqliteException fromSqlite
        && (StoreExceptionFactory.IsCorruption(fromSqlite) || TranslateError(error) is StoreFullException);

    /// <inheritdoc/>
    public Exception TranslateError(Exception error) => _file.ExceptionFactory.Translate(error);

    /// <inheritdoc/>
    public void RunMaintenance(Exception? failure) => _shrinker.TruncateWalIfDue(HasWritten, isDiskFull: failure is StoreFullException);

    /// <summary>
    /// Writes or removes the stored values (records) and Paxos state (registers) of the given keys, and sets the record counts. The caller
    /// must pass the same keys to <see cref="WriteKeyIndex"/> afterwards.
    /// </summary>
    public void WriteRecordsAndRegisters(IEnumerable<KeyValuePair<Key, CachedKeyState>> keys, RecordCounts counts)
    {
        foreach (var (key, state) in keys)
        {
            if (state.Record is { } record)
            {
                if (_growthLimit.IsSpaceShort && !record.HasValueBytes)
                {
                    // Delete the row before writing its tombstone: SQLite merges nearly empty pages when a row is
                    // deleted, but not when it shrinks.
                    _records.Rows.Remove(key);
                }

                _file.Filters.Records.Add(key.RingPosition);
                TrackWrittenBytes(_records.Put(key, record));
            }
            else if (state.IsRecordCached)
            {
                _records.Rows.Remove(key);
                TrackWrittenBytes(0);
            }

            if (state.Register is { } register)
            {
                _file.Filters.Registers.Add(key.RingPosition);
                TrackWrittenBytes(_registers.Put(key, register));
            }
            else if (state.IsRegisterCached)
            {
                _registers.Rows.Remove(key);
                TrackWrittenBytes(0);
            }
        }

        _summaries.Write(keys);
        _recordCounts = counts;
        _shrinker.MeasureFreePages();
    }

    /// <summary>Updates the key index and the indexes of values for those of the given entries that have or remove a record.</summary>
    public void WriteKeyIndex(IEnumerable<KeyValuePair<Key, CachedKeyState>> keys)
    {
        if (_file.KeyIndexHealth.IsCorrupt)
        {
            TrackWrittenBytes(0);
            return;
        }

        // Never defer a removal, because the rebuild only adds and replaces rows.
        var rebuild = _rebuild.ReadPosition();
        foreach (var (key, state) in keys.Where(static pair => pair.Value.IsRecordCached))
        {
            if (!state.HasValue || rebuild?.DefersIndexingOf(key) != true)
            {
                KeyIndex.Set(state.ToListedKey(key));
                TrackWrittenBytes(key.Utf8.Length);
            }
        }

        _valueIndexes.Write(keys);
        TrackWrittenBytes(0);
    }

    /// <summary>Implements <see cref="IRecordStore.RunIndexingStepAsync"/>.</summary>
    /// <param name="hasSpace">Whether the disk has space for more terms.</param>
    public IndexingStep RunIndexingStep(ImmutableArray<IndexDefinition> wanted, bool hasSpace)
    {
        var step = _valueIndexes.RunStep(wanted, mayBuild: hasSpace && RebuildPosition.HasLiveKeys(_rebuild.ReadPosition()));
        if (step.HasChanged)
        {
            TrackWrittenBytes(0);
            _shrinker.MeasureFreePages();
        }

        return step;
    }

    /// <inheritdoc cref="GrowthLimit.ProtectReserve"/>
    public void ProtectDiskReserve(SpaceUse use) => _growthLimit.ProtectReserve(use);

    /// <inheritdoc cref="RebuildTable.RunStep"/>
    public RebuildPosition? RunRebuildStep(
        RebuildPosition current, IReadOnlyCollection<string> corruptTables, bool isLoading, ValueMover move)
    {
        TrackWrittenBytes(0);
        var next = _rebuild.RunStep(current, corruptTables, isLoading, move);
        _shrinker.MeasureFreePages();
        return next;
    }

    /// <summary>Runs a <see cref="RowRepair"/> for the records or the registers of some partitions.</summary>
    public void RepairRows(bool areRecords, long firstPartition, long lastPartition, bool rebuildsLargeIndex)
    {
        TrackWrittenBytes(0);
        if (rebuildsLargeIndex)
        {
            (areRecords ? _records.Rows : _registers.Rows).LargeValues.RebuildIndex();
        }

        var repair = new RowRepair(_connection, _file, _space, _records, _registers, KeyIndex, _summaries, _valueIndexes);
        if (areRecords)
        {
            repair.RestoreRecords(_records.Rows.ExtractMisplacedRows(firstPartition, lastPartition));
            _summaries.RemoveSurplus(firstPartition, lastPartition);
        }
        else
        {
            repair.RestoreRegisters(_registers.Rows.ExtractMisplacedRows(firstPartition, lastPartition));
        }
    }

    /// <inheritdoc cref="HintWriter.Rebuild"/>
    public void RebuildHints() => _hints.Rebuild();

    /// <inheritdoc cref="ReceiptTable.Rebuild"/>
    public void RebuildReceipts() => _receipts.Rebuild(PutReceipts);

    public void PutReceipts(IEnumerable<StoredReceipt> receipts)
    {
        foreach (var receipt in receipts)
        {
            _file.Filters.Receipts.Add(receipt.Position);
            _file.Filters.Receipts.Add(RowFilters.HashOf(receipt.Key));
            TrackWrittenBytes(_receipts.Put(receipt));
        }
    }

    /// <summary>
    /// Scans up to <paramref name="limit"/> receipts after the cursor <paramref name="after"/>, and
    /// deletes the expired ones. Implements <see cref="IReceiptStore.DeleteExpiredAsync"/>.
    /// </summary>
    /// <returns>The cursor for the next call; null after the last page.</returns>
    public ReceiptKey? DeleteExpiredReceipts(ReceiptKey after, int limit, (long FromMs, long ToMs) retained)
    {
        var last = _receipts.LastKeyOfPage(after, limit);
        var deleted = _receipts.DeleteExpired(after, last ?? new(ulong.MaxValue, ulong.MaxValue), retained);
        if (deleted > 0)
        {
            TrackWrittenBytes(0);
        }

        return last;
    }

    /// <inheritdoc cref="HintWriter.Change"/>
    public StoredRecord? ChangeHint(string ownerId, Key key, RecordChange change) => _hints.Change(ownerId, key, change);

    public void WriteMetadata(string name, byte[] value)
    {
        _metadata.Put(name, value);
        TrackWrittenBytes(value.Length);
    }

    public void FinalizeUpgrade(string name, byte[] value)
    {
        WriteMetadata(name, value);
        SqliteSchema.FinalizeUpgrade(_connection);
    }

    public void WriteGeneration(ulong generation)
    {
        SqliteSchema.WriteGeneration(_connection, generation);
        TrackWrittenBytes(sizeof(ulong));
    }

    /// <summary>
    /// Persists the number of the oldest write-ahead log that is not yet flushed to the database; 0 for none. Crash recovery starts with
    /// that log.
    /// </summary>
    public void WriteOldestUnflushedLogNumber(ulong number)
    {
        SqliteSchema.WriteOldestUnflushedLogNumber(_connection, number);
        TrackWrittenBytes(sizeof(ulong));
    }

    /// <summary>Runs one step of the incremental vacuum, if the file has too many free pages.</summary>
    /// <param name="isTimeUp">Ends the step early.</param>
    /// <returns>True if pages were released, so that the caller should call again.</returns>
    public bool TryRunVacuumStep(Func<bool> isTimeUp)
    {
        var hasShrunk = _shrinker.TryRunVacuumStep(isTimeUp);
        HasWritten |= hasShrunk;
        return hasShrunk;
    }

    /// <summary>Checkpoints SQLite's write-ahead log and closes the connection. Call it after all reads have finished.</summary>
    public void Dispose()
    {
        _shrinker.Dispose();
        _connection.Dispose();
    }

    private void TrackWrittenBytes(int sizeBytes)
    {
        HasWritten = true;
        WrittenSizeBytes += sizeBytes;
    }
}
