using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Listing;

/// <summary>Applies a <see cref="KeyScanQuery"/> to an ordered sequence of keys, in the same way for every kind of store.</summary>
internal static class KeyScanner
{
    /// <summary>Checks a query's arguments.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A partition does not exist, or a limit is below 1.</exception>
    public static void Validate(KeyScanQuery query, PartitionSpace space)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(query.Limit, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(query.MaxScannedKeys, 1);
        foreach (var partition in query.Partitions)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(partition);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(partition, space.Count);
        }
    }

    /// <summary>Reads as much of a sequence as the query needs.</summary>
    /// <param name="candidates">The keys in order, from <see cref="ScanRange.FindFirstKey"/> on. Those without a value are skipped.</param>
    public static KeyScan Scan(KeyScanQuery query, PartitionSpace space, IEnumerable<ListedKey> candidates)
    {
        var isRequested = new bool[space.Count];
        foreach (var partition in query.Partitions)
        {
            isRequested[partition] = true;
        }

        var keys = new List<ListedKey>();
        var skipped = 0;
        foreach (var listed in candidates)
        {
            if (query.Range.EndsBefore(listed.Key))
            {
                break;
            }

            if (!query.Range.Contains(listed.Key))
            {
                continue;
            }

            if (listed.SiblingCount > 0 && !query.HasExpired(listed) && isRequested[space.PartitionOf(listed.Key)])
            {
                keys.Add(listed);
            }
            else
            {
                skipped++;
            }

            if (keys.Count == query.Limit || keys.Count + skipped == query.MaxScannedKeys)
            {
                return new KeyScan(keys, skipped, listed.Key);
            }
        }

        return new KeyScan(keys, skipped, ScannedUpTo: null);
    }
}
