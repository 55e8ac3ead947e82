using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Chains;

/// <summary>The cluster and the temporary files, as a <see cref="ChainRecorder"/> uses them.</summary>
/// <param name="FindGap">Returns why the change logs may still lack an acknowledged write, such as a pending hint; null if not.</param>
internal sealed record ChainSource(BackupRoundSender Send, Func<CancellationToken, Task<string?>> FindGap, Func<EntrySpool> CreateSpool);

/// <summary>
/// Continues a consistent backup with increments, for the tool and for the simulator. It reads the change logs every few seconds, because
/// they are bounded. Once per interval, it has <see cref="ChangeFollower"/> prove a moment, and saves the changes while it continues to
/// read. A failed save may have been stored, so it is repeated unchanged before any later one, which would otherwise fork the chain.
/// Moments increase along a chain, so each names one of its files.
/// </summary>
/// <param name="options">The clock, the time for the last increment, and the receiver of obstacles.</param>
internal sealed class ChainRecorder(ChainSource source, IChainWriter chain, TransferOptions options)
{
    private const int RepeatsPerInterval = 6;

    // An attempt ends at its first obstacle. The next round repeats it.
    private readonly TransferOptions _attemptOptions = options with { RetryTimeout = TimeSpan.Zero };

    private EntrySpool _changes = null!;
    private Save? _unconfirmed;
    private Task<string?>? _saving;
    private long _failedAt;
    private string _position = "";
    private DateTimeOffset _moment;
    private long? _savedAt;
    private string? _endReason;

    internal required TimeSpan Interval { get; init; }

    internal TimeSpan RoundInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The compressed size of the unsaved changes at which the chain ends.</summary>
    internal long MaxUnsavedSizeBytes { get; init; } = 1L << 30;

    private TimeSpan TimeUntilDue => (_unconfirmed, _saving, _savedAt) switch
    {
        (not null, null, _) => (Interval / RepeatsPerInterval) - options.Time.GetElapsedTime(_failedAt),
        (_, _, { } savedAt) => Interval - options.Time.GetElapsedTime(savedAt),
        _ => TimeSpan.Zero,
    };

    /// <summary>Follows the logs from the chain's last moment.</summary>
    /// <param name="stopping">Requests a last increment.</param>
    /// <param name="cancellationToken">Ends the work without one.</param>
    /// <returns>Why the chain lacks the latest changes, in sentences; null if the last increment has been saved.</returns>
    internal async Task<string?> RunAsync(
        DateTimeOffset moment, string position, CancellationToken stopping, CancellationToken cancellationToken)
    {
        (_moment, _position) = (moment, position);
        using var wakeUp = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancellationToken);
        try
        {
            _changes = source.CreateSpool();
            while (_endReason is null && !stopping.IsCancellationRequested)
            {
                await RunRoundAsync(cancellationToken);
                var delay = TimeUntilDue is { Ticks: > 0 } time && time < RoundInterval ? time : RoundInterval;
                await Task.Delay(delay, options.Time, wakeUp.Token).QuietlyAsync();
                cancellationToken.ThrowIfCancellationRequested();
            }

            return _endReason ?? await SaveLastAsync(cancellationToken);
        }
        catch (Exception failure) when (EntrySpool.IsFileFailure(failure))
        {
            return $"The changes need temporary space. {failure.Message.TrimEnd('.')}.";
        }
        finally
        {
            await (_saving?.QuietlyAsync() ?? Task.CompletedTask);
            _unconfirmed?.Changes.Dispose();
            _changes?.Dispose();
        }
    }

    private async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        var failure = _saving is { IsCompleted: true } ? await EndSaveAsync() : null;
        var isDue = _saving is null && chain.IsReady && TimeUntilDue <= TimeSpan.Zero;
        var obstacle = isDue
            ? await BeginSaveAsync(isLast: false, cancellationToken)
            : await FollowAsync(follower => follower.CatchUpAsync(upTo: "", cancellationToken));
        if (_changes.SizeBytes + (_unconfirmed?.Changes.SizeBytes ?? 0) > MaxUnsavedSizeBytes)
        {
            _endReason ??= "Too many changes have waited to be saved.";
        }

        if (_endReason is null && (failure ?? obstacle) is { } reason)
        {
            options.OnRetry?.Invoke(reason);
        }
    }

    private async Task<string?> SaveLastAsync(CancellationToken cancellationToken)
    {
        if (!chain.IsReady)
        {
            return "The full backup is not finished.";
        }

        await EndSaveAsync();
        var retries = new RetryWindow(options);
        while (true)
        {
            var isRepeat = _unconfirmed is not null;
            var failure = await BeginSaveAsync(isLast: true, cancellationToken) ?? await EndSaveAsync();
            if (failure is null ? !isRepeat : _endReason is not null || retries.IsClosed)
            {
                return failure;
            }

            await (failure is null ? Task.CompletedTask : retries.WaitAsync(failure, cancellationToken));
        }
    }

    /// <summary>Proves a moment, and starts to save its changes. After a failed save, it starts that one again instead.</summary>
    /// <param name="isLast">Whether to pause even if no key seems to have changed, because only that finds writes in flight.</param>
    /// <returns>Why there is no moment; null if the save has begun.</returns>
    private async Task<string?> BeginSaveAsync(bool isLast, CancellationToken cancellationToken)
    {
        if (_unconfirmed is not null)
        {
            // The obstacle of this round is none for the repetition. The next round reports it.
            _saving = SaveAsync(_unconfirmed, cancellationToken);
            await FollowAsync(follower => follower.CatchUpAsync(upTo: "", cancellationToken));
            return null;
        }

        var startedAt = options.Time.GetTimestamp();
        var gap = await source.FindGap(cancellationToken);
        var obstacle = await FollowAsync(follower => follower.CatchUpAsync(upTo: "", cancellationToken)) ?? gap;
        if (obstacle is null && (isLast || _changes.HasChanges))
        {
            obstacle = await FollowAsync(follower => ProveMomentAsync(follower, cancellationToken));
        }

        if (obstacle is not null)
        {
            return obstacle;
        }

        _unconfirmed = new(_changes, _changes.HasChanges ? new(_moment, _position, _changes.ReadChanges()) : null, startedAt);
        _changes = source.CreateSpool();
        _savedAt = startedAt;
        _saving = SaveAsync(_unconfirmed, cancellationToken);
        return null;
    }

    private async Task<string?> SaveAsync(Save save, CancellationToken cancellationToken)
    {
        var failure = save.Increment is null ? null : await chain.TryAppendAsync(save.Increment, cancellationToken);
        if (failure is null)
        {
            await chain.ReportSavedAsync(options.Time.GetElapsedTime(save.StartedAt), cancellationToken);
        }

        return failure;
    }

    /// <summary>Waits for the save in progress, if there is one.</summary>
    /// <returns>Why it has failed; null if it has not.</returns>
    private async Task<string?> EndSaveAsync()
    {
        if (_saving is null)
        {
            return null;
        }

        var failure = await _saving;
        _saving = null;
        if (failure is not null)
        {
            _failedAt = options.Time.GetTimestamp();
            return failure;
        }

        _unconfirmed!.Changes.Dispose();
        _unconfirmed = null;
        return null;
    }

    private async Task<string?> ProveMomentAsync(ChangeFollower follower, CancellationToken cancellationToken)
    {
        await follower.FinishAsync(cancellationToken);
        if (follower.ConsistentAt is not { } moment)
        {
            return follower.NotConsistentReason;
        }

        if (moment <= _moment)
        {
            return "The cluster time is not later than the last saved moment. Check the clocks.";
        }

        _moment = moment;
        return null;
    }

    /// <summary>Runs a step that reads the logs and returns its obstacle. It ends the chain if the logs cannot continue it.</summary>
    private async Task<string?> FollowAsync(Func<ChangeFollower, Task<string?>> step)
    {
        var follower = new ChangeFollower(source.Send, _changes, _attemptOptions) { Position = _position };
        var obstacle = await step(follower);
        _position = follower.Position;
        _endReason ??= follower.IsPositionLost ? obstacle : null;
        return obstacle;
    }

    /// <param name="Increment">Null if nothing has changed, so that the chain is only reported as current.</param>
    /// <param name="StartedAt">The timestamp from before the moment's proof.</param>
    private sealed record Save(EntrySpool Changes, Increment? Increment, long StartedAt);
}
