using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Memory;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The write-ahead log and memtables in front of SQLite, which together form a two-level log-structured merge tree.
/// <para>
/// SQLite has its own write-ahead log, but that one logs whole pages: every commit updates the B-tree and writes each page that it touched.
/// Those transactions were 30 % of the cost of a put. Here a commit is one short append and one fsync, which made a put a fifth cheaper.
/// Each key then reaches SQLite once per flush, however often it was written, and in the table's order.
/// </para>
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>A commit appends a batch to the current log and applies it to the current memtable.</item>
/// <item>When the log is full, the next one starts, and the full memtable is flushed to the database in throttled chunks.</item>
/// <item>After the flush, the database stores the next log's number, which frees the old log's file.</item>
/// <item>If the next log fills up before the flush has finished, commits wait, and the flush continues unthrottled.</item>
/// <item>After a crash, the logs are replayed into a memtable, which is flushed as in steps 2 and 3.</item>
/// </list>
/// If the disk or the database is nearly full, commits go directly to the database, so that every acknowledged write is sure to fit. Reads
/// are thread-safe. All other members are called only by the record writer's thread.
/// </remarks>
/// <param name="files">The log files.</param>
/// <param name="recovered">The recovered batches; empty after a clean shutdown.</param>
/// <param name="databaseWriter">Writes to the database.</param>
/// <param name="vacuum">Returns the space that a flush frees.</param>
/// <param name="freeSpace">Checks that the database has space for a flush.</param>
/// <param name="time">Measures the pauses of a flush.</param>
/// <param name="logger">Receives failures to flush the logs at shutdown.</param>
internal sealed class WriteAheadLog(
    LogFiles files,
    IReadOnlyList<LogBatch> recovered,
    GroupCommitWriter<WriteSession> databaseWriter,
    ThrottledVacuum vacuum,
    FreeSpaceCheck freeSpace,
    PartitionSpace space,
    TimeProvider time,
    ILogger logger)
{
    // The space that the current memtable's deletes must free in the database for it to be flushed before its log is full.
    private const long MinFreedSizeBytesForEarlyFlush = 1024 * 1024;

    // The calls of StartFlushIfDue without a commit after which the memtable is flushed anyway. Until then, the database keeps the rows
    // that the memtable has deleted, and the memtable's receipts cannot expire.
    private const int IdleChecksBeforeFlush = 4;

    private readonly MemTableFlusher _flusher = new(files, databaseWriter, vacuum, time);
    private MemTablePair _memTables = new(new MemTable(space), BeingFlushed: files.CurrentLogNumber != 0 ? Replay(recovered, space) : null);
    private Task _flushTask = Task.CompletedTask;
    private TaskCompletionSource _stopFlushThrottlingSignal = new();
    private bool _mustFlushRecoveredLogs = files.CurrentLogNumber != 0;
    private long _currentLogGrowthSizeBytes;
    private long _checksSinceLastAppend;

    /// <summary>The key ranges that listings may skip. Every commit passes through this class, which keeps them valid.</summary>
    public ExpiredRanges ExpiredRanges { get; } = new();

    /// <summary>
    /// The indexes of values. Their terms count toward a log's size, which bounds the time and the disk space that its flush needs.
    /// </summary>
    public ImmutableArray<IndexDefinition> ValueIndexes { get; set; } = [];

    /// <summary>The size of the log files, in bytes.</summary>
    public long SizeBytes => files.SizeBytes;

    /// <summary>The number of chunks (size-limited groups of entries) that memtable flushes have written to the database.</summary>
    public long FlushedChunkCount => _flusher.FlushedChunkCount;

    /// <summary>How long recent commits took to become durable.</summary>
    public RecentDurations FsyncDurations => files.FsyncDurations;

    /// <summary>The disk failure that blocks all record changes until a restart; null while the disk works.</summary>
    public StoreCorruptException? FsyncFailure => files.FsyncFailure;

    /// <summary>
    /// The memtables, newest first. Read them before the database: a memtable is dropped only after it is flushed, so in this order a
    /// concurrent flush cannot hide an entry.
    /// </summary>
    public MemTable[] MemTables => Volatile.Read(ref _memTables) switch
    {
        { BeingFlushed: { } full } tables => [tables.Current, full],
        var tables => [tables.Current],
    };

    /// <summary>Looks up a key in the memtables. Call it before reading the database, or a concurrent flush could hide the key.</summary>
    public CachedKeyState Find(Key key)
    {
        var tables = Volatile.Read(ref _memTables);
        return tables.Current.Find(key).OverlayOn(tables.BeingFlushed?.Find(key) ?? default);
    }

    /// <summary>
    /// Returns the memtable entries of a partition whose keys are greater than <paramref name="after"/>; all if it is null.
    /// </summary>
    public IReadOnlyDictionary<Key, CachedKeyState> GetMemTableEntriesAfter(int partition, Key? after)
    {
        var tables = Volatile.Read(ref _memTables);
        var keys = new Dictionary<Key, CachedKeyState>();
        tables.BeingFlushed?.CopyPartitionEntriesTo(keys, partition, after);
        tables.Current.CopyPartitionEntriesTo(keys, partition, after);
        return keys;
    }

    /// <summary>Writes the changes of one commit, and returns when they are durable.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    public void Write(LogChanges changes)
    {
        if (FsyncFailure is { } failure)
        {
            throw failure;
        }

        ExpiredRanges.BeginCommit(changes.Keys);
        try
        {
            var isLogged = TryAppend(changes);
            if (!isLogged)
            {
                FlushAll();
                Wait(databaseWriter.WriteAsync(changes.WriteTo, CancellationToken.None));
            }
        }
        finally
        {
            ExpiredRanges.EndCommit();
        }
    }

    /// <summary>Repairs a table between two flushes. It starts no flush, because the corrupt key would mislead those writes.</summary>
    public void Repair(CorruptKeyException corruption)
    {
        if (FsyncFailure is { } failure)
        {
            throw failure;
        }

        FinishFlush();
        Wait(databaseWriter.WriteAsync(corruption.Repair, CancellationToken.None));
        logger.LogWarning("Found a corrupt key or checksum in the database, and repaired the affected rows. Check the disk");
    }

    /// <summary>
    /// Starts a flush in the background if the logs hold deletes that would free space in the database, or if writes have stopped. Call it
    /// periodically. Does nothing while a flush is running, or after one has failed.
    /// </summary>
    public void StartFlushIfDue()
    {
        _checksSinceLastAppend++;
        if (!_flushTask.IsCompletedSuccessfully || FsyncFailure is not null)
        {
            return;
        }

        var isIdle = _checksSinceLastAppend >= IdleChecksBeforeFlush && _memTables.Current.StoreRecordCounts is not null;
        if (_memTables.BeingFlushed is not null)
        {
            // The memtable was recovered after a crash, so it is unknown how much space it frees.
            StartThrottledFlush();
        }
        else if (isIdle || _currentLogGrowthSizeBytes <= -MinFreedSizeBytesForEarlyFlush)
        {
            Rotate();
        }
    }

    /// <summary>Flushes the logs and deletes them. If the flush fails, the logs remain for recovery at the next start.</summary>
    public void Close()
    {
        try
        {
            if (files.CurrentLogNumber != 0)
            {
                FlushAll();
                Wait(databaseWriter.WriteAsync(session => session.WriteOldestUnflushedLogNumber(0), CancellationToken.None));
                files.Delete();
            }
        }
        catch (Exception error) when (error is StoreException or IOException or UnauthorizedAccessException)
        {
            logger.LogWarning(
                "Failed to move the writes from the write-ahead logs into the database; the next start recovers them from the logs: "
                + "{Reason}",
                error.Message);
        }
        finally
        {
            files.Dispose();
        }
    }

    private static MemTable Replay(IReadOnlyList<LogBatch> batches, PartitionSpace space)
    {
        var table = new MemTable(space);
        foreach (var batch in batches)
        {
            var keys = new Dictionary<Key, CachedKeyState>(batch.Keys.Count);
            foreach (var (key, changed) in batch.Keys)
            {
                keys[key] = changed.OverlayOn(keys.GetValueOrDefault(key));
            }

            table.Put(new(keys, [.. batch.Receipts], batch.Counts));
        }

        return table;
    }

    private bool TryAppend(LogChanges changes)
    {
        var termsSizeBytes = EstimateTermsSizeBytes(changes);
        var sizeBytes = LogBatch.SizeBytesOf(changes) + termsSizeBytes;
        if (sizeBytes > files.MaxLogSizeBytes || !freeSpace.HasEnoughSpace)
        {
            return false;
        }

        if (files.CurrentLogNumber == 0)
        {
            var isStarted = TryStartFirstLog();
            if (!isStarted)
            {
                return false;
            }
        }

        if (_mustFlushRecoveredLogs)
        {
            // Flush the recovered batches to the database before the first append. After crash recovery, both log files may hold unflushed
            // batches, so neither may be overwritten yet.
            FinishFlush();
            _mustFlushRecoveredLogs = false;
        }

        if (!files.HasSpaceFor(sizeBytes))
        {
            Rotate();
        }

        var appended = changes with { Logged = _memTables.Current };
        if (!files.TryAppend(appended, (int)LogBatch.SizeBytesOf(appended)))
        {
            return false;
        }

        files.Reserve(termsSizeBytes);
        _memTables.Current.Put(changes);
        _currentLogGrowthSizeBytes += changes.GrowthSizeBytes;
        _checksSinceLastAppend = 0;
        return true;
    }

    private long EstimateTermsSizeBytes(LogChanges changes)
    {
        var sizeBytes = 0L;
        foreach (var index in ValueIndexes)
        {
            foreach (var (key, state) in changes.Keys)
            {
                sizeBytes += state.IsRecordCached && index.Covers(key) ? TermTable.SizeBytesOf(key) : 0;
            }
        }

        return sizeBytes;
    }

    private bool TryStartFirstLog()
    {
        ulong number;
        try
        {
            number = files.Create();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        // Write the new log's sequence number to the database before appending to that log, because crash recovery replays only the logs
        // that the database refers to.
        Wait(databaseWriter.WriteAsync(session => session.WriteOldestUnflushedLogNumber(number), CancellationToken.None));
        files.StartLog(number);
        return true;
    }

    private void FlushAll()
    {
        FinishFlush();
        if (_memTables.Current.StoreRecordCounts is not null)
        {
            Rotate();
            FinishFlush();
        }
        else if (files.HasLastAppendFailed)
        {
            // The memtable is empty, but switch to a new log anyway. This log may contain a batch whose append failed, and crash recovery
            // would replay that batch over newer data.
            var next = files.CurrentLogNumber + 1;
            Wait(databaseWriter.WriteAsync(session => session.WriteOldestUnflushedLogNumber(next), CancellationToken.None));
            files.StartLog(next);
        }
    }

    private void Rotate()
    {
        FinishFlush();
        files.StartLog(files.CurrentLogNumber + 1);
        Volatile.Write(ref _memTables, new(new MemTable(space), BeingFlushed: _memTables.Current));
        _currentLogGrowthSizeBytes = 0;
        StartThrottledFlush();
    }

    private void StartThrottledFlush()
    {
        _stopFlushThrottlingSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _flushTask = FlushAsync(_stopFlushThrottlingSignal.Task);
    }

    // Waits until the previous log's memtable is in the database. A running flush continues without pauses, and a failed flush is retried.
    private void FinishFlush()
    {
        _stopFlushThrottlingSignal.TrySetResult();
        if (_flushTask.IsCompleted)
        {
            // Mark any failure of the previous flush as observed, to avoid an UnobservedTaskException. The retry below throws if the
            // problem persists.
            _ = _flushTask.Exception;
            _flushTask = FlushAsync(_stopFlushThrottlingSignal.Task);
        }

        Wait(_flushTask);
    }

    private async Task FlushAsync(Task stopThrottling)
    {
        if (_memTables.BeingFlushed is not { } full)
        {
            return;
        }

        await _flusher.FlushAsync(full, stopThrottling).ConfigureAwait(false);
        Volatile.Write(ref _memTables, _memTables with { BeingFlushed = null });
    }

    // Blocks until a database write completes. Blocking is acceptable, because the caller runs on the record writer's dedicated thread.
    private static void Wait(Task written) => written.GetAwaiter().GetResult();

    /// <summary>
    /// The two memtables: <c>Current</c> belongs to the current write-ahead log, and <c>BeingFlushed</c> belongs to the previous log.
    /// It is null once it has been flushed to the database.
    /// </summary>
    private sealed record MemTablePair(MemTable Current, MemTable? BeingFlushed);
}
