using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Chains;

/// <summary>The cluster and the temporary files, as a <see cref="ChainRecorder"/> uses them.</summary>
/// <param name="FindGap">Returns why the change logs may still lack an acknowledged write, such as a pending hint; null if not.</param>
internal sealed record ChainSource(BackupRoundSender Send, Func<CancellationToken, Task<string?>> FindGap, Func<EntrySpool> CreateSpool);

/// <summary>
/// Continues a consistent backup with increments, for the tool and for the simulator. It reads the change logs every few seconds, because
/// they are bounded. Once per interval, it has <see cref="ChangeFollower"/> prove a moment, and saves the changes while it continues to
/// read. The changes of a failed save become part of the next one. Moments increase along a chain, so each names one of its files.
/// </summary>
/// <param name="options">The clock, the time for the last increment, and the receiver of obstacles.</param>
internal sealed class ChainRecorder(ChainSource source, IChainWriter chain, TransferOptions options)
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    // An attempt ends at its first obstacle. The next round repeats it.
    private readonly TransferOptions _attemptOptions = options with { RetryTimeout = TimeSpan.Zero };

    private EntrySpool _changes = null!;
    private (EntrySpool Changes, Task<string?> Failure)? _save;
    private string _position = "";
    private DateTimeOffset _moment;
    private long? _savedAt;
    private string? _endReason;

    internal required TimeSpan Interval { get; init; }

    internal TimeSpan RoundInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The compressed size of the unsaved changes at which the chain ends.</summary>
    internal long MaxUnsavedSizeBytes { get; init; } = 1L << 30;

    private TimeSpan TimeUntilDue => _savedAt is { } savedAt ? Interval - options.Time.GetElapsedTime(savedAt) : TimeSpan.Zero;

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
                await Task.Delay(delay, options.Time, wakeUp.Token).ConfigureAwait(Quietly);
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
            await ((Task?)_save?.Failure ?? Task.CompletedTask).ConfigureAwait(Quietly);
            _save?.Changes.Dispose();
            _changes?.Dispose();
        }
    }

    private async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        var failure = _save is { Failure.IsCompleted: true } ? await EndSaveAsync() : null;
        var isDue = _save is null && chain.IsReady && TimeUntilDue <= TimeSpan.Zero;
        var obstacle = isDue
            ? await BeginSaveAsync(isLast: false, cancellationToken)
            : await FollowAsync(follower => follower.CatchUpAsync(upTo: "", cancellationToken));
        if (_changes.SizeBytes > MaxUnsavedSizeBytes)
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
            var failure = await BeginSaveAsync(isLast: true, cancellationToken) ?? await EndSaveAsync();
            if (failure is null || _endReason is not null || retries.IsClosed)
            {
                return failure;
            }

            await retries.WaitAsync(failure, cancellationToken);
        }
    }

    /// <summary>Proves a moment, and starts to save its changes.</summary>
    /// <param name="isLast">Whether to pause even if no key seems to have changed, because only that finds writes in flight.</param>
    /// <returns>Why there is no moment; null if the save has begun.</returns>
    private async Task<string?> BeginSaveAsync(bool isLast, CancellationToken cancellationToken)
    {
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

        var changes = _changes;
        _changes = source.CreateSpool();
        _savedAt = startedAt;
        _save = (changes, SaveAsync(changes.HasChanges ? new(_moment, _position, changes.ReadChanges()) : null));
        return null;

        async Task<string?> SaveAsync(Increment? increment)
        {
            var failure = increment is null ? null : await chain.TryAppendAsync(increment, cancellationToken);
            if (failure is null)
            {
                await chain.ReportSavedAsync(options.Time.GetElapsedTime(startedAt), cancellationToken);
            }

            return failure;
        }
    }

    /// <summary>Waits for the save in progress, if there is one.</summary>
    /// <returns>Why it has failed; null if it has not.</returns>
    private async Task<string?> EndSaveAsync()
    {
        if (_save is not var (changes, saving))
        {
            return null;
        }

        var failure = await saving;
        if (failure is not null)
        {
            foreach (var later in _changes.ReadChanges())
            {
                changes.AddChange(later);
            }

            (changes, _changes) = (_changes, changes);
        }

        changes.Dispose();
        _save = null;
        return failure;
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
}
