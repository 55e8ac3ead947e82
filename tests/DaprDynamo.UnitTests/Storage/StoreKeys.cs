using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Changes and lists many keys of a store.</summary>
internal static class StoreKeys
{
    /// <summary>Creates a query for the first keys of all partitions.</summary>
    public static KeyScanQuery Query(PartitionSpace space, int limit, string? prefix = null) =>
        new([.. Enumerable.Range(0, space.Count)], new(prefix is null ? null : Key.FromText(prefix)), limit);

    /// <summary>Returns the keys PREFIX00000, PREFIX00001 and so on.</summary>
    public static IEnumerable<Key> Numbered(string prefix, int count) =>
        Enumerable.Range(0, count).Select(number => Key.FromText($"{prefix}{number:00000}"));

    /// <summary>Applies a change to many keys, with few commits.</summary>
    public static async Task ChangeAllAsync(this IRecordStore store, IEnumerable<Key> keys, RecordChange change)
    {
        foreach (var group in keys.Chunk(1000))
        {
            await Task.WhenAll(group.Select(key => store.ChangeAsync(key, change, CancellationToken.None).AsTask()));
        }
    }

    /// <summary>Repeats a query until the end of its range.</summary>
    public static async Task<List<ListedKey>> ScanAllAsync(this IRecordStore store, KeyScanQuery query)
    {
        var keys = new List<ListedKey>();
        do
        {
            var scan = await store.ScanKeysAsync(query, CancellationToken.None);
            keys.AddRange(scan.Keys);
            query = query with { Range = query.Range.ContinueAfter(scan.ScannedUpTo) };
        }
        while (query.Range.After is not null);
        return keys;
    }

    /// <summary>Computes what a listing must return, from the store's records.</summary>
    public static async Task<List<ListedKey>> ListFromRecordsAsync(this IRecordStore store, PartitionSpace space)
    {
        var keys = new List<ListedKey>();
        for (var partition = 0; partition < space.Count; partition++)
        {
            Key? after = null;
            while (await store.ReadPageAsync(partition, after, int.MaxValue, CancellationToken.None) is [.., var last] records)
            {
                keys.AddRange(records.Select(pair => ListedKey.Of(pair.Key, pair.Value.Versions, pair.Value.ChangedAtMs)));
                after = last.Key;
            }
        }

        return [.. keys.Where(listed => listed.SiblingCount > 0).OrderBy(listed => listed.Key)];
    }
}
