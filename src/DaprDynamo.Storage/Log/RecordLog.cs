using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// Takes what commits make of keys. It is written to a log, which is one short write and one sync, and kept in memory until it is in the
/// database: a log-structured merge tree of two levels. Records that are written often so reach the database once for many changes, and all
/// of them in its own order.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>A commit appends a batch to the log and puts what it says into the table in memory.</item>
/// <item>When the log is full, the next one begins, and the records of the full one are flushed: written to the database, some at once, with pauses.</item>
/// <item>When all are there, the database notes the number of the next log, and the file of the old one is free. If the database has much unused
/// room by now, it becomes shorter.</item>
/// <item>When the next log is full before that, commits wait, and the flush goes on without pauses.</item>
/// <item>After a crash the logs are read back into memory, and flushed as in steps 2 and 3.</item>
/// </list>
/// Where the disk or the database is nearly full, commits go straight to the database: nothing may be acknowledged that it then has no
/// room for. All but the reads is called by the one thread that changes records.
/// </remarks>
internal sealed class RecordLog
{
    // Nodes that hold the same records fill their logs at the same moment. Without pauses their flushes would take all processors together,
    // and every request would wait for them.
    private const int MaxPieceKeys = 128;
    private const int MaxPieceReceipts = 1024;
    private const int MaxPieceSizeBytes = 256 * 1024;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(15);

    private readonly LogFiles _files;
    private readonly GroupCommitWriter<WriteSession> _database;
    private readonly DatabaseRoom _room;
    private readonly PartitionSpace _space;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private Tables _tables;
    private Task _flush = Task.CompletedTask;
    private TaskCompletionSource _isAwaited = new();
    private bool _isRecovered;
    private long _flushedPieces;

    /// <summary>Goes on with what a crash has left in the logs.</summary>
    /// <param name="files">The logs.</param>
    /// <param name="recovered">What was in them; nothing after a stop in good order.</param>
    /// <param name="database">Writes to the database.</param>
    /// <param name="room">What is left in the database.</param>
    /// <param name="space">The partitions keys lie in.</param>
    /// <param name="time">Measures the pauses of a flush.</param>
    /// <param name="logger">Told when the logs cannot be emptied at the end.</param>
    public RecordLog(
        LogFiles files,
        IReadOnlyList<LogBatch> recovered,
        GroupCommitWriter<WriteSession> database,
        DatabaseRoom room,
        PartitionSpace space,
        TimeProvider time,
        ILogger logger)
    {
        (_files, _database, _room, _space, _time, _logger) = (files, database, room, space, time, logger);
        _isRecovered = files.Number != 0;
        _tables = new(new MemTable(space), Full: _isRecovered ? TableOf(recovered) : null);
    }

    /// <summary>What the logs take on disk, in bytes.</summary>
    public long SizeBytes => _files.SizeBytes;

    /// <summary>How many pieces flushes have written to the database so far.</summary>
    public long FlushedPieces => Interlocked.Read(ref _flushedPieces);

    /// <summary>Why no record can be changed before the next start; null while the disk works.</summary>
    public StoreDamagedException? Failure => _files.Failure;

    /// <summary>The memtables, newest first. Read them before the database, which has their content by the time they are dropped.</summary>
    public MemTable[] MemTables => Volatile.Read(ref _tables) switch
    {
        { Full: { } full } tables => [tables.Current, full],
        var tables => [tables.Current],
    };

    /// <summary>Finds what the logs know of a key. To be asked before the database, where everything is by the time it leaves them.</summary>
    public KnownKey Find(Key key)
    {
        var tables = Volatile.Read(ref _tables);
        return tables.Current.Find(key).Over(tables.Full?.Find(key) ?? default);
    }

    /// <summary>What the logs know of the keys of a partition that come after a key, or of all.</summary>
    public IReadOnlyDictionary<Key, KnownKey> After(int partition, Key? after)
    {
        var tables = Volatile.Read(ref _tables);
        var keys = new Dictionary<Key, KnownKey>();
        tables.Full?.CopyTo(keys, partition, after);
        tables.Current.CopyTo(keys, partition, after);
        return keys;
    }

    /// <summary>Writes what a commit has made of keys. It is on disk when the call returns.</summary>
    /// <exception cref="StoreException">It was not written.</exception>
    public void Write(LogChanges changes)
    {
        if (Failure is { } failure)
        {
            throw failure;
        }

        if (!TryAppend(changes))
        {
            FlushAll();
            Wait(_database.WriteAsync(changes.WriteTo, CancellationToken.None));
        }
    }

    /// <summary>Flushes everything and deletes the logs. What cannot be flushed stays in them for the next start.</summary>
    public void Close()
    {
        try
        {
            if (_files.Number != 0)
            {
                FlushAll();
                Wait(_database.WriteAsync(session => session.WriteFirstLog(0), CancellationToken.None));
                _files.Delete();
            }
        }
        catch (Exception error) when (error is StoreException or IOException or UnauthorizedAccessException)
        {
            _logger.LogWarning(
                "Failed to move the writes from the write-ahead logs into the database; the next start recovers them from the logs: "
                + "{Reason}",
                error.Message);
        }
        finally
        {
            _files.Dispose();
        }
    }

    private MemTable TableOf(IReadOnlyList<LogBatch> batches)
    {
        var table = new MemTable(_space);
        foreach (var batch in batches)
        {
            table.Put(batch.Keys, batch.Receipts, batch.Counts);
        }

        return table;
    }

    private bool TryAppend(LogChanges changes)
    {
        var sizeBytes = LogBatch.SizeBytesOf(changes);
        if (sizeBytes > _files.MaxLogSizeBytes || !_room.IsAmple || (_files.Number == 0 && !TryBegin()))
        {
            return false;
        }

        if (_isRecovered)
        {
            // Both files hold what is not in the database yet.
            FinishFlush();
            _isRecovered = false;
        }

        if (!_files.HasRoomFor(sizeBytes))
        {
            BeginNext();
        }

        if (!_files.TryAppend(changes, (int)sizeBytes))
        {
            return false;
        }

        _tables.Current.Put(changes.Keys, changes.Receipts, changes.Counts);
        return true;
    }

    private bool TryBegin()
    {
        ulong number;
        try
        {
            number = _files.Create();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        // First of all: nobody would look for a log that the database does not know of.
        Wait(_database.WriteAsync(session => session.WriteFirstLog(number), CancellationToken.None));
        _files.Begin(number);
        return true;
    }

    private void FlushAll()
    {
        FinishFlush();
        if (_tables.Current.Counts is not null)
        {
            BeginNext();
            FinishFlush();
        }
        else if (_files.HasRefusedBatch)
        {
            // There is nothing to flush, but after a crash the batch would be taken for the newest.
            var next = _files.Number + 1;
            Wait(_database.WriteAsync(session => session.WriteFirstLog(next), CancellationToken.None));
            _files.Begin(next);
        }
    }

    private void BeginNext()
    {
        FinishFlush();
        _files.Begin(_files.Number + 1);
        Volatile.Write(ref _tables, new(new MemTable(_space), Full: _tables.Current));
        _isAwaited = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _flush = FlushAsync(_isAwaited.Task);
    }

    // Waits for the flush under way, which makes no more pauses. One that has failed is begun again.
    private void FinishFlush()
    {
        _isAwaited.TrySetResult();
        if (_flush.IsCompleted)
        {
            // Looked at, so that a failure is not reported as unobserved: the next one says what is wrong.
            _ = _flush.Exception;
            _flush = FlushAsync(_isAwaited.Task);
        }

        Wait(_flush);
    }

    private async Task FlushAsync(Task isAwaited)
    {
        if (_tables.Full is not { } full)
        {
            return;
        }

        var flushed = 0;
        foreach (var keys in full.InPieces(MaxPieceKeys, MaxPieceSizeBytes))
        {
            await _database.WriteAsync(session => session.PutKeys(keys, full.Counts!), CancellationToken.None).ConfigureAwait(false);
            flushed += keys.Count;
            Interlocked.Increment(ref _flushedPieces);
            // No pause either when the next log fills so fast that it would be full first.
            if (flushed > _files.Fullness * full.Count)
            {
                await isAwaited.WaitAsync(Pause, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        foreach (var receipts in full.ReceiptPage(after: default, ulong.MaxValue, int.MaxValue).Chunk(MaxPieceReceipts))
        {
            await _database.WriteAsync(session => session.PutReceipts(receipts), CancellationToken.None).ConfigureAwait(false);
            Interlocked.Increment(ref _flushedPieces);
        }

        await _database.WriteAsync(session => session.WriteFirstLog(_files.Number), CancellationToken.None).ConfigureAwait(false);
        Volatile.Write(ref _tables, _tables with { Full = null });
        await ShrinkAsync(isAwaited).ConfigureAwait(false);
    }

    /// <summary>Gives room back that removed records took, until somebody waits for the next flush.</summary>
    private async Task ShrinkAsync(Task isAwaited)
    {
        try
        {
            for (var isShrinking = true; isShrinking && !isAwaited.IsCompleted;)
            {
                await _database.WriteAsync(session => { isShrinking = session.Shrink(); }, CancellationToken.None).ConfigureAwait(false);
                await isAwaited.WaitAsync(Pause, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (StoreException failure)
        {
            // All that is stored is there. The next flush tries again.
            _logger.LogWarning("Failed to shrink the database file: {Reason}", failure.Message);
        }
    }

    // The thread that changes records is there for nothing else.
    private static void Wait(Task written) => written.GetAwaiter().GetResult();

    /// <summary>What the log that is written says, and the one before it until that is in the database.</summary>
    private sealed record Tables(MemTable Current, MemTable? Full);
}
