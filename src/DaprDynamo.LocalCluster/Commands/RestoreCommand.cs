using System.CommandLine;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.Text;
using DaprDynamo.LocalCluster.Keys;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.LocalCluster.Transfers;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>restore</c> command: writes the keys of a backup file to a cluster.</summary>
internal static class RestoreCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = TransferArguments.CreateBackupArgument();
        var prefix = TransferArguments.CreatePrefixOption("Restore only the keys with this prefix.");
        var exclude = new Option<string[]>("--exclude")
        {
            Description = "Leave the keys with this prefix as they are, such as locks. You can repeat the option.",
            HelpName = "prefix",
        };
        var overwrite = TransferArguments.CreateOverwriteOption();
        var deleteExtra = new Option<bool>("--delete-extra")
        {
            Description = "Overwrite, and also delete the keys that the backup covers but does not contain. Asks for confirmation first.",
        };
        var yes = Confirmation.CreateYesOption();
        var dryRun = TransferArguments.CreateDryRunOption();
        var salvage = new Option<bool>("--salvage")
        {
            Description = "If the file is truncated or corrupt, restore the intact keys before the damage. The exit code is then 1.",
        };
        var fast = new Option<bool>("--fast")
        {
            Description = "Create keys without consensus, in a cluster that no application uses yet. Concurrent writes become siblings.",
        };
        var transfer = new TransferArguments();
        var s3 = new S3Arguments();
        var command = new Command("restore", "Writes the keys of a backup to a cluster of any size. It is safe to repeat.")
        {
            file, prefix, exclude, overwrite, deleteExtra, yes, dryRun, salvage, fast, transfer.Rate, transfer.Timeout,
            s3.Endpoint, s3.Addressing,
        };
        command.RejectTogether(deleteExtra, salvage, "--delete-extra needs an intact backup, so it cannot be used with --salvage.");
        command.RejectTogether(fast, overwrite, "--fast only creates keys, so it cannot be used with --overwrite.");
        command.RejectTogether(fast, deleteExtra, "--fast only creates keys, so it cannot be used with --delete-extra.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            if (run.ValueOf(yes) && !run.ValueOf(deleteExtra))
            {
                throw new ToolException("--yes applies only to --delete-extra.", ExitCodes.BadArguments);
            }

            var filter = CreateFilter(run.ValueOf(prefix) ?? "", run.ValueOf(exclude)!);
            await using var source = await s3.OpenBackupAsync(run, run.ValueOf(file));
            using var cluster = await run.ConnectAsync();
            var restore = new RestoreSteps(run, transfer, cluster.Keys, source.Content, filter)
            {
                Overwrites = run.ValueOf(overwrite) || run.ValueOf(deleteExtra),
                Salvages = run.ValueOf(salvage),
                IsFast = run.ValueOf(fast),
            };
            var outcome = run.ValueOf(deleteExtra)
                ? await restore.WriteAndDeleteExtraAsync(run.ValueOf(dryRun), isConfirmed: run.ValueOf(yes))
                : await restore.WriteAsync(run.ValueOf(dryRun));
            await WarnAsync(run.Terminal, outcome, run.ValueOf(prefix));
            await PrintAsync(run, outcome);
            return outcome.Result is { Damage: null, Report.Rejected: 0 } ? ExitCodes.Success : ExitCodes.Failed;
        });
    }

    /// <summary>Rejects an exclusion that would protect nothing, because the restore would then change the intended keys.</summary>
    private static KeyFilter CreateFilter(string prefix, string[] exclusions)
    {
        if (Array.Exists(exclusions, static text => text.EndsWith('\r')))
        {
            throw new ToolException("--exclude ends in a carriage return, as a line of a Windows file does.", ExitCodes.BadArguments);
        }

        var excluded = Array.ConvertAll(exclusions, KeyText.Parse);
        return Array.Find(excluded, each => !each.StartsWith(prefix, StringComparison.Ordinal)) is { } outside
            ? throw new ToolException(
                $"--exclude '{KeyText.Format(outside)}' must start with the --prefix, '{KeyText.Format(prefix)}'.", ExitCodes.BadArguments)
            : new(prefix) { ExcludedPrefixes = excluded };
    }

    private static async Task WarnAsync(Terminal terminal, RestoreOutcome outcome, string? prefix)
    {
        var (report, backup, damage) = outcome.Result;
        await WriteReportText.WriteRejectionsAsync(terminal, report);
        if (damage is not null)
        {
            await terminal.WriteMessageAsync($"{damage} Any later keys are lost.");
        }

        if (backup is { Warnings: [_, ..] warnings })
        {
            await terminal.WriteMessageAsync(
                $"Warning: the backup was made of a degraded cluster, and may lack acknowledged writes. {string.Join(' ', warnings)}");
        }

        if (backup is { NotConsistentReason: { } reason })
        {
            await terminal.WriteMessageAsync($"Warning: the backup is not of one moment, and may hold part of a transaction. {reason}");
        }

        if (outcome.ExpiringKeysWarning is { } warning)
        {
            await terminal.WriteMessageAsync(warning);
        }

        if (prefix is not null && backup is not null && report.Processed == 0)
        {
            await terminal.WriteMessageAsync($"The backup has no key{KeyText.DescribePrefix(prefix)}.");
        }
    }

    private static Task PrintAsync(Invocation run, RestoreOutcome outcome)
    {
        var ((report, backup, damage), isDryRun, extra) = outcome;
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
            report.Unchanged,
            deleted = extra?.Count,
            changedWithTtl = outcome.Expiring.Count,
        };
        var deleted = extra is { Count: var count } ? $" {(isDryRun ? "Would delete" : "Deleted")} {CountText.OfKeys(count)}." : "";
        return run.PrintAsync(json, WriteReportText.Summarize(report, isDryRun ? "Would restore" : "Restored", isDryRun) + deleted);
    }
}
