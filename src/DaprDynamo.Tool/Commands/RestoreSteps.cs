using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>What <c>restore</c> has done, or would do.</summary>
/// <param name="Result">The outcomes of the backup's keys.</param>
/// <param name="IsDryRun">Whether the numbers are predictions.</param>
/// <param name="Deleted">The deleted keys; null without <c>--delete-extra</c> or <c>--since</c>.</param>
internal sealed record RestoreOutcome(RestoreResult Result, bool IsDryRun, ExtraKeyCount? Deleted = null)
{
    internal ExpiringKeys Expiring => Result.Report.ReplacedExpiring.Add(Deleted?.Expiring ?? default);

    internal string? ExpiringKeysWarning =>
        Expiring.Describe(IsDryRun, KeyText.Format) is { } warning ? $"Warning: {warning} --exclude PREFIX leaves locks alone." : null;
}

/// <summary>Runs the steps of <c>restore</c> with a progress display, and says after a failure what has been changed.</summary>
internal sealed class RestoreSteps(Invocation run, TransferArguments transfer, ClusterClients cluster, Stream input, KeyFilter filter)
{
    internal bool Overwrites { get; init; }

    internal bool Salvages { get; init; }

    internal bool IsFast { get; init; }

    /// <inheritdoc cref="WriteOptions.AppliesChanges"/>
    internal bool AppliesChanges { get; init; }

    /// <summary>Writes the backup's keys.</summary>
    internal async Task<RestoreOutcome> WriteAsync(bool isDryRun)
    {
        var activity = isDryRun ? "Comparing" : "Restoring";
        var result = await KeyProgress.ShowAsync(run.Terminal, input.CanSeek ? "Verifying the file" : activity, progress =>
        {
            var options = transfer.ToWriteOptions(run, progress) with
            {
                Overwrites = Overwrites,
                IsDryRun = isDryRun,
                CreatesUnconditionally = IsFast,
                AppliesChanges = AppliesChanges,
            };
            var job = new RestoreJob(cluster.Keys.ExtendLimits(), options)
            {
                Prefix = filter.Prefix,
                ExcludedPrefixes = filter.ExcludedPrefixes,
                Salvages = Salvages,
                OnVerified = keyCount => progress.Begin(activity, keyCount),
            };
            return RunAsync(job, isDryRun);
        }, run.Stopping);
        return new RestoreOutcome(result, isDryRun, AppliesChanges ? new(result.Report.Deleted, Expiring: default) : null);
    }

    /// <summary>Writes and deletes the keys of an increment.</summary>
    internal async Task<RestoreOutcome> WriteChangesAsync(bool isDryRun, bool isConfirmed)
    {
        if (!isDryRun && !isConfirmed)
        {
            await ConfirmAsync(await WriteAsync(isDryRun: true), filter.Prefix);
            input.Position = 0;
        }

        return await WriteAsync(isDryRun);
    }

    /// <summary>Returns the selected keys to their saved state. It deletes last, so that a failed restore has removed nothing.</summary>
    internal async Task<RestoreOutcome> WriteAndDeleteExtraAsync(bool isDryRun, bool isConfirmed)
    {
        if (!input.CanSeek)
        {
            throw new ToolException("--delete-extra reads the backup several times, so it needs a file.", ExitCodes.BadArguments);
        }

        var start = input.Position;
        var extra = await KeyProgress.ShowAsync(run.Terminal, "Finding extra keys", FindExtraAsync, run.Stopping);
        if (isDryRun || !isConfirmed)
        {
            input.Position = start;
            var predicted = await WriteAsync(isDryRun: true) with { Deleted = extra.Found };
            if (isDryRun)
            {
                return predicted;
            }

            await ConfirmAsync(predicted, extra.Prefix);
        }

        input.Position = start;
        var written = await WriteAsync(isDryRun: false);
        var deleted = await KeyProgress.ShowAsync(run.Terminal, "Deleting", progress => DeleteAsync(extra, progress), run.Stopping);
        return written with { Deleted = deleted };
    }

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

    private async Task<ExtraKeys> FindExtraAsync(KeyProgress progress)
    {
        try
        {
            return await ExtraKeys.FindAsync(cluster.Keys, input, filter, transfer.ToSourceOptions(run, progress), run.Stopping);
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

    private async Task ConfirmAsync(RestoreOutcome predicted, string prefix)
    {
        if (predicted.ExpiringKeysWarning is { } warning)
        {
            await run.Terminal.WriteMessageAsync(warning);
        }

        var scope = prefix.Length > 0 ? KeyText.DescribePrefix(prefix) : " of the whole cluster";
        var deleted = CountText.OfKeys(predicted.Deleted!.Value.Count);
        await run.Terminal.ConfirmAsync(
            cluster.Name, $"Delete {deleted}{scope}, and restore {CountText.OfKeys(predicted.Result.Report.Written)}?");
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
