using DaprDynamo.Backup;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Backups;

/// <summary>What <c>backup</c> has done.</summary>
/// <param name="Location">The path or URL of the new backup, or - for standard output.</param>
/// <param name="Backup">The new backup.</param>
internal sealed record BackupOutcome(string Location, BackupInfo Backup)
{
    /// <summary>The file that was kept instead of being replaced; null if there is none.</summary>
    internal KeptBackup? Kept { get; init; }

    /// <summary>The locations of the older backups that were deleted.</summary>
    internal IReadOnlyList<string> Pruned { get; init; } = [];

    /// <summary>Whether the cluster has accepted a report of the backup.</summary>
    internal bool IsReported { get; init; }
}

/// <summary>Runs the steps of <c>backup</c> with a progress display.</summary>
internal sealed class BackupSteps(Invocation run, TransferArguments transfer, ClusterClients cluster, string prefix, ReadScope scope)
{
    // How many times faster than --rate the keys are counted. Listing a key costs a small fraction of reading it from all replicas.
    private const double CountingRateFactor = 20;

    /// <inheritdoc cref="BackupJob.AcceptsInconsistency"/>
    internal bool AcceptsInconsistency { get; init; }

    /// <inheritdoc cref="BackupJob.OutputFolder"/>
    internal string? OutputFolder { get; init; }

    internal required BackupReporter Reporter { get; init; }

    /// <summary>Writes a file or a pipe.</summary>
    internal async Task<BackupOutcome> WriteToPathAsync(string path)
    {
        var isOrdinaryFile = false;
        var outcome = await DataFiles.WriteOutputAsync(run.Terminal, path, async output =>
        {
            isOrdinaryFile = ReplacementFile.IsOrdinaryFile(output);
            var backup = await WriteAsync(_ => Task.FromResult(output));
            return new BackupOutcome(path, backup) { Kept = await PreviousBackup.DecideAsync(path, backup, run.Stopping) };
        }, static written => written.Kept?.Path, run.Stopping);

        // The tool cannot know whether the reader of a pipe or a device has stored the backup.
        return isOrdinaryFile ? outcome with { IsReported = await TryReportAsync(outcome.Backup) } : outcome;
    }

    /// <summary>Adds a backup with a dated name to a store.</summary>
    /// <param name="store">The destination.</param>
    /// <param name="keep">The number of backups to keep; null to delete nothing.</param>
    internal async Task<BackupOutcome> AddToStoreAsync(IBackupStore store, int? keep)
    {
        var archive = new BackupArchive(store, run.Terminal.WriteMessageAsync);
        var (summary, backup) = await archive.AddAsync(WriteAsync, run.Stopping);
        var isReported = await TryReportAsync(backup);
        var pruner = new BackupPruner(store, run.Terminal.WriteMessageAsync);
        var pruned = keep is { } count ? await pruner.PruneAsync(summary, count, run.Stopping) : [];
        return new BackupOutcome(store.LocationOf(summary.Name.ToString()), backup) { Pruned = pruned, IsReported = isReported };
    }

    private async Task<bool> TryReportAsync(BackupInfo backup)
    {
        var (isReported, note) = await Reporter.ReportIfCompleteAsync(backup, DateTimeOffset.UtcNow - backup.StartedAt, run.Stopping);
        if (note is not null)
        {
            await run.Terminal.WriteMessageAsync(note);
        }

        return isReported;
    }

    private Task<BackupInfo> WriteAsync(Func<BackupOrigin, Task<Stream>> openOutput) =>
        KeyProgress.ShowAsync(run.Terminal, "Backing up", progress => WriteAsync(openOutput, progress), run.Stopping);

    private async Task<BackupInfo> WriteAsync(Func<BackupOrigin, Task<Stream>> openOutput, KeyProgress progress)
    {
        var options = transfer.ToSourceOptions(run, progress) with { Prefix = prefix, Scope = scope };

        // Count the keys only for a user who watches the bar, because counting takes another scan.
        if (run.Terminal.IsStderrTerminal)
        {
            progress.Begin("Counting", totalKeys: null);
            progress.Begin("Backing up", await CountKeysAsync(options.MaxKeysPerSecond, progress));
        }

        try
        {
            var job = new BackupJob(cluster.Keys, options)
            {
                OutputFolder = OutputFolder,
                OnProgress = progress.Report,
                AcceptsInconsistency = AcceptsInconsistency,
            };
            return await job.RunAsync(openOutput, run.Stopping);
        }
        catch (InconsistentBackupException inconsistent)
        {
            throw new ToolException(
                $"No backup was made, because it could hold part of a transaction. {inconsistent.Message} "
                + "Remove the cause, or add --allow-inconsistent to accept that.");
        }
        catch (DegradedClusterException degraded)
        {
            throw new ToolException(
                $"No backup was made, because it could lack acknowledged writes. {degraded.Message} "
                + "Repair the cluster, or add --allow-degraded to back up what can be read.",
                ExitCodes.Unavailable);
        }
    }

    /// <returns>The number of keys; null if they cannot be listed now, which the backup itself then handles or reports.</returns>
    private async Task<long?> CountKeysAsync(int? maxKeysPerSecond, KeyProgress progress)
    {
        try
        {
            var count = 0L;
            await foreach (var _ in cluster.Keys.ListAsync(prefix, cancellationToken: run.Stopping))
            {
                count++;
                progress.Report(count);
                if (count % KeyApi.MaxPageLimit == 0 && maxKeysPerSecond is { } rate)
                {
                    await Task.Delay(TimeSpan.FromSeconds(KeyApi.MaxPageLimit / (CountingRateFactor * rate)), run.Stopping);
                }
            }

            return count;
        }
        catch (DaprDynamoException)
        {
            return null;
        }
    }
}
