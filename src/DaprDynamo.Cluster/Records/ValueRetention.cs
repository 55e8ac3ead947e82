using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Decides which expired values have outlived their grace period. Reads of records and hints leave their bytes out even before the disk
/// has dropped them, so no repair, transfer or hint carries them.
/// </summary>
/// <param name="graceMs">The grace period.</param>
internal sealed class ValueRetention(ClusterTime clusterTime, long graceMs)
{
    /// <summary>The latest expiry whose value may be dropped; 0 if none may. No member's time is still before it.</summary>
    internal long DroppableUpToMs => clusterTime.Read() is { IsKnown: true } now
        ? Math.Max(now.UnixTimeMs - Math.Max(graceMs, ClusterTime.ToleranceMs), 0)
        : 0;

    [return: NotNullIfNotNull(nameof(record))]
    internal StoredRecord? Apply(StoredRecord? record) =>
        record is null or { Versions.EarliestExpiresAtMs: 0 } ? record : record.DropExpiredValues(DroppableUpToMs);
}
