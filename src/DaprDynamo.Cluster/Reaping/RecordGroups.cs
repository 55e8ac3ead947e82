using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Splits work on many keys into groups whose records add up to about a page, because one change of the store holds all its records in
/// memory. Reading them first also keeps those disk reads off the store's writer, for which clients wait.
/// </summary>
internal sealed class RecordGroups(LocalRecords records, CapacityLimits limits)
{
    /// <summary>Pairs each item with the record of its key, in order. A record that is missing or unreadable is null.</summary>
    /// <exception cref="StoreBusyException">The store has too many reads waiting.</exception>
    internal async IAsyncEnumerable<List<(T Item, StoredRecord? Record)>> ReadAsync<T>(IEnumerable<T> items, Func<T, Key> keyOf)
    {
        var group = new List<(T Item, StoredRecord? Record)>();
        var sizeBytes = 0L;
        foreach (var chunk in items.Chunk(limits.MaxRecordsPerPage))
        {
            var smallRecords = await Task.WhenAll(chunk.Select(item => ReadAsync(keyOf(item), limits.MaxSmallRecordSizeBytes)));
            foreach (var (item, small) in chunk.Zip(smallRecords))
            {
                var stored = small.IsTooLarge ? await ReadAsync(keyOf(item), int.MaxValue) : small;
                group.Add((item, stored.Record));
                sizeBytes += stored.SizeBytes;
                if (sizeBytes >= IRecordStore.MaxPageSizeBytes)
                {
                    yield return group;
                    group = [];
                    sizeBytes = 0;
                }
            }
        }

        if (group.Count > 0)
        {
            yield return group;
        }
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
