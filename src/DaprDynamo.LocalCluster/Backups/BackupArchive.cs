using DaprDynamo.Backup.Files;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>Writes a backup. It calls its argument once, to open the output.</summary>
internal delegate Task<BackupInfo> BackupWriter(Func<BackupOrigin, Task<Stream>> openOutput);

/// <summary>The locations of the backups that pruning has deleted, or has kept although <c>--keep</c> does not include them.</summary>
/// <param name="Deleted">The obsolete backups.</param>
/// <param name="Spared">Complete backups that no later one can replace.</param>
/// <param name="DatedAhead">Backups whose date is in the future.</param>
internal sealed record PruneResult(IReadOnlyList<string> Deleted, IReadOnlyList<string> Spared, IReadOnlyList<string> DatedAhead)
{
    internal static PruneResult None { get; } = new([], [], []);
}

/// <summary>Adds dated backups to a store, verifies them, and prunes older ones.</summary>
internal sealed class BackupArchive(IBackupStore store)
{
    /// <summary>Writes a backup under a new name, and reads it back.</summary>
    /// <exception cref="ToolException">The backup could not be written or verified.</exception>
    internal async Task<(BackupName Name, BackupInfo Backup)> AddAsync(BackupWriter write, CancellationToken cancellationToken)
    {
        var (name, backup) = await WriteAsync(write, cancellationToken);
        var location = store.LocationOf(name.ToString());
        try
        {
            if (await ReadIfIntactAsync(name, cancellationToken) is { } stored && stored.StartedAt == backup.StartedAt)
            {
                return (name, backup);
            }

            // A restore would otherwise select the damaged file as the newest backup.
            await store.DeleteAsync(name.ToString(), cancellationToken);
            throw new ToolException($"The backup in '{location}' was damaged when it was read back, and has been deleted.");
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw new ToolException($"The backup in '{location}' could not be verified. {DataFiles.Explain(failure)}");
        }
    }

    /// <summary>
    /// Deletes the oldest backups of a new backup's series, and what killed backups have left. It never deletes a backup that began after
    /// the new one, because two concurrent jobs would then delete each other's.
    /// </summary>
    /// <param name="added">The name of the new backup, which has been verified.</param>
    /// <param name="backup">The new backup.</param>
    /// <param name="keep">The number of backups to keep, including the new one.</param>
    /// <exception cref="ToolException">A file could not be listed, read or deleted.</exception>
    internal async Task<PruneResult> PruneAsync(BackupName added, BackupInfo backup, int keep, CancellationToken cancellationToken)
    {
        try
        {
            var series = BackupName.ParseAll(await store.ListAsync(cancellationToken)).FindAll(name => name.Series == added.Series);
            var older = series.FindAll(name => name.StartedAt < added.StartedAt);
            var spared = await FindIrreplaceableAsync(backup, older, keep - 1, cancellationToken);
            var obsolete = older.Skip(keep - 1).Except(spared).ToList();
            foreach (var name in obsolete)
            {
                await store.DeleteAsync(name.ToString(), cancellationToken);
            }

            await store.DeleteUnfinishedAsync(
                text => BackupName.Parse(text) is { } name && name.Series == added.Series && name.StartedAt < added.StartedAt,
                cancellationToken);
            return new(LocationsOf(obsolete), LocationsOf(spared), LocationsOf(series.FindAll(static name => name.IsDatedAhead)));
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw new ToolException(
                $"The backup is in '{store.LocationOf(added.ToString())}', but pruning failed. {DataFiles.Explain(failure)}");
        }
    }

    /// <summary>Returns the number of keys that a backup is known to restore completely; 0 if it is damaged or degraded.</summary>
    private static long CompleteKeyCountOf(BackupInfo? backup) => backup is { IsDegraded: false, OversizedKeys: [] } ? backup.KeyCount : 0;

    private List<string> LocationsOf(List<BackupName> names) => names.ConvertAll(name => store.LocationOf(name.ToString()));

    private async Task<(BackupName Name, BackupInfo Backup)> WriteAsync(BackupWriter write, CancellationToken cancellationToken)
    {
        BackupName? name = null;
        IPendingFile? file = null;
        try
        {
            var backup = await write(async origin =>
            {
                name = BackupName.Of(origin);
                file = await store.CreateAsync(name.ToString(), cancellationToken);
                return file.Stream;
            });
            await file!.CommitAsync();
            return (name!, backup);
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw DataFiles.CannotWrite(store.LocationOf(name?.ToString() ?? ""), failure);
        }
        finally
        {
            await (file?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    /// <summary>Finds the complete backups beyond the retained ones that have far more keys than any later complete backup.</summary>
    private async Task<List<BackupName>> FindIrreplaceableAsync(
        BackupInfo added, List<BackupName> olderNewestFirst, int retainedCount, CancellationToken cancellationToken)
    {
        var irreplaceable = new List<BackupName>();
        var unreadRetained = new Queue<BackupName>(olderNewestFirst.Take(retainedCount));
        var laterKeyCount = CompleteKeyCountOf(added);
        foreach (var name in olderNewestFirst.Skip(retainedCount))
        {
            var keyCount = CompleteKeyCountOf(await ReadIfIntactAsync(name, cancellationToken));

            // Read the retained backups only as far as needed, because each is a download.
            while (Shrinkage.IsSuspicious(keyCount, laterKeyCount) && unreadRetained.Count > 0)
            {
                var retained = await ReadIfIntactAsync(unreadRetained.Dequeue(), cancellationToken);
                laterKeyCount = Math.Max(laterKeyCount, CompleteKeyCountOf(retained));
            }

            if (Shrinkage.IsSuspicious(keyCount, laterKeyCount))
            {
                irreplaceable.Add(name);
                laterKeyCount = keyCount;
            }
        }

        return irreplaceable;
    }

    /// <returns>Null if the file is damaged, or a concurrent job has pruned it.</returns>
    private async Task<BackupInfo?> ReadIfIntactAsync(BackupName name, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await store.OpenAsync(name.ToString(), cancellationToken);
            return await new BackupFileReader(file).VerifyAsync(cancellationToken);
        }
        catch (Exception failure) when (failure is BackupFileException or FileNotFoundException)
        {
            return null;
        }
    }
}
