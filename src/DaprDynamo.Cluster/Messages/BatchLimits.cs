namespace DaprDynamo.Cluster.Messages;

/// <summary>Limits the total size of the values in the results of one batch.</summary>
/// <param name="MaxSizeBytes">The limit for all results together. The first result that has values is returned in full even if it exceeds
/// this.</param>
/// <param name="HardLimitSizeBytes">
/// A lower limit that applies even to the first result, for a caller that is short of memory; null for none. The result of a successful
/// delete (the values that remain) is exempt, because the caller cannot get it by repeating the delete.
/// </param>
public readonly record struct BatchLimits(long MaxSizeBytes, long? HardLimitSizeBytes = null);
