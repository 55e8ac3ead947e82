using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Files;

/// <summary>Describes a complete backup file.</summary>
/// <param name="StartedAt">When the backup began. It contains the writes that were acknowledged before this time.</param>
/// <param name="Prefix">The prefix of the keys that were backed up; empty for all keys.</param>
/// <param name="KeyCount">The number of keys in the file.</param>
/// <param name="Warnings">Why the backup may lack acknowledged writes, as sentences; empty unless the cluster was degraded.</param>
public sealed record BackupInfo(DateTimeOffset StartedAt, string Prefix, long KeyCount, IReadOnlyList<string> Warnings)
{
    /// <inheritdoc cref="BackupOrigin.ClusterId"/>
    public string? ClusterId { get; init; }

    /// <summary>The moment whose state the backup holds, or <see langword="null"/> if the backup is not of one moment.</summary>
    public DateTimeOffset? ConsistentAt { get; init; }

    /// <summary>
    /// Why the backup is not of one moment, in sentences. Null if it is. An earlier release's backup may have neither this nor a moment,
    /// if no transaction is known to have run during it.
    /// </summary>
    public string? NotConsistentReason { get; init; }

    /// <inheritdoc cref="BackupOrigin.Position"/>
    public string? Position { get; init; }

    /// <summary>The file's last checksum, in hexadecimal digits. It covers the whole file.</summary>
    public string Checksum { get; init; } = "";

    /// <summary>How long the backup has paused writes, in milliseconds. Only the writer of a file knows it.</summary>
    public int PauseMs { get; init; }

    /// <summary>Whether the backup may lack acknowledged writes.</summary>
    public bool IsDegraded => Warnings.Count > 0;

    /// <summary>
    /// The keys that are in the file, but have more siblings than a restore can write; at most <see cref="WriteReport.MaxRejections"/>.
    /// Only the writer of a file lists them, because a restore reports them itself.
    /// </summary>
    public IReadOnlyList<Rejection> OversizedKeys { get; init; } = [];

    /// <summary>Returns a warning for each of the <see cref="OversizedKeys"/>, in sentences.</summary>
    /// <param name="formatKey">Converts a key to the text to display.</param>
    public IEnumerable<string> DescribeOversizedKeys(Func<string, string> formatKey) => OversizedKeys.Select(oversized =>
        $"'{formatKey(oversized.Key)}' is in the backup, but cannot be restored. {oversized.Reason} Merge them, and back up again.");

    internal static BackupInfo Of(HeaderRecord header, EndTotals end, byte[] hash) =>
        new(header.StartedAt, header.Prefix, end.Keys, end.Warnings)
        {
            ClusterId = header.ClusterId,
            ConsistentAt = header.ConsistentAt,
            NotConsistentReason = end.NotConsistentReason,
            Position = header.Position,
            Checksum = Convert.ToHexStringLower(hash),
        };
}

/// <summary>A file is not a backup, has a newer format, or is truncated or corrupt. The message names the cause.</summary>
public sealed class BackupFileException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the file begins as a valid backup, so that the entries before the damage can be salvaged.</summary>
    public bool IsSalvageable { get; init; }
}
