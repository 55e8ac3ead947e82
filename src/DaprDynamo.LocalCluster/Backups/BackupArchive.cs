using DaprDynamo.Backup.Files;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>Writes a backup. It calls its argument once, to open the output.</summary>
internal delegate Task<BackupInfo> BackupWriter(Func<BackupOrigin, Task<Stream>> openOutput);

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
    /// Deletes the oldest backups of a new backup's series, and what killed backups have left. The newest complete backup always stays.
    /// </summary>
    /// <param name="added">The name of the new backup, which has been verified. It stays even if a wrong clock has dated it back.</param>
    /// <param name="backup">The new backup.</param>
    /// <param name="keep">The number of backups to keep, including the new one.</param>
    /// <param name="cancellationToken">Cancels the pruning.</param>
    /// <returns>The locations of the deleted backups.</returns>
    /// <exception cref="ToolException">A file could not be listed, read or deleted.</exception>
    internal async Task<List<string>> PruneAsync(BackupName added, BackupInfo backup, int keep, CancellationToken cancellationToken)
    {
        try
        {
            var all = BackupName.ParseAll(await store.ListAsync(cancellationToken));
            var others = all.FindAll(name => name.Series == added.Series && name != added);
            var obsolete = others.Skip(keep - 1).ToList();
            if (obsolete.Count > 0 && !CanReplaceOthers(backup) && await FindNewestCompleteAsync(others, cancellationToken) is { } complete)
            {
                obsolete.Remove(complete);
            }

            foreach (var name in obsolete)
            {
                await store.DeleteAsync(name.ToString(), cancellationToken);
            }

            await store.DeleteUnfinishedAsync(
                text => BackupName.Parse(text) is { } name && name.Series == added.Series && name.StartedAt < added.StartedAt,
                cancellationToken);
            return obsolete.ConvertAll(name => store.LocationOf(name.ToString()));
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw new ToolException(
                $"The backup is in '{store.LocationOf(added.ToString())}', but pruning failed. {DataFiles.Explain(failure)}");
        }
    }

    /// <summary>An empty backup does not count, so that deleting all keys by mistake cannot prune their last copy.</summary>
    private static bool CanReplaceOthers(BackupInfo backup) => backup is { IsDegraded: false, KeyCount: > 0 };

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

    private async Task<BackupName?> FindNewestCompleteAsync(List<BackupName> newestFirst, CancellationToken cancellationToken)
    {
        foreach (var name in newestFirst)
        {
            if (await ReadIfIntactAsync(name, cancellationToken) is { } backup && CanReplaceOthers(backup))
            {
                return name;
            }
        }

        return null;
    }

    /// <returns>Null if the file is damaged.</returns>
    private async Task<BackupInfo?> ReadIfIntactAsync(BackupName name, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await store.OpenAsync(name.ToString(), cancellationToken);
            return await new BackupFileReader(file).VerifyAsync(cancellationToken);
        }
        catch (BackupFileException)
        {
            return null;
        }
    }
}
