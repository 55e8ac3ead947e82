using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

/// <summary>Writes a backup. It calls its argument once, to open the output.</summary>
internal delegate Task<BackupInfo> BackupWriter(Func<BackupOrigin, Task<Stream>> openOutput);

/// <summary>Adds dated backups and their increments to a store, and verifies them.</summary>
/// <param name="report">Shows a warning.</param>
internal sealed class BackupArchive(IBackupStore store, Func<string, Task> report)
{
    // Some servers reject an upload without content.
    private static readonly byte[] SummaryContent = "This file's name describes a backup for 'daprdynamo backup --keep'.\n"u8.ToArray();

    /// <summary>Writes a backup under a new name, reads it back, and saves its summary.</summary>
    /// <exception cref="ArchiveException">The backup could not be written or verified.</exception>
    internal async Task<(BackupSummary Summary, BackupInfo Backup)> AddAsync(BackupWriter write, CancellationToken cancellationToken)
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
            var summary = BackupSummary.Of(name!, backup, file!.Stream.Length);
            await CommitAsync(file, summary, backup, cancellationToken);
            return (summary, backup);
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            throw new ArchiveException($"Cannot write '{store.LocationOf(name?.ToString() ?? "")}'. {StorageFailure.Explain(failure)}");
        }
        finally
        {
            await (file?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    /// <summary>Writes an increment, and reads it back.</summary>
    /// <exception cref="ArchiveException">The increment could not be written or verified.</exception>
    internal Task<BackupInfo> AddIncrementAsync(
        IncrementName name, BackupOrigin origin, IEnumerable<Entry> changes, CancellationToken cancellationToken) =>
        StoreCalls.RequireAsync($"Cannot write '{store.LocationOf(name.ToString())}'", async () =>
        {
            await using var file = await store.CreateAsync(name.ToString(), cancellationToken);
            var increment = await BackupFileWriter.WriteAllAsync(file.Stream, origin, changes, cancellationToken);
            await file.CommitAsync();
            await VerifyAsync(name.ToString(), increment, cancellationToken);
            return increment;
        });

    /// <summary>Lists the files whose names have a prefix.</summary>
    /// <exception cref="ArchiveException">The store could not be listed.</exception>
    internal Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        StoreCalls.RequireAsync($"Cannot read '{store.LocationOf("")}'", () => store.ListAsync(prefix, cancellationToken));

    /// <summary>Starts the summary before the backup appears. While it is unfinished, a concurrent job does not prune the backup.</summary>
    private async Task CommitAsync(IPendingFile file, BackupSummary summary, BackupInfo backup, CancellationToken cancellationToken)
    {
        IPendingFile? summaryFile = null;
        try
        {
            await TryForSummaryAsync(summary, async () => summaryFile = await store.CreateAsync(summary.ToString(), cancellationToken));
            await file.CommitAsync();
            await VerifyAsync(summary.Name.ToString(), backup, cancellationToken);
            if (summaryFile is not null)
            {
                await TryForSummaryAsync(summary, async () =>
                {
                    await summaryFile.Stream.WriteAsync(SummaryContent, cancellationToken);
                    await summaryFile.CommitAsync();
                });
            }
        }
        finally
        {
            await TryForSummaryAsync(summary, async () => await (summaryFile?.DisposeAsync() ?? ValueTask.CompletedTask));
        }
    }

    private Task<bool> TryForSummaryAsync(BackupSummary summary, Func<Task> step) => StoreCalls.TryAsync(
        $"'{store.LocationOf(summary.ToString())}' could not be written, so --keep will know only the backup's size", report, step);

    private Task<BackupInfo> VerifyAsync(string name, BackupInfo backup, CancellationToken cancellationToken)
    {
        var location = store.LocationOf(name);
        return StoreCalls.RequireAsync($"The backup in '{location}' could not be verified", async () =>
        {
            var stored = await ReadIfIntactAsync(name, cancellationToken);
            if (stored is null)
            {
                // Delete the damaged file, or a restore would select it as the newest backup.
                await store.DeleteAsync(name, cancellationToken);
                throw new ArchiveException($"The backup in '{location}' was damaged when it was read back, and has been deleted.");
            }

            return stored.Checksum == backup.Checksum
                ? stored
                : throw new ArchiveException($"Another job began in the same millisecond, and has replaced '{location}' with its backup.");
        });
    }

    /// <returns>Null if the file is damaged or missing.</returns>
    private async Task<BackupInfo?> ReadIfIntactAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await store.OpenAsync(name, cancellationToken);
            return await new BackupFileReader(file, isIncrement: IncrementName.Parse(name) is not null).VerifyAsync(cancellationToken);
        }
        catch (Exception failure) when (failure is BackupFileException or FileNotFoundException)
        {
            return null;
        }
    }
}
