using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Log;

/// <summary>Writes the memtables of <see cref="WriteAheadLog"/> to the database in throttled chunks, and vacuums it.</summary>
internal sealed class MemTableFlusher(LogFiles files, GroupCommitWriter<WriteSession> databaseWriter, TimeProvider time, ILogger logger)
{
    // The maximum number of keys in one chunk of a memtable flush. Flushes pause between chunks, because all replicas of a key fill their
    // logs at the same time. Without pauses, the flushes would saturate the CPUs of all those replicas together, and delay every request.
    private const int MaxKeysPerFlushChunk = 128;
    private const int MaxReceiptsPerFlushChunk = 1024;
    private const int MaxFlushChunkSizeBytes = 256 * 1024;
    private static readonly TimeSpan ThrottleDelay = TimeSpan.FromMilliseconds(15);

    private long _flushedChunkCount;

    /// <summary>The number of chunks (size-limited groups of entries) that memtable flushes have written to the database.</summary>
    public long FlushedChunkCount => Interlocked.Read(ref _flushedChunkCount);

    /// <summary>Writes a full memtable to the database, and then records there that the memtable's log is no longer needed.</summary>
    /// <param name="full">The memtable of the previous log.</param>
    /// <param name="stopThrottling">Completes when a commit is waiting for the flush, which then continues without pauses.</param>
    public async Task FlushAsync(MemTable full, Task stopThrottling)
    {
        var flushed = 0;
        foreach (var keys in full.EnumerateInChunks(MaxKeysPerFlushChunk, MaxFlushChunkSizeBytes))
        {
            await databaseWriter.WriteAsync(session =>
                session.WriteRecordsAndRegisters(keys, full.StoreRecordCounts!), CancellationToken.None).ConfigureAwait(false);
            flushed += keys.Count;
            Interlocked.Increment(ref _flushedChunkCount);
            // Pause only while the flush is ahead of new writes: the flushed fraction of the old memtable exceeds the used fraction of the
            // current log. This pacing lets the flush finish before the current log is full.
            if (flushed > files.UsedFraction * full.KeyCount)
            {
                await stopThrottling.WaitAsync(ThrottleDelay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        foreach (var receipts in full.ReadReceiptPage(after: default, ulong.MaxValue, int.MaxValue).Chunk(MaxReceiptsPerFlushChunk))
        {
            await databaseWriter.WriteAsync(session => session.PutReceipts(receipts), CancellationToken.None).ConfigureAwait(false);
            Interlocked.Increment(ref _flushedChunkCount);
        }

        await databaseWriter.WriteAsync(session => session.WriteOldestUnflushedLogNumber(files.CurrentLogNumber), CancellationToken.None)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Vacuums the database in small steps. Stops when few free pages remain, or when <paramref name="stopThrottling"/> signals that a
    /// commit is waiting for the flush to end.
    /// </summary>
    public async Task VacuumDatabaseAsync(Task stopThrottling)
    {
        try
        {
            var isShrinking = true;
            while (isShrinking && !stopThrottling.IsCompleted)
            {
                isShrinking = await databaseWriter.WriteAsync(static session => session.TryRunVacuumStep(), CancellationToken.None)
                    .ConfigureAwait(false);
                await stopThrottling.WaitAsync(ThrottleDelay, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (StoreException failure)
        {
            // Only warn about the failed vacuum. No data is lost, and the next flush retries it.
            logger.LogWarning("Failed to shrink the database file: {Reason}", failure.Message);
        }
    }
}
