using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Splits work on many keys into groups whose records add up to about a page, because one change of the store holds all its records in
/// memory. Reading them first also keeps those disk reads off the store's writer, for which clients wait.
/// </summary>
internal sealed class RecordGroups(LocalRecords records)
{
    /// <summary>On a saturated node, each wait for a read takes as long as for a client, so throughput follows from this number.</summary>
    private const int ConcurrentReads = 256;

    /// <summary>Pairs each item with the record of its key, in order. A record that is missing or unreadable is null.</summary>
    /// <exception cref="StoreBusyException">The store has too many reads waiting.</exception>
    internal async IAsyncEnumerable<List<(T Item, StoredRecord? Record)>> ReadAsync<T>(IEnumerable<T> items, Func<T, Key> keyOf)
    {
        var group = new List<(T Item, SizedRecord Stored)>();
        var sizeBytes = 0L;
        foreach (var chunk in items.Chunk(ConcurrentReads))
        {
            var sizes = await Task.WhenAll(chunk.Select(item => ReadAsync(keyOf(item), IRecordStore.MaxPageSizeBytes / ConcurrentReads)));
            foreach (var (item, stored) in chunk.Zip(sizes))
            {
                group.Add((item, stored));
                sizeBytes += stored.SizeBytes;
                if (sizeBytes >= IRecordStore.MaxPageSizeBytes)
                {
                    yield return await LoadLargeRecordsAsync(group, keyOf);
                    group.Clear();
                    sizeBytes = 0;
                }
            }
        }

        if (group.Count > 0)
        {
            yield return await LoadLargeRecordsAsync(group, keyOf);
        }
    }

    private async Task<List<(T Item, StoredRecord? Record)>> LoadLargeRecordsAsync<T>(
        List<(T Item, SizedRecord Stored)> group, Func<T, Key> keyOf)
    {
        var loads = group.Select(pair => pair.Stored.IsTooLarge ? ReadAsync(keyOf(pair.Item), int.MaxValue) : Task.FromResult(pair.Stored));
        return [.. group.Zip(await Task.WhenAll(loads), static (pair, loaded) => (pair.Item, loaded.Record))];
    }

    private async Task<SizedRecord> ReadAsync(Key key, int maxSizeBytes)
    {
        try
        {
            return await records.ReadUpToAsync(key, maxSizeBytes, CancellationToken.None);
        }
        catch (StoreException failure) when (failure is not StoreBusyException)
        {
            // The read has queued a corrupt record for repair, and the disk monitor reports any other fault.
            return default;
        }
    }
}
