namespace DaprDynamo.Cluster.Configuration;

/// <summary>
/// The size limits and retention times of the change log and the other buffers behind watches. They are not user settings, but the
/// simulator varies them.
/// </summary>
public sealed record WatchLimits
{
    /// <summary>
    /// The size of a node's change log in bytes; the oldest entries are truncated. With keys of 30 bytes, the default holds ten minutes at
    /// 2,600 changes per second.
    /// </summary>
    public long LogSizeBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// How long the change log retains an entry, in milliseconds. The default exceeds the ten minutes of retention that are promised to
    /// clients.
    /// </summary>
    public int LogRetentionMs { get; init; } = 15 * 60_000;

    /// <summary>How many bytes of the newest log entries survive a graceful restart.</summary>
    public int MaxSavedChangeLogSizeBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>How many bytes of log entries one response carries.</summary>
    public int PageSizeBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// How many changed keys may be queued for one watch stream. A stream that falls further behind catches up from the change logs.
    /// </summary>
    public int MaxPendingKeysPerStream { get; init; } = 1000;

    /// <summary>
    /// How many recently emitted keys a watch stream remembers in full, to suppress duplicate events. Of earlier keys it keeps only
    /// a summary.
    /// </summary>
    public int MaxDeduplicatedKeysPerStream { get; init; } = 1024;

    /// <summary>
    /// The maximum number of keys whose last event a node's watch streams remember in total, to suppress duplicate events. Each key takes
    /// about 600 bytes. The limit may be exceeded for a few seconds. During a burst, summaries may take as much memory again.
    /// </summary>
    public int MaxKeysForEventDeduplication { get; init; } = 32 * 1024;

    /// <summary>How many changed keys one stream reads concurrently.</summary>
    public int MaxConcurrentReadsPerStream { get; init; } = 64;

    /// <summary>How many changed keys a consistent backup gets in one round. It pauses writes only if at most half as many wait.</summary>
    public int MaxKeysPerBackupRound { get; init; } = 2000;
}
