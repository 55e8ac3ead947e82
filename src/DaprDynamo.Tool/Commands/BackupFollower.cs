using DaprDynamo.Backup;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The options of <c>backup --follow</c>.</summary>
/// <param name="Source">The keys, and how they are read for a scheduled full backup.</param>
/// <param name="Keep">The number of chains to keep; null to delete nothing.</param>
/// <param name="OutputFolder">See <see cref="BackupJob.OutputFolder"/>.</param>
internal sealed record FollowOptions(SourceOptions Source, TimeSpan Interval, TimeSpan FullEvery, int? Keep, string? OutputFolder)
{
    /// <summary>Whether a scheduled full backup may be saved without a moment.</summary>
    internal bool AcceptsInconsistency { get; init; }
}

/// <summary>
/// Runs <c>backup --follow</c>. It continues the store's newest chain if it can, and makes a full backup when one is scheduled, or when no
/// chain is running. The old chain continues until the new backup is verified. Only a scheduled backup may be a plain one, because the
/// repeated attempts to start a chain would otherwise fill the store.
/// </summary>
internal sealed class BackupFollower(Invocation run, ClusterClients cluster, IBackupStore store, FollowOptions options)
{
    /// <summary>A timer cannot wait for the years that the options allow.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    private readonly FollowLog _log = new(run);
    private ChainJob _job = null!;
    private FollowedChain? _chain;
    private DateTime _lastFullAt = DateTime.MinValue;
    private int _futileChainCount;

    // Until then, a failure of the store probably means a wrong option, and ends the command.
    private bool _hasSaved;

    private SourceOptions Source => options.Source with { OnRetry = _log.ReportObstacle };

    private TimeSpan TimeUntilFull => options.FullEvery - (DateTime.UtcNow - _lastFullAt);

    /// <summary>Runs until it is stopped, and then saves a last increment.</summary>
    /// <exception cref="ToolException">The store is unusable at the start, or the last increment has failed.</exception>
    /// <exception cref="DaprDynamoException">The cluster rejects the token, or another one has taken over the address.</exception>
    internal async Task RunAsync()
    {
        try
        {
            // Fail now, because without temporary space every chain would end as soon as it has begun.
            await TemporaryFile.Create(Path.GetTempPath()).DisposeAsync();
            _job = await ChainJob.CreateAsync(cluster.Keys, Source, run.Stopping);
            await ResumeAsync();
            while (!run.Stopping.IsCancellationRequested)
            {
                await TakeNextStepAsync();
            }

            await StopAsync();
        }
        catch (OperationCanceledException) when (run.Stopping.IsCancellationRequested)
        {
            await StopAsync();
        }
        finally
        {
            await ReplaceChainAsync(next: null);
        }
    }

    private static TimeSpan Bounded(TimeSpan delay) => delay < MaxDelay ? delay : MaxDelay;

    private async Task ResumeAsync()
    {
        var files = await ListAsync();
        var series = BackupName.SeriesOf(_job.ClusterId, Source.Prefix);
        var backups = StoredBackup.FindAll(files).FindAll(each => each.Name.Series == series && !each.Name.IsDatedAhead);
        _lastFullAt = backups.FirstOrDefault()?.Name.StartedAt ?? _lastFullAt;
        if (backups.Find(static each => each.Summary is { Quality: BackupQuality.Consistent })?.Name is not { } full)
        {
            return;
        }

        var increment = IncrementName.FindAll(files).Find(each => each.Full == full);
        try
        {
            var last = await new ChainReader(store, full).VerifyAsync(increment, run.Stopping);
            if (last is not { ConsistentAt: { } moment, Position: { } position } || BackupName.IsInFuture(moment.UtcDateTime))
            {
                return;
            }

            await _log.NoteAsync($"Continuing the chain of {store.LocationOf(full.ToString())} from {MomentText.Of(moment)}.");
            _chain = StartChain(full, moment, position);
            _chain.AppendTo(last);
            _hasSaved = true;
            if (increment is not null)
            {
                _chain.CheckUpTo(files, increment);
            }
        }
        catch (BrokenChainException broken)
        {
            await _log.WarnAsync($"a new chain starts. {broken.Message}");
        }
    }

    private async Task TakeNextStepAsync()
    {
        if (_chain is { Ended.IsCompleted: true })
        {
            await DropEndedChainAsync(_chain);
        }

        if (_chain is not null && TimeUntilFull is { Ticks: > 0 } time)
        {
            await ((Task)_chain.Ended).WaitAsync(Bounded(time), run.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        if (await TryAddFullAsync(isScheduled: TimeUntilFull <= TimeSpan.Zero) is { } failure)
        {
            await _log.WarnAsync($"the full backup has failed, and will be repeated. {failure}");
            await Task.Delay(Bounded(options.Interval), run.Stopping);
        }
    }

    /// <summary>Waits ever longer while chains end before their first moment, because each costs a full backup.</summary>
    private async Task DropEndedChainAsync(FollowedChain ended)
    {
        var reason = await ended.Ended;
        run.Stopping.ThrowIfCancellationRequested();
        await _log.WarnAsync($"the chain has ended, and a new one starts. {reason}");
        await ReplaceChainAsync(next: null);
        _futileChainCount = ended.HasWorked ? 0 : _futileChainCount + 1;
        if (_futileChainCount > 1)
        {
            var seconds = options.Interval.TotalSeconds * Math.Pow(2, _futileChainCount - 2);
            await Task.Delay(TimeSpan.FromSeconds(Math.Min(seconds, MaxDelay.TotalSeconds)), run.Stopping);
        }
    }

    /// <returns>Why it has failed, if a later attempt may succeed; null if it has succeeded.</returns>
    private async Task<string?> TryAddFullAsync(bool isScheduled)
    {
        try
        {
            await _job.RequireRightToPauseAsync(run.Stopping);
            var summary = await AddFullAsync(isScheduled);
            await PruneAsync(summary);
            return null;
        }
        catch (Exception failure) when (failure is DegradedClusterException or InconsistentBackupException
            || (failure is DaprDynamoException request && ChainJob.IsTransient(request))
            || (failure is ToolException && _hasSaved))
        {
            return failure.Message;
        }
    }

    private async Task<BackupSummary> AddFullAsync(bool isScheduled)
    {
        var job = new BackupJob(cluster.Keys, isScheduled ? Source : Source with { Scope = ReadScope.AllReplicas })
        {
            OutputFolder = options.OutputFolder,
            Chain = (_job.ClusterId, options.Interval),
            AcceptsInconsistency = isScheduled && options.AcceptsInconsistency,
        };
        FollowedChain? next = null;
        try
        {
            var (summary, backup) = await new BackupArchive(store, _log.NoteAsync).AddAsync(WriteAsync, run.Stopping);
            _hasSaved = true;
            _lastFullAt = summary.Name.StartedAt;
            if (next is not null)
            {
                next.AppendTo(backup);
                var started = next;
                next = null;
                await ReplaceChainAsync(started);
            }

            await AnnounceAsync(summary.Name, backup);
            return summary;
        }
        finally
        {
            await (next?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        // Follow the new position while its file is written, because the logs may not last that long.
        Task<BackupInfo> WriteAsync(Func<BackupOrigin, Task<Stream>> openOutput) => job.RunAsync(
            origin =>
            {
                if (origin is { ConsistentAt: { } moment, Position: { } position })
                {
                    next = StartChain(BackupName.Of(origin), moment, position);
                }

                return openOutput(origin);
            },
            run.Stopping);
    }

    /// <summary>Prints a full backup. A chain reports itself to the cluster, so only a plain backup is reported here.</summary>
    private async Task AnnounceAsync(BackupName name, BackupInfo backup)
    {
        await _log.PrintSavedAsync(store.LocationOf(name.ToString()), backup, isIncrement: false);
        if (backup.NotConsistentReason is not { } reason)
        {
            return;
        }

        var reasons = string.Join(' ', backup.Warnings.Prepend(reason));
        await _log.WarnAsync($"that backup is not consistent, so no increments follow it. {reasons}");
        if (await cluster.Backups.ReportIfCompleteAsync(backup, DateTimeOffset.UtcNow - backup.StartedAt, run.Stopping) is { } note)
        {
            await _log.NoteAsync(note);
        }
    }

    private async Task PruneAsync(BackupSummary added)
    {
        if (options.Keep is not { } keep)
        {
            return;
        }

        var minAge = TimeSpan.FromDays(Math.Min(options.FullEvery.TotalDays * keep, TimeSpan.MaxValue.Days));
        try
        {
            var pruner = new BackupPruner(store, _log.NoteAsync) { MinAge = minAge };
            foreach (var location in await pruner.PruneAsync(added, keep, run.Stopping))
            {
                await _log.NoteAsync($"Deleted {location} with its increments.");
            }
        }
        catch (ToolException failure)
        {
            await _log.NoteAsync(failure.Message);
        }
    }

    private async Task StopAsync()
    {
        _chain?.EndAfter(Bounded(Source.RetryTimeout));
        var failure = _chain is null ? "No chain was running." : await _chain.Ended;
        if (failure is not null)
        {
            throw new ToolException($"The latest changes were not saved. {failure}", ExitCodes.Unavailable);
        }

        await _log.NoteAsync("Stopped. All changes are saved.");
    }

    private FollowedChain StartChain(BackupName full, DateTimeOffset moment, string position)
    {
        var chain = new FollowedChain(store, full, options.Interval, cluster.Backups, _log);
        chain.Follow(_job, new(moment, position, options.Interval), run.Stopping);
        return chain;
    }

    private async Task ReplaceChainAsync(FollowedChain? next)
    {
        var previous = _chain;
        _chain = next;
        await (previous?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private async Task<List<StoredFile>> ListAsync()
    {
        try
        {
            return await store.ListAsync(prefix: "", run.Stopping);
        }
        catch (Exception failure) when (DataFiles.IsStorageFailure(failure))
        {
            throw new ToolException($"Cannot read '{store.LocationOf("")}'. {DataFiles.Explain(failure)}");
        }
    }
}
