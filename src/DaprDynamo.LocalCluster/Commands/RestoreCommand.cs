using System.CommandLine;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Text;
using DaprDynamo.Client;
using DaprDynamo.LocalCluster.Keys;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>restore</c> command: writes the keys of a backup file to a cluster.</summary>
internal static class RestoreCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = new Argument<string>("file") { Description = "The backup file, or - for standard input." };
        var prefix = TransferArguments.CreatePrefixOption("Restore only the keys with this prefix.");
        var overwrite = TransferArguments.CreateOverwriteOption();
        var dryRun = TransferArguments.CreateDryRunOption();
        var salvage = new Option<bool>("--salvage")
        {
            Description = "If the file is truncated or corrupt, restore the intact keys before the damage. The exit code is then 1.",
        };
        var transfer = new TransferArguments();
        var command = new Command("restore", "Writes the keys of a backup to a cluster of any size. It is safe to repeat.")
        {
            file, prefix, overwrite, dryRun, salvage, transfer.Rate, transfer.Timeout,
        };
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            await using var input = await DataFiles.OpenInputAsync(run.Terminal, run.ValueOf(file), run.Stopping);
            using var cluster = await run.ConnectAsync();
            var isDryRun = run.ValueOf(dryRun);
            var activity = isDryRun ? "Comparing" : "Restoring";
            var result = await KeyProgress.ShowAsync(run.Terminal, input.CanSeek ? "Verifying the file" : activity, progress =>
            {
                var options = transfer.ToWriteOptions(run, progress) with { Overwrites = run.ValueOf(overwrite), IsDryRun = isDryRun };
                var job = new RestoreJob(cluster.Keys, options)
                {
                    Prefix = run.ValueOf(prefix) ?? "",
                    Salvages = run.ValueOf(salvage),
                    OnVerified = keyCount => progress.Begin(activity, keyCount),
                };
                return RunAsync(job, input, isDryRun, run.Stopping);
            }, run.Stopping);
            await PrintAsync(run, result, run.ValueOf(prefix), isDryRun);
            return result is { Damage: null, Report.Rejected: 0 } ? ExitCodes.Success : ExitCodes.Failed;
        });
    }

    private static async Task<RestoreResult> RunAsync(RestoreJob job, Stream input, bool isDryRun, CancellationToken cancellationToken)
    {
        try
        {
            return await job.RunAsync(input, cancellationToken);
        }
        catch (BackupFileException invalid)
        {
            var outcome = job.Report.Written switch
            {
                > 0 and var written when !isDryRun => $"Restored {CountText.OfKeys(written)}.",
                _ when invalid.IsSalvageable && input.CanSeek => "Nothing was written. Add --salvage to restore the intact keys.",
                _ => "Nothing was written.",
            };
            throw new ToolException($"{invalid.Message} {outcome}");
        }
        catch (DaprDynamoException failure)
        {
            throw TransferArguments.DescribeInterruptedWrite(failure, job.Report, job.HasHadUnknownOutcome, isDryRun);
        }
    }

    private static async Task PrintAsync(Invocation run, RestoreResult result, string? prefix, bool isDryRun)
    {
        var (report, backup, damage) = result;
        await WriteReportText.WriteRejectionsAsync(run.Terminal, report);
        if (damage is not null)
        {
            await run.Terminal.WriteMessageAsync($"{damage} Any later keys are lost.");
        }

        if (backup is { Warnings: [_, ..] warnings })
        {
            await run.Terminal.WriteMessageAsync(
                $"Warning: the backup was made of a degraded cluster, and may lack acknowledged writes. {string.Join(' ', warnings)}");
        }

        if (prefix is not null && backup is not null && report.Processed == 0)
        {
            await run.Terminal.WriteMessageAsync($"The backup has no key{KeyText.DescribePrefix(prefix)}.");
        }

        var json = new
        {
            report.Written,
            replaced = isDryRun ? report.Replaced : (long?)null,
            report.Existing,
            report.Expired,
            report.Rejected,
            dryRun = isDryRun,
            damage,
            backup = backup is null ? null : new { keys = backup.KeyCount, backup.Prefix, backup.StartedAt, backup.Warnings },
        };
        await run.PrintAsync(json, WriteReportText.Summarize(report, isDryRun ? "Would restore" : "Restored", isDryRun));
    }
}
