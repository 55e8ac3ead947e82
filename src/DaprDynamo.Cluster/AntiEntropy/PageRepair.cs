using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>The result of repairing a range of keys from one page of a peer's records.</summary>
/// <param name="UpTo">The last key of the range; null if it reaches the end of the partition.</param>
/// <param name="RepairedCount">The number of local records that now equal the peer's.</param>
/// <param name="StillDifferent">The keys that still differ, usually because the peer is behind.</param>
/// <param name="IsWide">Whether the range differed widely, so that the next one probably does too.</param>
/// <param name="MayLackRecords">Whether the peer may have left out records, such as corrupt ones.</param>
internal sealed record RepairedPage(Key? UpTo, int RepairedCount, ImmutableArray<Key> StillDifferent, bool IsWide, bool MayLackRecords)
{
    /// <summary>The bytes of the equal values in the page, less the cost of repairing its different keys one by one.</summary>
    internal long WastedBytes { get; init; }
}

/// <summary>
/// Repairs keys that differ widely with the pages of a <see cref="KeyStateTransfer"/>, which cost one request for hundreds of records. A
/// page is also the comparison of its range: whatever differs from the local digests after the merge is left to the caller.
/// </summary>
internal sealed class PageRepair(NodeContext node, IRecordIndex index, KeyStateTransfer transfer)
{
    /// <summary>Receiving this many equal records in a page costs about as much as repairing one key alone.</summary>
    private const int MaxRecordsPerDifference = 8;

    /// <summary>The same in bytes of values. Digests do not show sizes, so only a page reveals that the equal values are large.</summary>
    private const long MaxBytesPerDifference = 16 * 1024;

    /// <summary>Returns whether pages are cheaper than repairing each key. They never are if one step of such repairs suffices.</summary>
    /// <param name="keyCount">The number of keys in the range, whether or not they differ.</param>
    internal bool IsWide(int differentCount, long keyCount) =>
        differentCount > node.Options.Capacity.MaxConcurrentAntiEntropyRepairs && differentCount * MaxRecordsPerDifference >= keyCount;

    /// <summary>Merges the page of a peer's records that follows a key.</summary>
    /// <returns>Null if the page could not be pulled or merged.</returns>
    /// <exception cref="StoreException">The local digests cannot be read.</exception>
    internal async Task<RepairedPage?> RepairAsync(ClusterView view, string peerId, int partition, Key? after, CancellationToken stopping)
    {
        if (await transfer.ReadRecordsAsync(view, peerId, partition, after, stopping) is not { } page)
        {
            return null;
        }

        // If this node has far more keys in the page's range than the peer, the range ends with the digests.
        var limit = page.Records.Length + node.Options.Capacity.MaxDigestsPerComparison;
        var before = await ReadDigestsAsync(partition, after, page.UpTo, limit, stopping);
        var upTo = before.Count == limit ? before.Keys.Max() : page.UpTo;
        var records = page.Records.RemoveAll(record => upTo is not null && record.Key > upTo);
        var theirs = records.ToDictionary(record => record.Key, record => RecordDigest.Of(record.Key, record.Value));
        var different = records.RemoveAll(record => IsEqual(before, record.Key));
        var isMerged = await transfer.MergeRecordsAsync(view, page with { Records = different }, stopping);
        if (!isMerged)
        {
            return null;
        }

        var merged = different.IsEmpty ? before : await ReadDigestsAsync(partition, after, upTo, limit + different.Length, stopping);
        var unequal = different.Select(static record => record.Key).Where(key => !IsEqual(merged, key)).ToList();
        var onlyLocal = before.Keys.Where(key => !theirs.ContainsKey(key)).ToList();
        var equalBytes = records.Where(record => IsEqual(before, record.Key)).Sum(static record => record.Value.ValuesSizeBytes);
        var isWide = IsWide(different.Length + onlyLocal.Count, records.Length + onlyLocal.Count);
        return new(upTo, different.Length - unequal.Count, [.. unequal, .. onlyLocal], isWide, page.MayLackRecords)
        {
            WastedBytes = equalBytes - (different.Length * MaxBytesPerDifference),
        };

        bool IsEqual(Dictionary<Key, ulong> own, Key key) => own.TryGetValue(key, out var digest) && digest == theirs[key];
    }

    private async Task<Dictionary<Key, ulong>> ReadDigestsAsync(int partition, Key? after, Key? upTo, int limit, CancellationToken stopping)
    {
        var digests = await index.ReadDigestsAsync(partition, HashTree.AllLeaves, after, limit, stopping);
        return digests.Where(entry => upTo is null || entry.Key <= upTo).ToDictionary(entry => entry.Key, entry => entry.Digest);
    }
}
