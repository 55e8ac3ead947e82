using DaprDynamo.Client.Routing;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Keeps a write whose caller has given up from overtaking a later one. A write is settled once its outcome is known, or the limits of all
/// its attempts have passed (see <see cref="WriteLimit"/>). Thread-safe.
/// <list type="bullet">
/// <item>An unknown outcome is reported only when the write is settled.</item>
/// <item>When a call is cancelled, or reaches its deadline, later writes of its keys wait until it is settled. That includes Dapr's retry,
/// which would otherwise compete for the locks of its own transaction.</item>
/// <item>After a restart, all writes wait for the limits that the earlier process may have sent.</item>
/// </list>
/// </summary>
/// <remarks>
/// An abandoned write is never resent to learn its outcome, because it could then overtake a write through another state store. A retry
/// never takes over that outcome, because it looks the same as another caller's write of the same value.
/// </remarks>
internal sealed class AbandonedWrites(TimeProvider time)
{
    /// <summary>Exceeds the limit of the largest transaction. A saved limit is further away only if the clock was set back.</summary>
    private static readonly TimeSpan MaxWaitForEarlierRun = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();

    // All components share the table, because two of them can name one cluster, and Init can replace a component's client.
    private readonly Dictionary<string, HashSet<Task>> _unsettledByKey = new(StringComparer.Ordinal);
    private Task _earlierRunSettled = Task.CompletedTask;

    /// <summary>Sends the writes of a call.</summary>
    /// <returns>A task that fails with an <see cref="RpcException"/> if a write fails.</returns>
    internal delegate Task Sender(WriteLimit limit, CancellationToken cancellationToken);

    /// <summary>The limit of one attempt. By default, it ends when the client would try the next node.</summary>
    internal TimeSpan AttemptTime { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>While this many abandoned writes are unsettled, new calls are rejected.</summary>
    internal int MaxUnsettledCount { get; init; } = 100_000;

    /// <summary>Keeps the limits that exceed <see cref="AttemptTime"/> across a restart. Set it before the first write.</summary>
    internal LatestLimitFile? LatestLimit { get; set; }

    /// <summary>The number of abandoned writes that are not settled yet.</summary>
    internal int UnsettledCount { get; private set; }

    /// <summary>Delays all writes until those of an earlier process are settled. Call it after that process has ended.</summary>
    internal void WaitForEarlierRun()
    {
        var untilSavedLimit = LatestLimit?.Read() - time.GetUtcNow() ?? TimeSpan.Zero;
        var wait = Math.Max(AttemptTime.Ticks, Math.Min(untilSavedLimit.Ticks, MaxWaitForEarlierRun.Ticks));
        lock (_lock)
        {
            _earlierRunSettled = Task.Delay(TimeSpan.FromTicks(wait), time);
        }
    }

    /// <summary>Sends a call's writes, after the abandoned writes of their keys are settled.</summary>
    /// <param name="writes">The writes that <paramref name="send"/> sends.</param>
    /// <param name="deadline">The call's deadline in UTC; <see cref="DateTime.MaxValue"/> if it has none.</param>
    /// <param name="send">Continues after the call is cancelled, to receive the responses of the attempts in flight.</param>
    /// <param name="callCancelled">Is cancelled when the caller gives up.</param>
    /// <returns>A task that ends when the writes are settled, even if the call is cancelled.</returns>
    /// <exception cref="RpcException">A write failed, or too many writes are unsettled.</exception>
    internal async Task RunAsync(IReadOnlyList<StateWrite> writes, DateTime deadline, Sender send, CancellationToken callCancelled)
    {
        var callTime = deadline == DateTime.MaxValue ? TimeSpan.MaxValue : deadline - time.GetUtcNow().UtcDateTime;
        var limit = new WriteLimit(AttemptTime, callTime, time, callCancelled) { OnAttempt = SaveIfLong };

        // One wait is enough: a write that is abandoned from now on is concurrent with this call, so either may come last.
        await FindEarlierWrites(writes).WaitAsync(callCancelled);
        callCancelled.ThrowIfCancellationRequested();
        await SendAndSettleAsync(writes, send, limit, callCancelled);
    }

    private void SaveIfLong(TimeSpan timeAllowed)
    {
        if (timeAllowed > AttemptTime)
        {
            LatestLimit?.RaiseTo(time.GetUtcNow() + timeAllowed);
        }
    }

    /// <returns>A task that completes when no earlier write can overtake these.</returns>
    private Task FindEarlierWrites(IReadOnlyList<StateWrite> writes)
    {
        lock (_lock)
        {
            if (UnsettledCount >= MaxUnsettledCount)
            {
                throw StateErrors.Unavailable("Too many cancelled writes still wait for the cluster. Nothing was changed.");
            }

            // No write is sent, and so none is abandoned, before the earlier run is settled.
            return UnsettledCount == 0
                ? _earlierRunSettled
                : Task.WhenAll(writes.SelectMany(write => _unsettledByKey.GetValueOrDefault(write.Key) ?? []).Distinct());
        }
    }

    private async Task SendAndSettleAsync(IReadOnlyList<StateWrite> writes, Sender send, WriteLimit limit, CancellationToken callCancelled)
    {
        using var stop = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        TaskCompletionSource? settled = null;
        var registration = callCancelled.Register(() =>
        {
            settled = Block(writes);
            stop.CancelAfter(limit.TimeUntilSettled);
        });
        var sending = send(limit, stop.Token);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isOutcomeKnown = sending.IsCompletedSuccessfully || StateErrors.IsOutcomeKnown(sending.Exception?.InnerException);
        if (!isOutcomeKnown)
        {
            await Task.Delay(limit.TimeUntilSettled, time, CancellationToken.None);
        }

        // This waits for a running callback, so keys cannot be blocked after their release.
        await registration.DisposeAsync();
        if (settled is not null)
        {
            Release(writes, settled);
        }

        // No caller would observe the failure of a cancelled call.
        callCancelled.ThrowIfCancellationRequested();
        await sending;
    }

    private TaskCompletionSource Block(IReadOnlyList<StateWrite> writes)
    {
        var settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            UnsettledCount += writes.Count;
            foreach (var write in writes)
            {
                _unsettledByKey.TryAdd(write.Key, []);
                _unsettledByKey[write.Key].Add(settled.Task);
            }
        }

        return settled;
    }

    private void Release(IReadOnlyList<StateWrite> writes, TaskCompletionSource settled)
    {
        lock (_lock)
        {
            UnsettledCount -= writes.Count;
            foreach (var key in writes.Select(static write => write.Key).Distinct(StringComparer.Ordinal))
            {
                var unsettled = _unsettledByKey[key];
                unsettled.Remove(settled.Task);
                if (unsettled.Count == 0)
                {
                    _unsettledByKey.Remove(key);
                }
            }
        }

        settled.SetResult();
    }
}
