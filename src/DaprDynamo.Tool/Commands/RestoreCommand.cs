using System.CommandLine;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>restore</c> command: writes the keys of a backup file to a cluster.</summary>
internal static class RestoreCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = TransferArguments.CreateBackupArgument();
        var prefix = new Option<string[]>("--prefix")
        {
            Description = "Restore only the keys with this prefix. You can repeat the option.",
        };
        var exclude = new Option<string[]>("--exclude")
        {
            Description = "Leave the keys with this prefix as they are. You can repeat the option.",
            HelpName = "prefix",
        };
        var keepExisting = new Option<bool>("--keep-existing")
        {
            Description = "Restore only the absent keys. By default, nothing is written if existing keys differ from the backup.",
        };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace the values of existing keys, except live locks." };
        var deleteExtra = new Option<bool>("--delete-extra")
        {
            Description = "Overwrite, and also delete the keys that the backup covers but does not contain. Asks for confirmation first.",
        };
        var until = TransferArguments.CreateUntilOption();
        var since = KeyArguments.CreateMomentOption(
            "--since",
            "Overwrite and delete only the keys that have changed since this moment, which an earlier restore has printed. "
            + "The target must be another cluster, without other writes. Asks for confirmation first.");
        var dryRun = TransferArguments.CreateDryRunOption();
        var salvage = new Option<bool>("--salvage")
        {
            Description = "If the file is truncated or corrupt, restore the intact keys before the damage; of a chain, restore "
                + "the last intact moment. The exit code is then 1.",
        };
        var fast = new Option<bool>("--fast")
        {
            Description = "Create keys without consensus, in a cluster that no application uses yet. Concurrent writes become siblings.",
        };
        var transfer = new TransferArguments();
        var s3 = new S3Arguments();
        var command = new Command("restore", "Writes the keys of a backup to a cluster of any size. It is safe to repeat.")
        {
            file, prefix, exclude, until, since, keepExisting, overwrite, deleteExtra, set.Yes, dryRun, salvage, fast, transfer.Rate,
            transfer.Timeout, s3.Endpoint, s3.Addressing,
        };
        command.RejectTogether(deleteExtra, salvage, "--delete-extra needs an intact backup, so it cannot be used with --salvage.");
        foreach (var creating in (Option[])[fast, keepExisting])
        {
            foreach (var replacing in (Option[])[overwrite, deleteExtra, since])
            {
                command.RejectTogether(
                    creating, replacing, $"{creating.Name} only creates keys, so it cannot be used with {replacing.Name}.");
            }
        }

        command.RejectTogether(since, deleteExtra, "--since deletes the keys that were deleted, so it cannot be used with --delete-extra.");
        command.RejectTogether(since, salvage, "--since needs an intact chain. Select its last intact moment with --until, not --salvage.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            if (run.IsConfirmed && !run.ValueOf(deleteExtra) && (run.ValueOf(since) ?? run.ValueOf(until)) is null)
            {
                throw new ToolException("--yes applies only to --delete-extra, --since and --until.", ExitCodes.BadArguments);
            }

            var filter = CreateFilter(run.ValueOf(prefix)!, run.ValueOf(exclude)!);
            var moments = new MomentOptions { Until = run.ValueOf(until), Since = run.ValueOf(since), Salvages = run.ValueOf(salvage) };
            await using var source = await s3.OpenBackupAsync(run, run.ValueOf(file), moments);
            RejectIfShrunk(source);
            await source.MakeSeekableAsync(run.Stopping);
            await using var cluster = await run.ConnectAsync();
            var restore = new RestoreSteps(run, transfer, cluster, source.Content, filter)
            {
                Overwrites = run.ValueOf(overwrite) || run.ValueOf(deleteExtra) || moments.Since is not null,
                KeepsExisting = run.ValueOf(keepExisting),
                Salvages = run.ValueOf(salvage),
                IsFast = run.ValueOf(fast),
                IsChain = source.Moments.Count > 1,
                AppliesChanges = moments.Since is not null,
            };
            if (moments.Until is { } time)
            {
                await restore.CheckMomentAsync(time, isConfirmed: run.IsConfirmed || run.ValueOf(dryRun));
            }

            var outcome = await ((run.ValueOf(deleteExtra), restore.AppliesChanges) switch
            {
                (true, _) => restore.WriteAndDeleteExtraAsync(run.ValueOf(dryRun)),
                (_, true) => restore.WriteChangesAsync(run.ValueOf(dryRun)),
                _ => restore.WriteAsync(run.ValueOf(dryRun)),
            });
            outcome = outcome with { Result = outcome.Result with { Damage = outcome.Result.Damage ?? source.Damage } };
            await WarnAsync(run.Terminal, outcome, restore.AppliesChanges ? [] : outcome.Result.EmptyPrefixes);
            var hasMoment = HasMoment(outcome, restore);
            var wantsMoment = moments.Until is not null || outcome.Result.Backup?.Position is not null;
            if (wantsMoment && !hasMoment)
            {
                await run.Terminal.WriteMessageAsync(
                    "Note: the cluster may differ from the saved moment. Before you use --since, restore with --delete-extra.");
            }

            await PrintAsync(run, outcome, hasMoment ? outcome.Result.Backup?.ConsistentAt : null, wantsMoment);
            return outcome.Result is { Damage: null, Report.Rejected: 0 } ? ExitCodes.Success : ExitCodes.Failed;
        });
    }

    /// <summary>
    /// Whether the cluster has the backup's state, so that <c>--since</c> can continue from it. <c>--keep-existing</c> and
    /// <c>--overwrite</c> alone can leave keys of another moment.
    /// </summary>
    private static bool HasMoment(RestoreOutcome outcome, RestoreSteps restore) => outcome.Result.Report is { Rejected: 0, Existing: 0 }
        && (restore is { Overwrites: false, KeepsExisting: false } || outcome.DeletedCount is not null);

    private static void RejectIfShrunk(BackupSource source)
    {
        if (source.HasShrunk)
        {
            throw new ToolException(
                "The newest moment has less than half of the keys of its full backup, so keys may have been deleted by mistake. Select a "
                + $"moment from {MomentText.Of(source.Moments[0])} to {MomentText.Of(source.Moments[^1])} with --until.",
                ExitCodes.BadArguments);
        }
    }

    /// <summary>Rejects an exclusion that would protect nothing, because the restore would then change the intended keys.</summary>
    private static KeyFilter CreateFilter(string[] prefixes, string[] exclusions)
    {
        if (Array.Exists(exclusions, static text => text.EndsWith('\r')))
        {
            throw new ToolException("--exclude ends in a carriage return, as a line of a Windows file does.", ExitCodes.BadArguments);
        }

        var selected = new KeyFilter(Array.ConvertAll(prefixes, KeyText.Parse));
        var excluded = Array.ConvertAll(exclusions, KeyText.Parse);
        return Array.Find(excluded, each => selected.FindPrefixOf(each) is null) is { } outside
            ? throw new ToolException($"--exclude '{KeyText.Format(outside)}' must start with a --prefix.", ExitCodes.BadArguments)
            : new(selected.Prefixes) { ExcludedPrefixes = excluded };
    }

    private static async Task WarnAsync(Terminal terminal, RestoreOutcome outcome, IReadOnlyList<string> emptyPrefixes)
    {
        var (report, backup, damage) = outcome.Result;
        await WriteReportText.WriteRejectionsAsync(terminal, report);
        if (damage is not null)
        {
            await terminal.WriteMessageAsync($"{damage} Any later {(backup is null ? "keys" : "changes")} are lost.");
        }

        if (backup is { Warnings: [_, ..] warnings })
        {
            await terminal.WriteMessageAsync(
                $"Warning: the backup was made of a degraded cluster, and may lack acknowledged writes. {string.Join(' ', warnings)}");
        }

        if (backup is { ConsistentAt: null })
        {
            await terminal.WriteMessageAsync(
                $"Warning: the backup is not of one moment, and may hold part of a transaction. {backup.NotConsistentReason}".TrimEnd());
        }

        if (report.DescribeLocks(KeyText.Format) is { } locks)
        {
            await terminal.WriteMessageAsync($"Note: {locks}");
        }

        foreach (var prefix in emptyPrefixes.Where(prefix => prefix.Length > 0 && backup is not null))
        {
            await terminal.WriteMessageAsync($"The backup has no key{KeyText.DescribePrefix(prefix)}.");
        }
    }

    private static Task PrintAsync(Invocation run, RestoreOutcome outcome, DateTimeOffset? consistentAt, bool printsMoment)
    {
        var ((report, backup, damage), isDryRun, deletedCount) = outcome;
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
            deleted = deletedCount,
            locks = report.Locks.Count,
            consistentAt,
        };
        var deleted = deletedCount is { } count ? $" {(isDryRun ? "Would delete" : "Deleted")} {CountText.OfKeys(count)}." : "";
        var moment = printsMoment && consistentAt is { } time ? $" The moment is {MomentText.Of(time)}." : "";
        var summary = WriteReportText.Summarize(report, isDryRun ? "Would restore" : "Restored", isDryRun);
        return run.PrintAsync(json, summary + deleted + moment);
    }
}
