using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>Decides which records are due for reaping at one moment. Times are in milliseconds since 1970.</summary>
/// <param name="DeletionMs">The grace period of deleted keys.</param>
/// <param name="ExpiryMs">The grace period of expired values.</param>
/// <param name="WallClockMs">The time by which this node stamps its tombstones.</param>
/// <param name="ClusterTimeMs">The time by which values expire; null if it is unknown.</param>
internal readonly record struct GracePeriod(long DeletionMs, long ExpiryMs, long WallClockMs, long? ClusterTimeMs)
{
    /// <summary>
    /// Returns the ranges of a partition's index that hold its due records. A tombstone that is dated more than a grace period ahead is due
    /// too. The clock has been set back since, and might take years to get there again.
    /// </summary>
    internal IEnumerable<DueQuery> SelectDueRanges(int partition)
    {
        yield return new(partition, DueKind.Deletion, long.MinValue, WallClockMs - DeletionMs);
        yield return new(partition, DueKind.Deletion, WallClockMs + DeletionMs + 1, long.MaxValue);
        if (ClusterTimeMs is { } nowMs)
        {
            yield return new(partition, DueKind.Expiry, long.MinValue, nowMs - ExpiryMs);
            yield return new(partition, DueKind.DroppedValue, long.MinValue, nowMs - ExpiryMs);
        }
    }

    internal bool HasPassedFor(StoredRecord record) => record.Versions.IsTombstone
        ? Math.Abs(WallClockMs - record.ChangedAtMs) >= DeletionMs
        : record.NeedsReaping && ClusterTimeMs - record.Versions.ExpiresAtMs >= ExpiryMs;
}
