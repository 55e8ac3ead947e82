using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage.Listing;

/// <summary>
/// Lists the keys of the SQLite store by merging the memtables with one range query on the key index. Thread-safe.
/// <para>
/// A deleted key stays in the index until its memtable is flushed, so listings would skip it again and again, for example at the head of a
/// queue. A scan that skips many such keys therefore has them removed from the index early.
/// </para>
/// </summary>
internal sealed class StoredKeyScanner(
    PartitionSpace space, WriteAheadLog log, KeyIndexRebuilder rebuilder, KeyIndexHealth indexHealth, ReadPool readers,
    GroupCommitWriter<WriteSession> databaseWriter)
{
    private const int MinDeletedKeysPerRemoval = 256;
    private const int MaxQueuedRemovals = 16;

    private int _queuedRemovalCount;

    /// <summary>Implements <see cref="IRecordStore.ScanKeysAsync"/>.</summary>
    public async ValueTask<KeyScan> ScanAsync(KeyScanQuery query, CancellationToken cancellationToken)
    {
        var indexFault = indexHealth.Fault;
        if (rebuilder.HasLiveKeys)
        {
            var scan = await readers.ReadAsync(session => ScanIndex(session, query, indexFault), cancellationToken).ConfigureAwait(false);

            // Discard the result even if another thread has found the corruption, because the scan may have read the empty replacement.
            if (scan is not null && !indexFault.IsCompleted)
            {
                return scan;
            }
        }

        return await ScanRecordsAsync(query, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null if the index is corrupt or incomplete.</returns>
    private KeyScan? ScanIndex(ReadSession session, KeyScanQuery query, Task indexFault)
    {
        using var unexpired = log.ExpiredRanges.BeginScan(query, index: indexFault);

        // Get the memtables before the database is read, or a concurrent flush could hide a key.
        var newestFirst = log.MemTables;
        if (!rebuilder.HasLiveKeys)
        {
            // A bulk load began while this read was queued, so a flush may have left keys out of the index.
            return null;
        }

        var deleted = new List<Key>();
        var candidates = unexpired.Enumerate(range => OverlayAll(newestFirst, session.LiveKeys.Enumerate(range), range, deleted));
        KeyScan? scan = null;
        indexHealth.GuardRead(() =>
            scan = ScanValueIndex(session, query, newestFirst, unexpired) ?? KeyScanner.Scan(query, space, candidates));
        if (scan is not null && deleted.Count >= MinDeletedKeysPerRemoval)
        {
            _ = RemoveFromIndexAsync(deleted);
        }

        return scan;
    }

    /// <returns>Null if no index of values serves the query.</returns>
    private KeyScan? ScanValueIndex(ReadSession session, KeyScanQuery query, MemTable[] newestFirst, ExpiredRanges.Scan unexpired)
    {
        if (query.Filter is null)
        {
            return null;
        }

        // Hold one snapshot, or the index could be removed during the scan.
        using var snapshot = session.Snapshot.Hold();
        var ids = StoredIndex.SelectComplete(session.ValueIndexes.ReadAll())
            .ToDictionary(static index => index.Definition, static index => index.Id);
        if (IndexScan.Choose(query, ids.Keys, ReadTerm) is not { } scan)
        {
            return null;
        }

        var candidates = unexpired.Enumerate(range => scan.Enumerate(range).Select(Describe), scan.Selection);
        return KeyScanner.Scan(query, space, candidates) with { IsIndexed = true };

        IEnumerable<Key> ReadTerm(IndexDefinition index, long term, ScanRange range) => newestFirst
            .SelectMany(table => table.ReadKeysWithTerm(index, term, range, query.Limit))
            .Concat(session.Terms.Read(ids[index], term, range, query.Limit));

        ListedKey Describe(Key key)
        {
            var logged = newestFirst.Select(table => table.Find(key)).FirstOrDefault(static state => state.IsRecordCached);
            return logged.IsRecordCached ? logged.ToListedKey(key) : session.LiveKeys.Find(key);
        }
    }

    // Scans one batch of the records table, while the index is incomplete or corrupt.
    private async ValueTask<KeyScan> ScanRecordsAsync(KeyScanQuery query, CancellationToken cancellationToken)
    {
        // Get the memtables before the database is read, or a concurrent flush could hide a key.
        var newestFirst = log.MemTables;
        var batch = new RecordKeyBatch(query.Range, query.Partitions.Length, query.Limit);
        await RecordKeyMerger.FillAsync(batch, query.Partitions, readers, cancellationToken).ConfigureAwait(false);
        var candidates = OverlayAll(newestFirst, batch.ToSortedList(), query.Range, deleted: []);
        var scan = KeyScanner.Scan(query, space, candidates.TakeWhile(listed => !batch.EndsBefore(listed.Key)));
        var isRangeUnfinished = batch.Last is not null && !query.Range.EndsBefore(batch.Last);
        return isRangeUnfinished ? scan with { ScannedUpTo = scan.ScannedUpTo ?? batch.Last } : scan;
    }

    private static IEnumerable<ListedKey> OverlayAll(
        MemTable[] newestFirst, IEnumerable<ListedKey> stored, ScanRange range, List<Key> deleted)
    {
        for (var i = newestFirst.Length - 1; i >= 0; i--)
        {
            stored = Overlay(newestFirst[i], stored, range, deleted);
        }

        return stored;
    }

    /// <summary>
    /// Merges a memtable's keys into an ordered sequence of older keys. An older key that the memtable has deleted is returned without
    /// siblings, so that it counts toward the scan's limit, and is added to <paramref name="deleted"/>.
    /// </summary>
    private static IEnumerable<ListedKey> Overlay(MemTable table, IEnumerable<ListedKey> older, ScanRange range, List<Key> deleted)
    {
        using var newer = table.EnumerateLiveKeys(range).GetEnumerator();
        var hasNewer = newer.MoveNext();
        foreach (var listed in older)
        {
            for (; hasNewer && range.Compare(newer.Current, listed.Key) <= 0; hasNewer = newer.MoveNext())
            {
                if (newer.Current != listed.Key)
                {
                    yield return table.Find(newer.Current).ToListedKey(newer.Current);
                }
            }

            var state = table.Find(listed.Key);
            if (state is { IsRecordCached: true, HasValue: false })
            {
                deleted.Add(listed.Key);
            }

            yield return state.IsRecordCached ? state.ToListedKey(listed.Key) : listed;
        }

        for (; hasNewer; hasNewer = newer.MoveNext())
        {
            yield return table.Find(newer.Current).ToListedKey(newer.Current);
        }
    }

    private async Task RemoveFromIndexAsync(List<Key> keys)
    {
        var queued = Interlocked.Increment(ref _queuedRemovalCount);
        try
        {
            if (queued <= MaxQueuedRemovals)
            {
                await databaseWriter.WriteAsync(session => session.WriteKeyIndex(StillDeleted(keys)), CancellationToken.None)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is StoreException or ObjectDisposedException)
        {
            // Ignore the failure, because the memtable's flush removes these keys anyway.
        }
        finally
        {
            Interlocked.Decrement(ref _queuedRemovalCount);
        }
    }

    // Selects the keys that a memtable still reports as deleted. This must run on the database's writer thread: a key that is created again
    // afterwards then reaches the index after its removal, and not before.
    private IEnumerable<KeyValuePair<Key, CachedKeyState>> StillDeleted(List<Key> keys) =>
        keys.Select(key => KeyValuePair.Create(key, log.Find(key))).Where(static pair => !pair.Value.HasValue);
}
