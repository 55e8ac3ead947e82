using DaprDynamo.Backup.Files;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Backups;

/// <summary>Writes a backup. It calls its argument once, to open the output.</summary>
internal delegate Task<BackupInfo> BackupWriter(Func<BackupOrigin, Task<Stream>> openOutput);

/// <summary>Adds dated backups to a store, and verifies them.</summary>
/// <param name="report">Shows a warning.</param>
internal sealed class BackupArchive(IBackupStore store, Func<string, Task> report)
{
    // Some servers reject an upload without content.
    private static readonly byte[] SummaryContent = "This file's name describes a backup for 'daprdynamo backup --keep'.\n"u8.ToArray();

    /// <summary>Writes a backup under a new name, reads it back, and saves its summary.</summary>
    /// <exception cref="ToolException">The backup could not be written or verified.</exception>
    internal async Task<(BackupSummary Summary, BackupInfo Backup)> AddAsync(BackupWriter write, CancellationToken cancellationToken)
    {
        var (name, backup) = await WriteAsync(write, cancellationToken);
        var summary = BackupSummary.Of(name, backup, await VerifyAsync(name, backup, cancellationToken));
        try
        {
            await using var file = await store.CreateAsync(summary.ToString(), cancellationToken);
            await file.Stream.WriteAsync(SummaryContent, cancellationToken);
            await file.CommitAsync();
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            await report(
                $"Warning: '{store.LocationOf(summary.ToString())}' could not be written, so --keep will know only the backup's size. "
                + DataFiles.Explain(failure));
        }

        return (summary, backup);
    }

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

    /// <returns>The size of the stored file, in bytes.</returns>
    private async Task<long> VerifyAsync(BackupName name, BackupInfo backup, CancellationToken cancellationToken)
    {
        var location = store.LocationOf(name.ToString());
        try
        {
            if (await MeasureIfIntactAsync(name, backup, cancellationToken) is { } sizeBytes)
            {
                return sizeBytes;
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

    /// <returns>Null if the file is damaged or missing, or holds another backup.</returns>
    private async Task<long?> MeasureIfIntactAsync(BackupName name, BackupInfo backup, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await store.OpenAsync(name.ToString(), cancellationToken);
            var stored = await new BackupFileReader(file).VerifyAsync(cancellationToken);
            return stored.StartedAt == backup.StartedAt ? file.Length : null;
        }
        catch (Exception failure) when (failure is BackupFileException or FileNotFoundException)
        {
            return null;
        }
    }
}
