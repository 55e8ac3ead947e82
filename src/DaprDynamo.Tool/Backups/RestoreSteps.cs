using DaprDynamo.Backup;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Backups;

/// <summary>What <c>restore</c> has done, or would do.</summary>
/// <param name="Result">The outcomes of the backup's keys.</param>
/// <param name="IsDryRun">Whether the numbers are predictions.</param>
/// <param name="DeletedCount">The number of deleted keys; null without <c>--delete-extra</c> or <c>--since</c>.</param>
internal sealed record RestoreOutcome(RestoreResult Result, bool IsDryRun, long? DeletedCount = null)
{
    internal RestoreOutcome With(ExtraKeyCount extra) => this with
    {
        Result = Result with { Report = Result.Report with { Locks = Result.Report.Locks.Add(extra.Locks) } },
        DeletedCount = extra.Count,
    };
}

/// <summary>Runs the steps of <c>restore</c> with a progress display, and says after a failure what has been changed.</summary>
/// <param name="input">The backup, which can seek.</param>
internal sealed class RestoreSteps(Invocation run, TransferArguments transfer, ClusterClients cluster, Stream input, KeyFilter filter)
{
    internal bool Overwrites { get; init; }

    internal bool KeepsExisting { get; init; }

    internal bool Salvages { get; init; }

    internal bool IsFast { get; init; }

    /// <summary>Whether the backup is a chain, whose newest moment may have advanced since an interrupted restore.</summary>
    internal bool IsChain { get; init; }

    /// <inheritdoc cref="WriteOptions.AppliesChanges"/>
    internal bool AppliesChanges { get; init; }

    /// <summary>Says how far the saved moment lies before the requested time, and asks if more writes than usual may be missing.</summary>
    internal async Task CheckMomentAsync(DateTimeOffset until, bool isConfirmed)
    {
        BackupOrigin origin;
        try
        {
            origin = await new BackupFileReader(input, AppliesChanges).ReadOriginAsync(run.Stopping);
        }
        catch (BackupFileException invalid)
        {
            throw new ToolException($"{invalid.Message} Nothing was written.");
        }

        input.Position = 0;
        await (MomentGap.Of(origin, until) switch
        {
            null => Task.CompletedTask,
            { IsSuspicious: true } gap when !isConfirmed =>
                run.Terminal.ConfirmAsync(cluster.Name, $"{gap} It lacks any writes in between. Restore it?"),
            var gap => run.Terminal.WriteMessageAsync(gap.ToString()),
        });
    }

    /// <summary>Writes the backup's keys.</summary>
    internal async Task<RestoreOutcome> WriteAsync(bool isDryRun)
    {
        var activity = isDryRun ? "Comparing" : "Restoring";
        var result = await KeyProgress.ShowAsync(run.Terminal, "Verifying the file", progress =>
        {
            var job = new RestoreJob(cluster.Keys.ExtendLimits(), CreateOptions(progress) with { IsDryRun = isDryRun })
            {
                Filter = filter,
                KeepsExisting = KeepsExisting,
                Salvages = Salvages,
                OnVerified = keyCount => progress.Begin(activity, keyCount),
            };
            return RunAsync(job, isDryRun);
        }, run.Stopping);
        return new RestoreOutcome(result, isDryRun, AppliesChanges ? result.Report.Deleted : null);
    }

    /// <summary>Writes and deletes the keys of an increment.</summary>
    internal async Task<RestoreOutcome> WriteChangesAsync(bool isDryRun)
    {
        if (!isDryRun && !run.IsConfirmed)
        {
            await ConfirmAsync(await WriteAsync(isDryRun: true), filter.Prefixes);
            input.Position = 0;
        }

        return await WriteAsync(isDryRun);
    }

    /// <summary>Returns the selected keys to their saved state. Deletes come last, so that a failed restore has removed nothing.</summary>
    internal async Task<RestoreOutcome> WriteAndDeleteExtraAsync(bool isDryRun)
    {
        var extra = await KeyProgress.ShowAsync(run.Terminal, "Finding extra keys", FindExtraAsync, run.Stopping);
        if (isDryRun || !run.IsConfirmed)
        {
            input.Position = 0;
            var predicted = (await WriteAsync(isDryRun: true)).With(extra.Found);
            if (isDryRun)
            {
                return predicted;
            }

            await ConfirmAsync(predicted, extra.Prefixes);
        }

        input.Position = 0;
        var written = await WriteAsync(isDryRun: false);
        var deleted = await KeyProgress.ShowAsync(run.Terminal, "Deleting", progress => DeleteAsync(extra, progress), run.Stopping);
        return written.With(deleted);
    }

    private WriteOptions CreateOptions(KeyProgress progress) => transfer.ToWriteOptions(run, progress) with
    {
        Overwrites = Overwrites,
        CreatesUnconditionally = IsFast,
        AppliesChanges = AppliesChanges,

        // A standby has no clients. Its locks are copies, which must follow their originals.
        IsLock = AppliesChanges ? null : KeyOwners.IsLock,
    };

    private async Task<RestoreResult> RunAsync(RestoreJob job, bool isDryRun)
    {
        try
        {
            return await job.RunAsync(input, run.Stopping);
        }
        catch (BackupFileException invalid)
        {
            var outcome = job.Report.Written switch
            {
                > 0 and var written when !isDryRun => $"Restored {CountText.OfKeys(written)}.",
                _ when invalid.IsSalvageable => "Nothing was written. Add --salvage to restore the intact keys.",
                _ => "Nothing was written.",
            };
            throw new ToolException($"{invalid.Message} {outcome}");
        }
        catch (OwnClusterException own)
        {
            throw new ToolException(
                $"--since has changed nothing in {cluster.Name}. {own.Message} Select the standby with --address.", ExitCodes.BadArguments);
        }
        catch (MixedStateException mixed)
        {
            throw new ToolException(
                $"{mixed.Describe(KeyText.Format)} Add --delete-extra to return to the saved state, --overwrite to replace only the "
                + "backup's keys, or --keep-existing to restore only the absent ones."
                + (IsChain ? " To continue an interrupted restore, name the file that it has printed." : ""),
                ExitCodes.ConditionNotMet);
        }
        catch (DaprDynamoException failure)
        {
            throw TransferArguments.DescribeInterruptedWrite(failure, job.Report, job.HasHadUnknownOutcome, isDryRun);
        }
    }

    private async Task<ExtraKeys> FindExtraAsync(KeyProgress progress)
    {
        try
        {
            return await ExtraKeys.FindAsync(cluster.Keys, input, filter, CreateOptions(progress), run.Stopping);
        }
        catch (BackupFileException unusable)
        {
            throw new ToolException($"{unusable.Message} Nothing was changed.");
        }
        catch (DegradedClusterException degraded)
        {
            throw new ToolException($"Extra keys could be missed. {degraded.Message} Nothing was changed.", ExitCodes.Unavailable);
        }
    }

    private Task ConfirmAsync(RestoreOutcome predicted, IReadOnlyList<string> prefixes)
    {
        var scope = prefixes.Contains("") ? " of the whole cluster" : string.Join(" or", prefixes.Select(KeyText.DescribePrefix));
        var (deleted, written) = (CountText.OfKeys(predicted.DeletedCount!.Value), CountText.OfKeys(predicted.Result.Report.Written));
        return run.Terminal.ConfirmAsync(cluster.Name, $"Delete {deleted}{scope}, and restore {written}?");
    }

    private async Task<ExtraKeyCount> DeleteAsync(ExtraKeys extra, KeyProgress progress)
    {
        try
        {
            progress.Begin("Deleting", extra.Found.Count);
            await extra.DeleteAsync(progress.Report, run.Stopping);
            return extra.Deleted;
        }
        catch (DaprDynamoException denied) when (denied.ProblemType == ProblemTypes.MissingRight)
        {
            throw new ToolException(
                $"Stopped after deleting at least {CountText.OfKeys(extra.Deleted.Count)}. {denied.Message}", ExitCodes.Unauthorized);
        }
        catch (Exception failure) when (failure is DaprDynamoException or DegradedClusterException or BackupFileException)
        {
            throw new ToolException(
                $"Stopped after deleting at least {CountText.OfKeys(extra.Deleted.Count)}; repeat the command. {failure.Message}",
                failure is DaprDynamoUnauthorizedException ? ExitCodes.Unauthorized : ExitCodes.OutcomeUnknown);
        }
    }
}
