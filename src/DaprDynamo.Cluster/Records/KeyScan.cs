using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The result of one call of <see cref="IRecordStore.ScanKeysAsync"/>.</summary>
/// <param name="Keys">The scanned keys that have a value, in the order of their bytes. May be empty.</param>
/// <param name="TombstoneCount">How many of the scanned records were tombstones.</param>
/// <param name="ScannedUpTo">
/// The last scanned key, live or deleted, after which the next scan resumes; null at the end of the partition.
/// </param>
public sealed record KeyScan(IReadOnlyList<ListedKey> Keys, int TombstoneCount, Key? ScannedUpTo);
