using System.CommandLine;
using DaprDynamo.Backup;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Following;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>backup</c> command: writes the keys of a serving cluster to a file, a pipe, a folder or S3.</summary>
internal static class BackupCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = new Argument<string>("file")
        {
            Description = "The file to write, or - for standard output. In a folder or in s3://BUCKET/PREFIX, it gets a dated name.",
        };
        var prefix = TransferArguments.CreatePrefixOption("Back up only the keys with this prefix.");
        var allowDegraded = new Option<bool>("--allow-degraded")
        {
            Description = "Back up what can be read despite lost records, or nodes that are down. The file is marked as degraded.",
        };
        var allowInconsistent = new Option<bool>("--allow-inconsistent")
        {
            Description = "If the state of one moment cannot be had, save a backup that may hold part of a transaction. It is marked.",
        };
        var keep = new Option<int?>("--keep")
        {
            Description = "In a folder or S3, keep this many backups of the cluster, and any that no later one can replace. Default: all.",
            HelpName = "count",
        }.InRange(1);
        var follow = new FollowArguments();
        var forgetFollower = new Option<bool>("--forget-follower")
        {
            Description = "Tell the cluster that its continuous backup has ended for good, so that it no longer reports it as late.",
        };
        var transfer = new TransferArguments();
        var s3 = new S3Arguments();
        var command = new Command("backup", "Writes the keys of one moment to a compressed file while the cluster keeps serving.")
        {
            file, prefix, allowDegraded, allowInconsistent, keep, follow.Follow, follow.Interval, follow.FullEvery,
            forgetFollower, transfer.Rate, transfer.Timeout, s3.Endpoint, s3.Addressing, s3.Encryption, s3.KmsKey,
        };
        command.RejectIf(
            result => result.WasSpecified(forgetFollower) && (result.WasSpecified(follow.Follow) || result.WasSpecified(prefix)),
            "--forget-follower needs a single backup of all keys. Remove --follow and --prefix.");
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            var path = DataFiles.NormalizeOutputPath(run.ValueOf(file));
            using var store = OpenStore(path, s3.ToSettings(run, path));
            var intervals = follow.Read(run, hasStore: store is not null);
            if (store is null)
            {
                await RejectUnusablePathAsync(run, path, hasKeepOption: run.ValueOf(keep) is not null);
            }

            await using var cluster = await run.ConnectAsync();
            var scope = run.ValueOf(allowDegraded) ? ReadScope.ReachableReplicas : ReadScope.AllReplicas;
            if (intervals is var (interval, fullEvery))
            {
                var source = transfer.ToSourceOptions(run, progress: null) with { Prefix = run.ValueOf(prefix) ?? "", Scope = scope };
                var options = new FollowOptions(source, interval, fullEvery)
                {
                    Keep = run.ValueOf(keep),
                    OutputFolder = FindOutputFolder(path, store),
                    AcceptsInconsistency = run.ValueOf(allowInconsistent),
                };
                await FollowAsync(run, cluster, store!, options);
                return ExitCodes.Success;
            }

            var steps = new BackupSteps(run, transfer, cluster, run.ValueOf(prefix) ?? "", scope)
            {
                AcceptsInconsistency = run.ValueOf(allowInconsistent),
                OutputFolder = FindOutputFolder(path, store),
                Reporter = cluster.Backups with { Interval = run.ValueOf(forgetFollower) ? TimeSpan.Zero : null },
            };
            var outcome = store is null ? await steps.WriteToPathAsync(path) : await steps.AddToStoreAsync(store, run.ValueOf(keep));
            await PrintAsync(run, outcome);
            if (run.ValueOf(forgetFollower) && !outcome.IsReported)
            {
                throw new ToolException(
                    "The backup is saved, but the cluster still expects the follower. "
                    + "Repeat --forget-follower with a complete backup from a node to a file, a folder or S3.");
            }

            return ExitCodes.Success;
        });
    }

    private static async Task FollowAsync(Invocation run, ClusterClients cluster, IBackupStore store, FollowOptions options)
    {
        var log = new FollowLog(run, cluster.Backups with { Interval = options.Interval });
        options = options with { Source = options.Source with { OnRetry = log.ReportObstacle } };
        if (options.Source.Prefix is { Length: > 0 })
        {
            await log.NoteAsync("Note: the cluster monitors only backups of all keys, so it will not report if this one stalls.");
        }

        var followed = await FollowedCluster.FindAsync(cluster.Keys, options, run.Stopping);
        if (await new BackupFollower(followed, store, options, log, run.Stopping).RunAsync() is { } failure)
        {
            throw new ToolException($"The latest changes were not saved. {failure}", ExitCodes.Unavailable);
        }

        await log.NoteAsync("Stopped. All changes are saved.");
    }

    /// <returns>Null if the path names one file or standard output.</returns>
    private static IBackupStore? OpenStore(string path, S3Settings s3)
    {
        if (S3Url.Parse(path) is { } url)
        {
            return url.Key.EndsWith(BackupName.Extension, StringComparison.Ordinal)
                ? throw new ToolException("Backups in S3 get dated names. Name a prefix, not a file.", ExitCodes.BadArguments)
                : new S3Store(url, s3);
        }

        if (path != DataFiles.StandardStream && Directory.Exists(path))
        {
            return new FolderStore(path);
        }

        return Path.EndsInDirectorySeparator(path) ? throw new ToolException($"The folder '{path}' does not exist. Create it.") : null;
    }

    /// <returns>Null for S3, a pipe or a device.</returns>
    private static string? FindOutputFolder(string path, IBackupStore? store) => store switch
    {
        FolderStore => path,
        null when path != DataFiles.StandardStream && (!Path.Exists(path) || DataFiles.WouldReplaceContent(path)) =>
            Path.GetDirectoryName(Path.GetFullPath(path)),
        _ => null,
    };

    private static Task RejectUnusablePathAsync(Invocation run, string path, bool hasKeepOption)
    {
        if (hasKeepOption)
        {
            throw new ToolException("--keep applies only to an existing folder, or to s3://BUCKET/PREFIX.", ExitCodes.BadArguments);
        }

        if (path == DataFiles.StandardStream && run.IsJson)
        {
            throw new ToolException("--json cannot be used with '-', because the backup goes to standard output.", ExitCodes.BadArguments);
        }

        if (path == DataFiles.StandardStream && run.Terminal.IsStdoutTerminal)
        {
            throw new ToolException("A backup is binary. Redirect standard output, or name a file.", ExitCodes.BadArguments);
        }

        return PreviousBackup.RejectOtherFileAsync(run.Terminal, path, run.Stopping);
    }

    private static async Task PrintAsync(Invocation run, BackupOutcome outcome)
    {
        var (path, backup) = outcome;
        if (outcome.Kept is { } kept)
        {
            await run.Terminal.WriteMessageAsync($"Warning: the previous backup was kept as '{kept.Path}', because {kept.Reason}.");
        }

        if (backup.IsDegraded)
        {
            await run.Terminal.WriteMessageAsync(
                $"Warning: the backup is marked as degraded, and may lack acknowledged writes. {string.Join(' ', backup.Warnings)}");
        }

        if (backup.NotConsistentReason is { } reason)
        {
            await run.Terminal.WriteMessageAsync($"Warning: the backup was saved, but is not consistent. {reason}");
        }

        await run.Terminal.WriteMessagesAsync(backup.DescribeOversizedKeys(KeyText.Format).Select(static text => $"Warning: {text}"));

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
            backup.ConsistentAt,
            backup.NotConsistentReason,
            backup.PauseMs,
            kept = outcome.Kept?.Path,
            pruned = outcome.Pruned,
        };
        var pruned = outcome.Pruned.Count is > 0 and var count ? $" Deleted {CountText.Of(count, "older backup")}." : "";
        await run.PrintAsync(json, $"Backed up {keys} to {path}.{pruned}");
    }
}
