namespace DaprDynamo.Backup.Transfer;

/// <summary>The cluster cannot confirm that a listing contains every acknowledged write. The message names the reasons.</summary>
public sealed class DegradedClusterException(string message) : Exception(message);
