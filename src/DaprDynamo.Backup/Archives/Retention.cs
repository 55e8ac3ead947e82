namespace DaprDynamo.Backup.Archives;

/// <summary>Decides whether a backup beyond the count of <c>--keep</c> may be deleted: only if a later one can replace it.</summary>
internal static class Retention
{
    /// <param name="old">The backup.</param>
    /// <param name="later">The later backups of its series that stay.</param>
    /// <returns>Why the backup must stay, as a clause; null if it is obsolete.</returns>
    internal static string? FindReasonToKeep(StoredBackup old, IEnumerable<StoredBackup> later)
    {
        // A backup without a summary replaces none, because it may be degraded or damaged.
        var replacements = later.Select(static backup => backup.Summary).OfType<BackupSummary>()
            .Where(summary => summary.Quality != BackupQuality.Degraded && !HasShrunk(old, summary))
            .ToList();
        return old.Summary switch
        {
            { Quality: BackupQuality.Degraded } or { Quality: BackupQuality.Complete, KeyCount: 0 } => null,
            null when replacements.Count == 0 => "no later backup is known to be complete and at least half as large",
            _ when replacements.Count == 0 => "no later complete backup has half as many keys",
            { Quality: >= BackupQuality.Consistent } when !replacements.Exists(static each => each.Quality >= BackupQuality.Consistent) =>
                "it is consistent, and no later consistent backup can replace it",
            _ => null,
        };
    }

    // Sizes cannot distinguish an empty backup from one with a few keys, because the header and the checksums dominate both.
    private static bool HasShrunk(StoredBackup old, BackupSummary later) => old.Summary is { } known
        ? Shrinkage.IsSuspicious(known.KeyCount, later.KeyCount)
        : later.KeyCount == 0 || Shrinkage.IsSuspicious(old.SizeBytes, later.SizeBytes);
}
