using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Archives;

/// <summary>
/// Deletes the oldest backups of a new backup's series, and what killed backups have left. It decides from listings, and reads no file.
/// It never deletes a backup that began after the new one, because two concurrent jobs would then delete each other's. An earlier one that
/// its job may still be writing or verifying is neither deleted nor counted.
/// </summary>
/// <param name="report">Shows a warning or a note.</param>
internal sealed class BackupPruner(IBackupStore store, Func<string, Task> report)
{
    // An S3 upload shows no sign of life, so only its age distinguishes it from that of a slow job.
    private static readonly TimeSpan MaxUploadTime = TimeSpan.FromDays(7);

    // A file's lock is not enough: it ends before the rename, and some network file systems have none.
    private static readonly TimeSpan MaxIdleTimeOfFile = TimeSpan.FromHours(1);

    /// <summary>The age below which no backup is deleted, so that the extra backups after crashes do not shorten the history.</summary>
    internal TimeSpan? MinAge { get; init; }

    /// <summary>Whether chains are counted and deleted. Only their follower knows which one it continues, and how many to keep.</summary>
    internal bool DeletesChains { get; init; }

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    private DateTime Now => Time.GetUtcNow().UtcDateTime;

    /// <param name="added">The summary of the new backup.</param>
    /// <param name="keep">The number of backups to keep, including the new one.</param>
    /// <returns>The locations of the deleted backups.</returns>
    /// <exception cref="ArchiveException">The store could not be listed.</exception>
    internal async Task<IReadOnlyList<string>> PruneAsync(BackupSummary added, int keep, CancellationToken cancellationToken)
    {
        var files = await StoreCalls.RequireAsync(
            $"The backup is in '{LocationOf(added.Name)}', but pruning failed", () => store.ListAsync(prefix: "", cancellationToken));
        var all = StoredBackup.FindAll(files);
        var unfinished = await ListUnfinishedAsync(added.Name, cancellationToken);
        var abandoned = unfinished.FindAll(each => IsAbandoned(each.File, each.Backup));
        var running = unfinished.Except(abandoned).Select(static each => each.Backup).ToHashSet();
        var older = all.FindAll(each => each.Name.Precedes(added.Name) && (each.Summary is not null || !running.Contains(each.Name)));
        if (!DeletesChains && older.RemoveAll(static each => each.StartsChain) is > 0 and var count)
        {
            await report($"Note: --keep leaves {CountText.Of(count, "chain")} of a continuous backup to the follower.");
        }

        List<StoredBackup> kept = [new(added.Name, added.SizeBytes, added), .. older.Take(keep - 1)];
        var deleted = new List<BackupName>();
        foreach (var old in older.Skip(keep - 1))
        {
            if (Now - old.Name.StartedAt < MinAge)
            {
                kept.Add(old);
                continue;
            }

            if (Retention.FindReasonToKeep(old, kept) is { } reason)
            {
                kept.Add(old);
                await report($"Warning: '{LocationOf(old.Name)}' was kept, because {reason}.");
                continue;
            }

            var isDeleted = await TryDeleteChainAsync(old.Name, files, cancellationToken);
            if (isDeleted)
            {
                deleted.Add(old.Name);
            }
        }

        var remaining = all.Select(static each => each.Name).Except(deleted).ToHashSet();
        var summaries = files.Select(static file => BackupSummary.Parse(file.Name)).OfType<BackupSummary>();
        foreach (var orphan in summaries.Where(summary => summary.Name.Precedes(added.Name) && !remaining.Contains(summary.Name)))
        {
            await TryDeleteAsync(orphan.ToString(), cancellationToken);
        }

        foreach (var (file, _) in abandoned)
        {
            await StoreCalls.TryAsync(
                $"the unfinished '{store.LocationOf(file.Name)}' could not be deleted",
                report,
                () => store.DeleteUnfinishedAsync(file, cancellationToken));
        }

        await MentionIgnoredAsync(all, firstOfSeries: older.LastOrDefault()?.Name ?? added.Name);
        return deleted.ConvertAll(LocationOf);
    }

    private bool IsAbandoned(UnfinishedFile file, BackupName backup) => file.LastWrittenAt is { } lastWrittenAt
        ? Now - lastWrittenAt > MaxIdleTimeOfFile
        : Now - backup.StartedAt > MaxUploadTime;

    private string LocationOf(BackupName name) => store.LocationOf(name.ToString());

    /// <summary>Lists the unfinished backups, summaries and increments that precede the new backup.</summary>
    private async Task<List<(UnfinishedFile File, BackupName Backup)>> ListUnfinishedAsync(
        BackupName added, CancellationToken cancellationToken)
    {
        List<UnfinishedFile> unfinished = [];
        await StoreCalls.TryAsync(
            "unfinished backups could not be listed", report, async () => unfinished = await store.ListUnfinishedAsync(cancellationToken));
        return
        [
            .. from file in unfinished
               let backup = BackupName.Parse(file.Name) ?? BackupSummary.Parse(file.Name)?.Name ?? IncrementName.Parse(file.Name)?.Full
               where backup is not null && backup.Precedes(added)
               select (file, backup),
        ];
    }

    /// <summary>Names the backups that no run of this job will ever delete.</summary>
    private async Task MentionIgnoredAsync(List<StoredBackup> newestFirst, BackupName firstOfSeries)
    {
        foreach (var series in newestFirst.Select(static each => each.Name).GroupBy(static name => name.Series))
        {
            if (series.Key == firstOfSeries.Series)
            {
                foreach (var name in series.Where(name => BackupName.IsInFuture(name.StartedAt, Time)))
                {
                    await report($"Warning: '{LocationOf(name)}' is dated in the future. Check the clocks, and delete it.");
                }
            }
            else if (series.First().StartedAt < firstOfSeries.StartedAt)
            {
                // A series with more recent backups belongs to another job, which prunes it.
                await report(
                    $"Note: --keep does not delete {CountText.Of(series.Count(), "backup")} of an earlier cluster or another prefix. "
                    + $"Delete '{store.LocationOf($"*-{series.Key}*")}' when you no longer need that data.");
            }
        }
    }

    /// <summary>Deletes from the end backwards, and stops at a failure, so that what remains is still a chain.</summary>
    private async Task<bool> TryDeleteChainAsync(BackupName full, List<StoredFile> files, CancellationToken cancellationToken)
    {
        var increments = IncrementName.FindAll(files).Where(each => each.Full == full);
        foreach (var name in increments.Select(static each => each.ToString()).Append(full.ToString()))
        {
            var isDeleted = await TryDeleteAsync(name, cancellationToken);
            if (!isDeleted)
            {
                return false;
            }
        }

        return true;
    }

    private Task<bool> TryDeleteAsync(string name, CancellationToken cancellationToken) =>
        StoreCalls.TryAsync($"'{store.LocationOf(name)}' could not be deleted", report, () => store.DeleteAsync(name, cancellationToken));
}
