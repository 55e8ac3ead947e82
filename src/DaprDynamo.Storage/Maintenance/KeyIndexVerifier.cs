using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Compares the key index with the records, and reports a difference to <see cref="KeyIndexHealth"/>. The checksums of the index
/// cannot reveal a missing or outdated row, which a disk leaves behind when it loses a write.
/// </summary>
internal sealed class KeyIndexVerifier(
    KeyIndexHealth health,
    KeyIndexRebuilder rebuilder,
    PartitionSpace space,
    WriteAheadLog log,
    GroupCommitWriter<WriteSession> databaseWriter,
    ReadPool readers)
{
    private const int KeysPerBatch = 8192;
    private const int MaxVerifiedKeysPerBatch = 64;
    private const int EstimatedBytesReadPerKey = 256;

    /// <summary>Implements <see cref="IRecordIndex.VerifyKeyListAsync"/>.</summary>
    public async ValueTask<VerifiedPage> VerifyBatchAsync(Key? first, CancellationToken cancellationToken)
    {
        if (!rebuilder.HasLiveKeys)
        {
            return default;
        }

        var batch = new RecordKeyBatch(new() { Start = first }, space.Count, KeysPerBatch);
        await RecordKeyMerger.FillAsync(batch, Enumerable.Range(0, space.Count), readers, cancellationToken).ConfigureAwait(false);
        var differing = await readers.ReadAsync(session => ReadIndex(session, batch), cancellationToken).ConfigureAwait(false);
        var keys = batch.ToSortedList();
        differing.SymmetricExceptWith(keys.Where(static listed => listed.SiblingCount > 0));

        // Compare those keys again on the writer's thread, because a write between the two reads also causes a difference.
        var suspects = differing.Select(static listed => listed.Key).Where(IsFlushed).Take(MaxVerifiedKeysPerBatch).ToList();
        if (suspects.Count > 0)
        {
            await databaseWriter.WriteAsync(session => Verify(session, suspects), CancellationToken.None).ConfigureAwait(false);
        }

        return new(batch.Last, (long)keys.Count * EstimatedBytesReadPerKey);
    }

    private HashSet<ListedKey> ReadIndex(ReadSession session, RecordKeyBatch batch)
    {
        HashSet<ListedKey> keys = [];
        health.GuardRead(() => keys = [.. session.LiveKeys.Enumerate(batch.Range).TakeWhile(listed => !batch.EndsBefore(listed.Key))]);
        return keys;
    }

    private void Verify(WriteSession session, List<Key> suspects)
    {
        foreach (var key in suspects.Where(key => rebuilder.HasLiveKeys && IsFlushed(key)))
        {
            session.KeyIndex.Verify(key);
        }
    }

    private bool IsFlushed(Key key) => !log.Find(key).IsRecordCached;
}
