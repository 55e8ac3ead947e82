using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The result of one call of <see cref="IRecordStore.ScanKeysAsync"/>.</summary>
/// <param name="Keys">The keys that match the query, in the order of its range. May be empty.</param>
/// <param name="SkippedCount">How many other keys were scanned; see <see cref="KeyScanQuery.MaxScannedKeys"/>.</param>
/// <param name="ScannedUpTo">The last scanned key, after which the next scan resumes; null at the end of the range.</param>
public sealed record KeyScan(IReadOnlyList<ListedKey> Keys, int SkippedCount, Key? ScannedUpTo)
{
    /// <summary>Whether an index has narrowed the keys down for <see cref="KeyScanQuery.Filter"/>.</summary>
    public bool IsIndexed { get; init; }
}
