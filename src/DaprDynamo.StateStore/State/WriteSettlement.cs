using DaprDynamo.Client.Routing;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Extends the client's <see cref="AbandonedWrites"/> beyond this process, because an application's next write may go through another state
/// store, or through this one after a restart. Thread-safe.
/// <list type="bullet">
/// <item>A failure is reported only when the call's writes are settled.</item>
/// <item>After a restart, all writes wait for the limits that the earlier process may have sent.</item>
/// </list>
/// </summary>
internal sealed class WriteSettlement
{
    /// <summary>Exceeds the limit of the largest transaction. A saved limit is further away only if the clock was set back.</summary>
    private static readonly TimeSpan MaxWaitForEarlierRun = TimeSpan.FromMinutes(1);

    private volatile Task _earlierRunSettled = Task.CompletedTask;

    /// <param name="abandoned">The table that all components share: two can name one cluster, and Init can replace a client.</param>
    public WriteSettlement(AbandonedWrites abandoned)
    {
        Abandoned = abandoned;
        abandoned.OnAttempt = SaveIfLong;
    }

    internal AbandonedWrites Abandoned { get; }

    /// <summary>Keeps the limits that exceed the usual one across a restart. Set it before the first write.</summary>
    internal LatestLimitFile? LatestLimit { get; set; }

    /// <summary>Delays all writes until those of an earlier process are settled. Call it after that process has ended.</summary>
    internal void WaitForEarlierRun()
    {
        var untilSavedLimit = LatestLimit?.Read() - Abandoned.Time.GetUtcNow() ?? TimeSpan.Zero;
        var wait = Math.Max(Abandoned.AttemptTime.Ticks, Math.Min(untilSavedLimit.Ticks, MaxWaitForEarlierRun.Ticks));
        _earlierRunSettled = Task.Delay(TimeSpan.FromTicks(wait), Abandoned.Time);
    }

    /// <summary>Sends a call's writes.</summary>
    /// <param name="writes">The writes that <paramref name="send"/> sends.</param>
    /// <param name="deadline">The call's deadline in UTC; <see cref="DateTime.MaxValue"/> if it has none.</param>
    /// <param name="send">Gets that deadline, or null.</param>
    /// <param name="callCancelled">Is cancelled when the caller gives up.</param>
    /// <returns>A task that ends when the writes are settled, even if the call is cancelled.</returns>
    internal async Task RunAsync(
        IReadOnlyList<StateWrite> writes, DateTime deadline, Func<DateTimeOffset?, Task> send, CancellationToken callCancelled)
    {
        await _earlierRunSettled.WaitAsync(callCancelled);
        try
        {
            await send(deadline == DateTime.MaxValue ? null : new DateTimeOffset(deadline, TimeSpan.Zero));
        }
        catch (Exception failure) when (!StateErrors.IsOutcomeKnown(failure))
        {
            await Abandoned.WhenSettledAsync(new([.. writes.Select(static write => write.Key)]));

            // No caller would observe the failure of a cancelled call.
            callCancelled.ThrowIfCancellationRequested();
            throw;
        }
    }

    private void SaveIfLong(TimeSpan timeAllowed)
    {
        if (timeAllowed > Abandoned.AttemptTime)
        {
            LatestLimit?.RaiseTo(Abandoned.Time.GetUtcNow() + timeAllowed);
        }
    }
}
