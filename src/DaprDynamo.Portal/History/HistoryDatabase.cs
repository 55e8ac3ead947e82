using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Portal.History;

/// <summary>
/// Runs one read or write at a time on the history database, and keeps it within its quotas. History is never worth stopping the portal
/// for, so storage errors are not thrown: they are logged and appear in <see cref="Retention"/>. Only writes wait for a hanging disk.
/// Thread-safe.
/// </summary>
internal sealed class HistoryDatabase : IDisposable
{
    private const int MaxEntriesBetweenTrims = 1000;
    private const int MaxBytesBetweenTrims = 4 * 1024 * 1024;
    private const string CorruptProblem = "The history file was corrupt, so earlier history is lost.";
    private const string UnavailableProblem = "The data directory is not writable, or another portal uses it. See the portal's log.";
    private const string NewerProblem = "A later release wrote the history file, so this portal does not use it.";
    private const string FailingProblem = "The latest history cannot be saved: the disk is full or failing. See the portal's log.";

    private static readonly TimeSpan TrimInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RecoveryDelay = TimeSpan.FromSeconds(30);

    private readonly DiskGate _gate;
    private readonly TimeSpan _duration;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private HistoryFile? _file;

    // The first operation sets the table, and the gate runs no other operation before it.
    private EntryTable _table = null!;
    private (long Entries, long Bytes, DateTimeOffset At) _lastTrim;
    private volatile bool _isDisposed;
    private volatile bool _isOnDisk;
    private volatile string? _openProblem;
    private volatile bool _isFailing;
    private long _lastFailureTimestamp;
    private long _oldestSnapshotTicks;
    private long _droppedRecords;

    internal HistoryDatabase(PortalOptions options, TimeProvider time, ILogger logger)
    {
        _duration = options.HistoryDuration;
        _time = time;
        _logger = logger;
        _gate = new DiskGate("History", time, logger);
        _isOnDisk = options.HistoryHours != 0;

        // If the disk hangs, the portal starts without history, and the database opens as soon as the disk responds.
        _gate.RunUnlessStalledAsync(() => Open(options.EffectiveDataDirectory), usesDisk: true, CancellationToken.None)
            .GetAwaiter().GetResult();
    }

    internal HistoryRetention Retention => new(_duration, _isOnDisk)
    {
        Problem = _isFailing ? FailingProblem : _openProblem,
        IsUnavailable = _gate.IsStalled,
        DroppedRecords = Interlocked.Read(ref _droppedRecords),
    };

    /// <summary>Reports each change of <see cref="HistoryRetention.IsUnavailable"/>.</summary>
    internal IChangeSource AvailabilityChanges => _gate;

    /// <summary>The time of the current cluster's oldest snapshot; null if there is none.</summary>
    internal DateTimeOffset? OldestSnapshotTime =>
        Interlocked.Read(ref _oldestSnapshotTicks) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    public void Dispose()
    {
        // If the disk hangs, leave the database open rather than block the shutdown. SQLite recovers at the next start.
        _isDisposed = true;
        _gate.RunUnlessStalledAsync(Close, _isOnDisk, CancellationToken.None).GetAwaiter().GetResult();

        bool Close()
        {
            _table.Dispose();
            _file?.Dispose();
            return true;
        }
    }

    /// <summary>Counts traces or events that should have been stored, but were not.</summary>
    internal void CountDropped(long records) => Interlocked.Add(ref _droppedRecords, records);

    /// <summary>
    /// Runs a query. It blocks all other use of the database, so decode the entries afterwards. It may run on another thread, and may
    /// continue after this method has returned, so it must not use the caller's mutable state.
    /// </summary>
    /// <returns>The query's result; the type's default value if the database failed or the disk hangs.</returns>
    internal Task<T?> ReadAsync<T>(Func<EntryTable, T> query, CancellationToken cancellationToken) =>
        _gate.RunUnlessStalledAsync(() => Read(query), _isOnDisk, cancellationToken);

    /// <summary>Makes changes in one transaction.</summary>
    /// <param name="change">Makes the changes.</param>
    /// <param name="onCommitted">Runs after the commit, before any query can see the changes.</param>
    /// <returns>False if the database failed, and nothing was changed.</returns>
    internal Task<bool> WriteAsync(Action<EntryTable> change, Action? onCommitted = null) =>
        _gate.RunAsync(() => !_isDisposed && Write(change, onCommitted), _isOnDisk);

    /// <summary>Moves the stored times by a jump of the portal's clock, before a trim could mistake the entries for expired.</summary>
    /// <param name="jump">The size of the jump; negative if the clock was set back.</param>
    /// <param name="shiftOtherTimes">Runs while no query does, even if the database fails.</param>
    internal Task ShiftTimesAsync(TimeSpan jump, Action shiftOtherTimes) => _gate.RunAsync(
        () =>
        {
            shiftOtherTimes();
            var now = _time.GetUtcNow();
            _lastTrim = (_table.InsertedEntries, _table.InsertedBytes, now);
            return !_isDisposed && Write(table => table.ShiftTimes(jump, now));
        },
        _isOnDisk);

    // SQLITE_ERROR counts too: the statements are fixed, so it means that the file does not have the schema that its version claims.
    private static bool IsCorruption(SqliteException failure) =>
        failure.SqliteErrorCode is SQLitePCL.raw.SQLITE_CORRUPT or SQLitePCL.raw.SQLITE_NOTADB or SQLitePCL.raw.SQLITE_ERROR;

    /// <returns>False if the database is open, but its first write has failed.</returns>
    private bool Open(string directory)
    {
        if (!_isOnDisk)
        {
            DeleteEarlierFile(directory);
        }

        _table = _isOnDisk ? OpenFileOrMemory(directory) : HistoryFile.OpenInMemory();

        // Trim now, so that pages never show what expired while the portal was stopped.
        return Write(static _ => { });
    }

    private T? Read<T>(Func<EntryTable, T> query)
    {
        try
        {
            return _isDisposed ? default : query(_table);
        }
        catch (SqliteException failure)
        {
            HandleFailure(failure);
            return default;
        }
    }

    private bool Write(Action<EntryTable> change, Action? onCommitted = null)
    {
        var isCommitted = false;
        try
        {
            // Trim first, so that a full database frees pages for the change.
            TrimIfDue();
            var insertedBefore = _table.InsertedEntries;
            _table.InTransaction(() => change(_table));
            isCommitted = true;
            onCommitted?.Invoke();

            // Only an insert shows that the disk has space again. A full disk still accepts some small ones, so wait for failures to stop.
            var hasRecovered = _table.InsertedEntries > insertedBefore && _time.GetElapsedTime(_lastFailureTimestamp) >= RecoveryDelay;
            _isFailing &= !hasRecovered;
            Interlocked.Exchange(ref _oldestSnapshotTicks, _table.FindOldestTime(EntryKind.Snapshot)?.UtcTicks ?? 0);
        }
        catch (SqliteException failure)
        {
            HandleFailure(failure);
        }

        return isCommitted;
    }

    private void TrimIfDue()
    {
        var now = _time.GetUtcNow();
        var isDue = (now - _lastTrim.At).Duration() >= TrimInterval
            || _table.InsertedEntries - _lastTrim.Entries >= MaxEntriesBetweenTrims
            || _table.InsertedBytes - _lastTrim.Bytes >= MaxBytesBetweenTrims;
        if (!isDue)
        {
            return;
        }

        _lastTrim = (_table.InsertedEntries, _table.InsertedBytes, now);
        foreach (var quota in EntryQuota.ForAllKinds(_duration, _isOnDisk))
        {
            _table.InTransaction(() => _table.Trim(quota, now));
        }
    }

    private void HandleFailure(SqliteException failure)
    {
        _lastFailureTimestamp = _time.GetTimestamp();
        if (IsCorruption(failure) && _file is not null && !_table.HasDiskFailed())
        {
            var clusterId = _table.ClusterId;
            _table.Dispose();
            _table = OpenOrUseMemory(() => ReplaceCorruptFile(failure));
            _table.ClusterId = clusterId;
            _lastTrim = default;
            Interlocked.Exchange(ref _oldestSnapshotTicks, 0);
        }
        else if (!_isFailing)
        {
            _isFailing = true;
            _logger.LogWarning("Failed to use the history database; retrying: {Failure}", failure.Message);
        }
    }

    private EntryTable OpenFileOrMemory(string directory) => OpenOrUseMemory(() =>
    {
        _file = new HistoryFile(directory);
        try
        {
            return _file.Open();
        }
        catch (SqliteException failure) when (IsCorruption(failure))
        {
            return ReplaceCorruptFile(failure);
        }
    });

    private EntryTable? ReplaceCorruptFile(SqliteException failure)
    {
        _logger.LogWarning("Replacing the corrupt {File} with an empty one: {Failure}", HistoryFile.FileName, failure.Message);
        _file!.Delete();
        _openProblem = CorruptProblem;
        return _file.Open();
    }

    /// <summary>Returns the database on disk, or one in memory if the file cannot be used.</summary>
    /// <param name="openFile">Opens the file. It returns null if a later release wrote the file.</param>
    private EntryTable OpenOrUseMemory(Func<EntryTable?> openFile)
    {
        try
        {
            if (openFile() is { } table)
            {
                return table;
            }

            _openProblem = NewerProblem;
            _logger.LogWarning("Keeping history in memory only, because a later release wrote {File}", HistoryFile.FileName);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SqliteException)
        {
            _openProblem = UnavailableProblem;
            _logger.LogWarning(
                "Keeping history in memory only. Give each portal its own writable Portal:DataDirectory. {Failure}", failure.Message);
        }

        _file?.Dispose();
        _file = null;
        _isOnDisk = false;
        return HistoryFile.OpenInMemory();
    }

    /// <summary>Deletes the file of a run that kept history on disk, because nothing would expire its entries anymore.</summary>
    private void DeleteEarlierFile(string directory)
    {
        if (!File.Exists(Path.Combine(directory, HistoryFile.FileName)))
        {
            return;
        }

        try
        {
            using var file = new HistoryFile(directory);
            file.Delete();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _logger.LogWarning(
                "Failed to delete {File}, although Portal:HistoryHours is 0: {Failure}", HistoryFile.FileName, failure.Message);
        }
    }
}
