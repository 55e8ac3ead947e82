using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Log;

/// <summary>Writes the memtables of <see cref="WriteAheadLog"/> to the database in throttled chunks.</summary>
internal sealed class MemTableFlusher(
    LogFiles files, GroupCommitWriter<WriteSession> databaseWriter, ThrottledVacuum vacuum, TimeProvider time)
{
    // The maximum number of keys in one chunk of a memtable flush. Flushes pause between chunks, because all replicas of a key fill their
    // logs at the same time. Without pauses, the flushes would saturate the CPUs of all those replicas together, and delay every request.
    private const int MaxKeysPerFlushChunk = 128;
    private const int MaxKeysPerIndexChunk = 512;
    private const int MaxReceiptsPerFlushChunk = 1024;
    private const int MaxFlushChunkSizeBytes = 256 * 1024;

    // The used fractions of the current log at which a flush aims to have written all records, and then also the key index.
    private const double RecordsDueAtFraction = 0.7;
    private const double IndexDueAtFraction = 0.9;
    private static readonly TimeSpan ThrottleDelay = TimeSpan.FromMilliseconds(15);

    private long _flushedChunkCount;

    /// <summary>The number of chunks (size-limited groups of entries) that memtable flushes have written to the database.</summary>
    public long FlushedChunkCount => Interlocked.Read(ref _flushedChunkCount);

    /// <summary>Writes a full memtable to the database, and then records there that the memtable's log is no longer needed.</summary>
    /// <param name="full">The memtable of the previous log.</param>
    /// <param name="stopThrottling">Completes when a commit is waiting for the flush, which then continues without pauses.</param>
    public async Task FlushAsync(MemTable full, Task stopThrottling)
    {
        var keyCount = full.KeyCount;
        var flushed = 0;
        foreach (var keys in full.EnumerateInChunks(MaxKeysPerFlushChunk, MaxFlushChunkSizeBytes))
        {
            await WriteChunkAsync(session => session.WriteRecordsAndRegisters(keys, full.StoreRecordCounts!)).ConfigureAwait(false);
            flushed += keys.Count;
            var dueAtFraction = RecordsDueAtFraction * flushed / keyCount;
            await vacuum.ReleaseExcessAsync(() => IsEarly(dueAtFraction, stopThrottling), pause => PauseAsync(pause, stopThrottling))
                .ConfigureAwait(false);
            await PauseIfEarlyAsync(dueAtFraction, stopThrottling).ConfigureAwait(false);
        }

        // Write the key index after all records, because a rebuild that is in progress copies records to the index. In the opposite
        // order, it could overwrite a new index entry with an old record.
        var indexed = 0;
        foreach (var keys in full.ListRecordsInKeyOrder().Chunk(MaxKeysPerIndexChunk))
        {
            await WriteChunkAsync(session => session.WriteKeyIndex(keys)).ConfigureAwait(false);
            indexed += keys.Length;
            var dueAtFraction = double.Lerp(RecordsDueAtFraction, IndexDueAtFraction, (double)indexed / keyCount);
            await PauseIfEarlyAsync(dueAtFraction, stopThrottling).ConfigureAwait(false);
        }

        foreach (var receipts in full.EnumerateReceiptsInOrder().Chunk(MaxReceiptsPerFlushChunk))
        {
            await WriteChunkAsync(session => session.PutReceipts(receipts)).ConfigureAwait(false);
        }

        await databaseWriter.WriteAsync(session => session.WriteOldestUnflushedLogNumber(files.CurrentLogNumber), CancellationToken.None)
            .ConfigureAwait(false);
    }

    private async Task WriteChunkAsync(Action<WriteSession> write)
    {
        await databaseWriter.WriteAsync(write, CancellationToken.None).ConfigureAwait(false);
        Interlocked.Increment(ref _flushedChunkCount);
    }

    // A flush waits only while it is ahead of new writes, which means that the current log has not yet reached the given used fraction.
    // This pacing lets the flush finish before the current log is full.
    private bool IsEarly(double dueAtFraction, Task stopThrottling) => files.UsedFraction < dueAtFraction && !stopThrottling.IsCompleted;

    private Task PauseIfEarlyAsync(double dueAtFraction, Task stopThrottling) =>
        IsEarly(dueAtFraction, stopThrottling) ? PauseAsync(ThrottleDelay, stopThrottling) : Task.CompletedTask;

    private async Task PauseAsync(TimeSpan pause, Task stopThrottling) =>
        await stopThrottling.WaitAsync(pause, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
