namespace DaprDynamo.Backup.Transfer;

/// <summary>Changes were not applied, because the target may be their source, in which they would revert later writes.</summary>
public sealed class OwnClusterException(string message) : Exception(message);
