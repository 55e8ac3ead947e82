using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Following;

/// <summary>
/// Runs a continuous backup, for the tool and for the simulator. It continues the store's newest chain if it can, and makes a full backup
/// when one is scheduled, or when no chain is running. The old chain continues until the new backup is verified. Only a scheduled backup
/// may be degraded or inconsistent, because the repeated attempts to start a chain would otherwise fill the store.
/// </summary>
/// <param name="stopping">Requests the last increment.</param>
internal sealed class BackupFollower(
    IFollowedCluster cluster, IBackupStore store, FollowOptions options, IFollowLog log, CancellationToken stopping)
{
    /// <summary>A timer cannot wait for the years that the options allow.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    private readonly BackupArchive _archive = new(store, log.NoteAsync);
    private FollowedChain? _chain;
    private DateTime _lastFullAt = DateTime.MinValue;
    private int _futileScanCount;

    // Until then, a failure of the store probably means a wrong option, and ends the command.
    private bool _hasSaved;

    private DateTime Now => options.Time.GetUtcNow().UtcDateTime;

    private TimeSpan TimeUntilFull => options.FullEvery - (Now - _lastFullAt);

    /// <summary>Runs until it is stopped, and then saves a last increment.</summary>
    /// <returns>Why the latest changes were not saved, in sentences; null if they were.</returns>
    /// <exception cref="ArchiveException">The store is unusable at the start, or belongs to another cluster.</exception>
    internal async Task<string?> RunAsync()
    {
        try
        {
            await FollowUntilStoppedAsync();
            _chain?.EndAfter(Bounded(options.Source.RetryTimeout));
            return _chain is null ? "No chain was running." : await _chain.Ended;
        }
        finally
        {
            await ReplaceChainAsync(next: null);
        }
    }

    private static TimeSpan Bounded(TimeSpan delay) => delay < MaxDelay ? delay : MaxDelay;

    private async Task FollowUntilStoppedAsync()
    {
        try
        {
            await ResumeAsync();
            while (!stopping.IsCancellationRequested)
            {
                await TakeNextStepAsync();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // A running chain saves its last increment by itself.
        }
    }

    private async Task ResumeAsync()
    {
        var files = await _archive.ListAsync(prefix: "", stopping);
        var series = BackupName.SeriesOf(cluster.ClusterId, options.Source.Prefix);
        var all = StoredBackup.FindAll(files);
        RejectOtherSeries(all, series);
        var backups = all.FindAll(each => each.Name.Series == series && !IsInFuture(each.Name.StartedAt));
        _lastFullAt = backups.FirstOrDefault()?.Name.StartedAt ?? _lastFullAt;
        if (backups.Find(static each => each.StartsChain)?.Name is not { } full)
        {
            return;
        }

        var increment = IncrementName.FindAll(files).Find(each => each.Full == full);
        try
        {
            var last = await new ChainReader(store, full).VerifyAsync(increment, stopping);
            if (last is not { ConsistentAt: { } moment, Position: { } position } || IsInFuture(moment.UtcDateTime))
            {
                return;
            }

            await log.NoteAsync($"Continuing the chain of {store.LocationOf(full.ToString())} from {MomentText.Of(moment)}.");
            _chain = CreateChain(full);
            if (increment is not null)
            {
                _chain.Adopt(files, increment);
            }

            _chain.AppendTo(last);
            _chain.Follow(cluster.Changes, moment, position, stopping);
            _hasSaved = true;
        }
        catch (BrokenChainException broken)
        {
            await WarnAsync($"a new chain starts. {broken.Message}");
        }

        bool IsInFuture(DateTime time) => BackupName.IsInFuture(time, options.Time);
    }

    /// <summary>
    /// After the loss of a cluster, a restarted follower finds an empty or half-restored one. Its chain would make the restore ambiguous.
    /// </summary>
    private void RejectOtherSeries(List<StoredBackup> newestFirst, string series)
    {
        if (newestFirst is [var other, ..] && !newestFirst.Exists(each => each.Name.Series == series))
        {
            throw new ArchiveException(
                $"'{store.LocationOf(other.Name.ToString())}' is of another cluster or prefix, so no chain starts beside it. If that "
                + "cluster is lost, restore it first. Then follow into an empty folder, or take one backup here without --follow.")
            {
                IsBadRequest = true,
            };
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
            // A timer rounds down to milliseconds, so without one more, the loop would spin.
            await _chain.Ended.WaitAsync(Bounded(time) + TimeSpan.FromMilliseconds(1), options.Time, stopping).QuietlyAsync();
            return;
        }

        try
        {
            await PruneAsync(await AddFullAsync(isScheduled: TimeUntilFull <= TimeSpan.Zero));
        }
        catch (Exception failure) when (
            failure is DegradedClusterException or InconsistentBackupException || (failure is ArchiveException && _hasSaved))
        {
            await WarnAsync($"the full backup has failed, and will be repeated. {failure.Message}");
            _futileScanCount += failure is InconsistentBackupException ? 1 : 0;
            await BackOffAsync(failure is InconsistentBackupException ? _futileScanCount - 1 : 0);
        }
    }

    private async Task DropEndedChainAsync(FollowedChain ended)
    {
        var reason = await ended.Ended;
        stopping.ThrowIfCancellationRequested();
        await WarnAsync($"the chain has ended, and a new one starts. {reason}");
        await ReplaceChainAsync(next: null);
        _futileScanCount += ended.HasWorked ? 0 : 1;
        await (_futileScanCount > 1 ? BackOffAsync(_futileScanCount - 2) : Task.CompletedTask);
    }

    /// <summary>Waits ever longer while full backups lead to no working chain, because each reads the whole cluster.</summary>
    private Task BackOffAsync(int doublings) => Task.Delay(
        TimeSpan.FromSeconds(Math.Min(options.Interval.TotalSeconds * Math.Pow(2, doublings), MaxDelay.TotalSeconds)),
        options.Time,
        stopping);

    private async Task<BackupSummary> AddFullAsync(bool isScheduled)
    {
        FollowedChain? next = null;
        try
        {
            var (summary, backup) = await _archive.AddAsync(WriteAsync, stopping);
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
        Task<BackupInfo> WriteAsync(Func<BackupOrigin, Task<Stream>> openOutput) => cluster.BackUpAsync(
            isScheduled,
            origin =>
            {
                if (origin is { ConsistentAt: { } moment, Position: { } position })
                {
                    next = CreateChain(BackupName.Of(origin));
                    next.Follow(cluster.Changes, moment, position, stopping);
                }

                return openOutput(origin);
            },
            stopping);
    }

    /// <summary>Prints a full backup. A chain reports itself to the cluster, so only a backup without one is reported here.</summary>
    private async Task AnnounceAsync(BackupName name, BackupInfo backup)
    {
        await log.PrintSavedAsync(store.LocationOf(name.ToString()), backup, isIncrement: false);
        if (backup.NotConsistentReason is { } reason)
        {
            await WarnAsync($"that backup is not consistent, so no increments follow it. {string.Join(' ', [reason, .. backup.Warnings])}");
            await log.ReportBackupAsync(backup, Now - backup.StartedAt, stopping);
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
            var pruner = new BackupPruner(store, log.NoteAsync) { DeletesChains = true, MinAge = minAge, Time = options.Time };
            foreach (var location in await pruner.PruneAsync(added, keep, stopping))
            {
                await log.NoteAsync($"Deleted {location} with its increments.");
            }
        }
        catch (ArchiveException failure)
        {
            await log.NoteAsync(failure.Message);
        }
    }

    private FollowedChain CreateChain(BackupName full) => new(store, full, options, log);

    private async Task ReplaceChainAsync(FollowedChain? next)
    {
        var previous = _chain;
        _chain = next;
        _futileScanCount = previous is { HasWorked: true } ? 0 : _futileScanCount;
        await (previous?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private Task WarnAsync(string message) => log.NoteAsync($"Warning: {message}");
}
