namespace DaprDynamo.Backup.Transfer;

/// <summary>A backup could not get the state of one moment, so nothing was saved. The message names the reason.</summary>
public sealed class InconsistentBackupException(string message) : Exception(message);
