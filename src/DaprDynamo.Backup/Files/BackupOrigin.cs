namespace DaprDynamo.Backup.Files;

/// <summary>When and of what a backup was made. It is known before the first key is written or read.</summary>
/// <param name="StartedAt">When the backup began. For an increment, it is the moment of its predecessor.</param>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
/// <param name="ClusterId">The ID of the cluster; null in files of release 0.3.0, and if the nodes ran an earlier release.</param>
public sealed record BackupOrigin(DateTimeOffset StartedAt, string Prefix, string? ClusterId)
{
    /// <summary>The time between two moments of a chain, unless the operator chooses another.</summary>
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(1);

    /// <summary>The time between two moments of the file's chain; null if it is in none, or release 0.7.0 wrote it.</summary>
    public TimeSpan? Interval { get; init; }

    /// <inheritdoc cref="BackupInfo.ConsistentAt"/>
    public DateTimeOffset? ConsistentAt { get; init; }

    /// <summary>Where the next increment starts in the nodes' change logs; null unless the file is part of a chain.</summary>
    public string? Position { get; init; }

    /// <summary>The <see cref="BackupInfo.Checksum"/> of the file that an increment continues; null for a full backup.</summary>
    public string? Predecessor { get; init; }
}
