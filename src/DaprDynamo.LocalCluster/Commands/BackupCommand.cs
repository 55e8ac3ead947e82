using System.CommandLine;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Text;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.LocalCluster.Backups;
using DaprDynamo.LocalCluster.Keys;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>backup</c> command: writes the keys of a serving cluster to a file or a pipe.</summary>
internal static class BackupCommand
{
    // How many times faster than --rate the keys are counted. Listing a key costs a small fraction of reading it from all replicas.
    private const double CountingRateFactor = 20;

    internal static Command Create(CommandSet set)
    {
        var file = new Argument<string>("file")
        {
            Description = "The file to write, or - for standard output. An existing backup is replaced only by a finished one.",
        };
        var prefix = TransferArguments.CreatePrefixOption("Back up only the keys with this prefix.");
        var allowDegraded = new Option<bool>("--allow-degraded")
        {
            Description = "Back up what can be read despite lost records, or nodes that are down or older. The file is marked as degraded.",
        };
        var transfer = new TransferArguments();
        var command = new Command("backup", "Writes all keys to a compressed file while the cluster keeps serving.")
        {
            file, prefix, allowDegraded, transfer.Rate, transfer.Timeout,
        };
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            var path = DataFiles.NormalizeOutputPath(run.ValueOf(file));
            RejectUnusableStandardOutput(run, path);
            await PreviousBackup.RejectOtherFileAsync(run.Terminal, path, run.Stopping);
            using var cluster = await run.ConnectAsync();
            var start = run.ValueOf(prefix) ?? "";
            var scope = run.ValueOf(allowDegraded) ? ReadScope.ReachableReplicas : ReadScope.AllReplicas;
            var (backup, kept) = await DataFiles.WriteOutputAsync(run.Terminal, path, async output =>
            {
                var written = await KeyProgress.ShowAsync(run.Terminal, "Backing up", progress =>
                {
                    var options = transfer.ToSourceOptions(run, progress) with { Prefix = start, Scope = scope };
                    return WriteAsync(run, cluster.Keys, output, options, progress);
                }, run.Stopping);
                return (written, Kept: await PreviousBackup.DecideAsync(path, written, run.Stopping));
            }, static result => result.Kept?.Path, run.Stopping);
            await PrintAsync(run, path, backup, kept);
            return ExitCodes.Success;
        });
    }

    private static void RejectUnusableStandardOutput(Invocation run, string path)
    {
        if (path == DataFiles.StandardStream && run.IsJson)
        {
            throw new ToolException("--json cannot be used with '-', because the backup goes to standard output.", ExitCodes.BadArguments);
        }

        if (path == DataFiles.StandardStream && run.Terminal.IsStdoutTerminal)
        {
            throw new ToolException("A backup is binary. Redirect standard output, or name a file.", ExitCodes.BadArguments);
        }
    }

    private static async Task<BackupInfo> WriteAsync(
        Invocation run, DaprDynamoClient client, Stream output, SourceOptions options, KeyProgress progress)
    {
        // Count the keys only for a user who watches the bar, because counting takes another scan.
        if (run.Terminal.IsStderrTerminal)
        {
            progress.Begin("Counting", totalKeys: null);
            progress.Begin("Backing up", await CountKeysAsync(client, options, progress, run.Stopping));
        }

        try
        {
            return await BackupJob.RunAsync(client, output, options, progress.Report, run.Stopping);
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
    private static async Task<long?> CountKeysAsync(
        DaprDynamoClient client, SourceOptions options, KeyProgress progress, CancellationToken cancellationToken)
    {
        try
        {
            var count = 0L;
            await foreach (var _ in client.ListAsync(options.Prefix, cancellationToken: cancellationToken))
            {
                count++;
                progress.Report(count);
                if (count % KeyApi.MaxPageLimit == 0 && options.MaxKeysPerSecond is { } rate)
                {
                    await Task.Delay(TimeSpan.FromSeconds(KeyApi.MaxPageLimit / (CountingRateFactor * rate)), cancellationToken);
                }
            }

            return count;
        }
        catch (DaprDynamoException)
        {
            return null;
        }
    }

    private static async Task PrintAsync(Invocation run, string path, BackupInfo backup, KeptBackup? kept)
    {
        if (kept is not null)
        {
            await run.Terminal.WriteMessageAsync($"Warning: the previous backup was kept as '{kept.Path}', because {kept.Reason}.");
        }

        if (backup.IsDegraded)
        {
            await run.Terminal.WriteMessageAsync(
                $"Warning: the backup is marked as degraded, and may lack acknowledged writes. {string.Join(' ', backup.Warnings)}");
        }

        foreach (var warning in backup.DescribeOversizedKeys(KeyText.Format))
        {
            await run.Terminal.WriteMessageAsync($"Warning: {warning}");
        }

        var keys = CountText.OfKeys(backup.KeyCount) + KeyText.DescribePrefix(backup.Prefix);
        if (path == DataFiles.StandardStream)
        {
            await run.Terminal.WriteMessageAsync($"Backed up {keys}.");
            return;
        }

        var json = new
        {
            file = path,
            keys = backup.KeyCount,
            backup.Prefix,
            backup.StartedAt,
            degraded = backup.IsDegraded,
            backup.Warnings,
            oversizedKeys = backup.OversizedKeys.Select(static oversized => oversized.Key),
            backup.ClusterId,
            kept = kept?.Path,
        };
        await run.PrintAsync(json, $"Backed up {keys} to {path}.");
    }
}
