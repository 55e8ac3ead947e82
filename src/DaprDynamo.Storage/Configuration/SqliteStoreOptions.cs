namespace DaprDynamo.Storage.Configuration;

/// <summary>The location and limits of a <see cref="SqliteRecordStore"/>.</summary>
public sealed record SqliteStoreOptions
{
    /// <summary>The data directory. It is created if it does not exist, and only one process can use it at a time.</summary>
    public required string Folder { get; init; }

    /// <summary>
    /// The maximum number of concurrent database reads, 1 to 64; further reads wait. The default is the number of processors, limited to 2
    /// to 8.
    /// </summary>
    public int ReadConnections { get; init; } = Math.Clamp(Environment.ProcessorCount, 2, 8);

    /// <summary>
    /// The capacity of the write queue, 1 to 1,000,000. When it is full, a change fails immediately with <c>StoreBusyException</c>.
    /// </summary>
    public int WriteQueueCapacity { get; init; } = 4096;

    /// <summary>The maximum number of changes in one commit, 1 to 100,000.</summary>
    public int MaxCommitChanges { get; init; } = 256;

    /// <summary>The size in bytes, at least 1, at which a commit stops adding changes. Its last change may exceed the limit.</summary>
    public int MaxCommitSizeBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// The size in bytes, at least 1, above which SQLite's own write-ahead log is truncated, even if that must wait for reads. The log
    /// normally stays near 8 MiB, and grows only if reads overlap continuously.
    /// </summary>
    public long MaxWalSizeBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The maximum size of the store's write-ahead log, in bytes; 0 disables the log. Records are flushed to the database whenever half of
    /// this size is used, so a frequently written key reaches the database only once per flush. A node replays the log after a crash.
    /// </summary>
    public int MaxLogSizeBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The estimated memory limit of the cache of recently used records, in bytes; 0 disables the cache.</summary>
    public long MaxCacheSizeBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>The memory limit of the Bloom filters, in bytes. With too little, more lookups of absent keys read the database.</summary>
    public long MaxFiltersSizeBytes { get; init; } = 128L * 1024 * 1024;

    /// <summary>The maximum size of the database file, in bytes; at least 1. By default, only the disk limits it.</summary>
    public long MaxSizeBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// The unused space in bytes, 0 or more, above which even a large file shrinks, and deletes reach it only as fast as it does. SQLite
    /// searches its list of free pages for each one that it releases, so the time to shrink grows with the square of the unused space.
    /// </summary>
    public long MaxUnusedSizeBytes { get; init; } = 128L * 1024 * 1024;

    /// <summary>
    /// The maximum size in bytes, 0 or more, of a database file that gets a full integrity check on startup. Checking a larger file would
    /// take too long; its corruption is detected by the checksum of each row that is read.
    /// </summary>
    public long MaxSizeBytesForIntegrityCheck { get; init; } = 16L * 1024 * 1024;

    /// <summary>Checks every setting.</summary>
    /// <exception cref="ArgumentException">The folder is empty.</exception>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of its range.</exception>
    public void Validate()
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(Folder);
        RequirePositiveUpTo(ReadConnections, 64, nameof(ReadConnections));
        RequirePositiveUpTo(WriteQueueCapacity, 1_000_000, nameof(WriteQueueCapacity));
        RequirePositiveUpTo(MaxCommitChanges, 100_000, nameof(MaxCommitChanges));
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxCommitSizeBytes, 1, nameof(MaxCommitSizeBytes));
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWalSizeBytes, 1, nameof(MaxWalSizeBytes));
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxSizeBytes, 1, nameof(MaxSizeBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxSizeBytesForIntegrityCheck, nameof(MaxSizeBytesForIntegrityCheck));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxUnusedSizeBytes, nameof(MaxUnusedSizeBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxCacheSizeBytes, nameof(MaxCacheSizeBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxFiltersSizeBytes, nameof(MaxFiltersSizeBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxLogSizeBytes, nameof(MaxLogSizeBytes));
    }

    private static void RequirePositiveUpTo(int value, int max, string name)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, 1, name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, max, name);
    }
}
