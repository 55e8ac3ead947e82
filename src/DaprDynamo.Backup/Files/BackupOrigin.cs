namespace DaprDynamo.Backup.Files;

/// <summary>When and of what a backup was made. It is known before the first key is written or read.</summary>
/// <param name="StartedAt">When the backup began.</param>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
/// <param name="ClusterId">The ID of the cluster; null in files of release 0.3.0, and if the nodes ran an earlier release.</param>
public sealed record BackupOrigin(DateTimeOffset StartedAt, string Prefix, string? ClusterId)
{
    /// <inheritdoc cref="BackupInfo.ConsistentAt"/>
    public DateTimeOffset? ConsistentAt { get; init; }
}
