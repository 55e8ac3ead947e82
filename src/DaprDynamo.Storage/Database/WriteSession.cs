using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// The one connection that writes, and the transaction on it. Changes read what the changes before them in the same
/// transaction wrote. Used by one thread at a time; only <see cref="CommittedHints"/> may be read by others.
/// </summary>
internal sealed class WriteSession : IWriteSession
{
    private readonly SqliteConnection _connection;
    private readonly SqliteFile _file;
    private readonly ILogger _logger;
    private readonly RecordTable _records;
    private readonly RegisterTable _registers;
    private readonly ReceiptTable _receipts;
    private readonly HintTable _hints;
    private readonly MetadataTable _metadata;
    private readonly CountTable _countTable;
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;
    private readonly SqliteStatement _rollback;
    private readonly UnusedPages _unused;
    private RecordCounts _recordCounts;
    private RecordCounts _committedRecords;
    private bool _isShrinking;
    private HintCounts _hintCounts;
    private HintCounts _committedHints;

    public WriteSession(SqliteConnection connection, PartitionSpace space, SqliteFile file, RecordCounts records, HintCounts hints, ILogger logger)
    {
        _connection = connection;
        _file = file;
        _logger = logger;
        _recordCounts = _committedRecords = records;
        _hintCounts = _committedHints = hints;
        _records = new(connection, space, file.Faults);
        _registers = new(connection, space);
        _receipts = new(connection);
        _hints = new(connection, file.Faults);
        _metadata = new(connection, file.Faults);
        _countTable = new(connection);
        // Deferred: a transaction that only reads never touches the disk, not even for a lock.
        _begin = new(connection, "BEGIN DEFERRED");
        _commit = new(connection, "COMMIT");
        _rollback = new(connection, "ROLLBACK");
        _unused = new(connection);
    }

    /// <summary>The hints as of the last commit.</summary>
    public HintCounts CommittedHints => Volatile.Read(ref _committedHints);

    /// <inheritdoc/>
    public long WrittenSizeBytes { get; private set; }

    /// <inheritdoc/>
    public bool HasWritten { get; private set; }

    // SQLite itself ends a transaction on some errors.
    private bool IsOpen => raw.sqlite3_get_autocommit(_connection.Handle) == 0;

    public void Begin()
    {
        WrittenSizeBytes = 0;
        HasWritten = false;
        _recordCounts = _committedRecords;
        _hintCounts = _committedHints;
        _begin.Run();
    }

    /// <inheritdoc/>
    public void Commit()
    {
        if (HasWritten)
        {
            _countTable.Put(_committedRecords, _recordCounts);
            _countTable.Put(_committedHints, _hintCounts);
        }

        _commit.Run();
        _committedRecords = _recordCounts;
        Volatile.Write(ref _committedHints, _hintCounts);
    }

    /// <inheritdoc/>
    public void Rollback()
    {
        if (IsOpen)
        {
            _rollback.Run();
        }
    }

    /// <inheritdoc/>
    public bool CanGoOnAfter(Exception error) => error is not SqliteException && IsOpen;

    /// <inheritdoc/>
    public Exception FailureOf(Exception error) => _file.Faults.FailureOf(error);

    /// <summary>
    /// Empties SQLite's write-ahead log when it is large. SQLite moves it into the database every thousand pages by itself, but starts it
    /// over only at a moment without reads. Where reads overlap without end, such a moment must be made. On a full disk the log is what
    /// takes up room needlessly: once emptied, changes that only overwrite can go on. And a file becomes shorter only when the log is moved into it.
    /// </summary>
    public void Maintain(Exception? failure)
    {
        try
        {
            var isTooLarge = HasWritten && _file.WalSizeBytes > _file.MaxWalSizeBytes;
            var isShrunk = _isShrinking && !HasWritten;
            _isShrinking &= !isShrunk;
            if ((isTooLarge || isShrunk || failure is StoreFullException) && !SqliteFile.Checkpoint(_connection))
            {
                _logger.LogWarning("Failed to truncate the write-ahead log of {File}, because a long-running read is still using the log",
                    _file.Faults.File);
            }
        }
        catch (SqliteException error)
        {
            _logger.LogWarning(error, "Failed to truncate the write-ahead log of {File}; retrying after the next commit", _file.Faults.File);
        }
    }

    /// <summary>Writes what is known of some keys, and how many records there are then.</summary>
    public void PutKeys(IEnumerable<KeyValuePair<Key, KnownKey>> keys, RecordCounts counts)
    {
        foreach (var (key, known) in keys)
        {
            if (known.Record is { } record)
            {
                Wrote(_records.Put(key, record));
            }
            else if (known.HasRecord)
            {
                _records.Remove(key);
                Wrote(0);
            }

            if (known.Register is { } register)
            {
                Wrote(_registers.Put(key, register));
            }
            else if (known.HasRegister)
            {
                _registers.Remove(key);
                Wrote(0);
            }
        }

        _recordCounts = counts;
    }

    public void PutReceipts(IEnumerable<StoredReceipt> receipts)
    {
        foreach (var receipt in receipts)
        {
            Wrote(_receipts.Put(receipt));
        }
    }

    /// <summary>See <see cref="IReceiptStore.DeleteExpiredAsync"/>.</summary>
    public ReceiptKey? DeleteExpiredReceipts(ReceiptKey after, int limit, (long FromMs, long ToMs) retained)
    {
        var last = _receipts.LastKeyOfPage(after, limit);
        var deleted = _receipts.DeleteExpired(after, last ?? new(ulong.MaxValue, ulong.MaxValue), retained);
        if (deleted > 0)
        {
            Wrote(0);
        }

        return last;
    }

    public StoredRecord? ChangeHint(string ownerId, Key key, RecordChange change)
    {
        var hint = FindHint(ownerId, key);
        var after = change(hint?.Record);
        if (ReferenceEquals(hint?.Record, after))
        {
            return after;
        }

        if (after is null)
        {
            _hints.Remove(ownerId, hint!.Sequence);
            _hintCounts = _hintCounts.WithRemoved(ownerId);
            Wrote(0);
        }
        else if (hint is null)
        {
            var counts = _hintCounts.WithAdded(ownerId);
            Wrote(_hints.Put(ownerId, new Hint(counts.LastSequence, key, after), isNew: true));
            _hintCounts = counts;
        }
        else
        {
            Wrote(_hints.Put(ownerId, hint with { Record = after }, isNew: false));
        }

        return after;
    }

    public void WriteMetadata(string name, byte[] value)
    {
        _metadata.Put(name, value);
        Wrote(value.Length);
    }

    public void WriteGeneration(ulong generation)
    {
        SqliteSchema.WriteGeneration(_connection, generation);
        Wrote(sizeof(ulong));
    }

    /// <summary>Writes down which log holds the first changes that are not in the tables; 0 for none.</summary>
    public void WriteFirstLog(ulong number)
    {
        SqliteSchema.WriteFirstLog(_connection, number);
        Wrote(sizeof(ulong));
    }

    /// <summary>Makes the file shorter when much of it is unused: by a little at once.</summary>
    /// <returns>Whether there is more to be done.</returns>
    public bool Shrink()
    {
        if (!_unused.TryRelease())
        {
            return false;
        }

        _isShrinking = true;
        Wrote(0);
        return true;
    }

    /// <summary>Moves the write-ahead log into the database and closes the connection: when no read is left.</summary>
    public void Dispose()
    {
        try
        {
            SqliteFile.Checkpoint(_connection);
        }
        catch (SqliteException error)
        {
            // Nothing is lost: the next opening goes on from the log.
            _logger.LogWarning(error, "Failed to truncate the write-ahead log of {File}; retrying at the next start", _file.Faults.File);
        }

        _records.Dispose();
        _registers.Dispose();
        _receipts.Dispose();
        _hints.Dispose();
        _metadata.Dispose();
        _countTable.Dispose();
        _begin.Dispose();
        _commit.Dispose();
        _rollback.Dispose();
        _unused.Dispose();
        _connection.Dispose();
    }

    // One that cannot be read counts as none, and makes room for the next. Damage met while reading, with nothing written yet, is the
    // trouble of one change; while writing, of them all.
    private Hint? FindHint(string ownerId, Key key)
    {
        try
        {
            return _hints.Find(ownerId, key);
        }
        catch (SqliteException error) when (StoreFaults.SaysDamaged(error))
        {
            throw _file.Faults.Of(error);
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            _hints.Remove(ownerId, key);
            _hintCounts = _hintCounts.WithRemoved(ownerId);
            Wrote(0);
            return null;
        }
    }

    private void Wrote(int sizeBytes)
    {
        HasWritten = true;
        WrittenSizeBytes += sizeBytes;
    }
}
