using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Slowly compares the key index with the records, and reports a difference to <see cref="KeyIndexHealth"/>. The checksums of the index
/// cannot reveal a missing or outdated row, which a disk leaves behind when it loses a write.
/// </summary>
internal sealed class KeyIndexVerifier(
    KeyIndexHealth health,
    LayoutMigration migration,
    PartitionSpace space,
    WriteAheadLog log,
    GroupCommitWriter<WriteSession> databaseWriter,
    ReadPool readers,
    TimeProvider time)
{
    /// <summary>The time between two batches. A pass over a million keys takes about a day.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(10);

    private const int KeysPerBatch = 8192;
    private const int MaxVerifiedKeysPerBatch = 64;

    /// <summary>Runs until the store closes.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        Key? next = null;
        while (true)
        {
            await Task.Delay(CheckInterval, time, closing).ConfigureAwait(false);
            try
            {
                next = migration.IsComplete ? await VerifyBatchAsync(next, closing).ConfigureAwait(false) : null;
            }
            catch (StoreException)
            {
                // Try the same batch again later. Requests report the fault of the disk or the records if it persists.
            }
        }
    }

    /// <returns>The key at which the next batch starts; null to start again at the beginning.</returns>
    private async Task<Key?> VerifyBatchAsync(Key? first, CancellationToken closing)
    {
        var batch = new RecordKeyBatch(first, space.Count, KeysPerBatch);
        await RecordKeyMerger.FillAsync(batch, Enumerable.Range(0, space.Count), readers, closing).ConfigureAwait(false);
        var differing = await readers.ReadAsync(session => ReadIndex(session, batch), closing).ConfigureAwait(false);
        differing.SymmetricExceptWith(batch.ToSortedList().Where(static listed => listed.SiblingCount > 0));

        // Compare those keys again on the writer's thread, because a write between the two reads also causes a difference.
        var suspects = differing.Select(static listed => listed.Key).Where(IsFlushed).Take(MaxVerifiedKeysPerBatch).ToList();
        if (suspects.Count > 0)
        {
            await databaseWriter.WriteAsync(session => Verify(session, suspects), CancellationToken.None).ConfigureAwait(false);
        }

        return batch.Last;
    }

    private HashSet<ListedKey> ReadIndex(ReadSession session, RecordKeyBatch batch)
    {
        try
        {
            return [.. session.LiveKeys.EnumerateFrom(batch.First).TakeWhile(listed => !batch.EndsBefore(listed.Key))];
        }
        catch (Exception error) when (KeyIndexHealth.IndicatesCorruption(error))
        {
            health.ReportCorruption(error.Message);
            return [];
        }
    }

    private void Verify(WriteSession session, List<Key> suspects)
    {
        foreach (var key in suspects.Where(key => migration.IsComplete && IsFlushed(key)))
        {
            session.KeyIndex.Verify(key);
        }
    }

    private bool IsFlushed(Key key) => !log.Find(key).IsRecordCached;
}
