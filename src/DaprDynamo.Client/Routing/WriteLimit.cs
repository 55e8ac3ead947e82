using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Decides until when each attempt of a request may change the store, and finds out when none can any longer. Nodes enforce the limit in
/// cluster time, so it also holds for an attempt that has waited in a paused node. Thread-safe.
/// </summary>
/// <param name="attemptTime">
/// The limit of one attempt. It is shorter than the timeout, because a caller that cancels, or whose process is killed, gives up early.
/// </param>
/// <param name="timeout">The time from now until the request times out.</param>
/// <param name="callTime">The time until the caller's own deadline; <see cref="TimeSpan.MaxValue"/> if it has none.</param>
/// <param name="time">The clock.</param>
[SuppressMessage("Design", "CA1001", Justification = "Attempts outlive the call, and a token source without a timer needs no disposal.")]
internal sealed class WriteLimit(TimeSpan attemptTime, TimeSpan timeout, TimeSpan callTime, TimeProvider time)
{
    /// <summary>The time that a node gets after the caller's deadline to report the outcome and release a transaction's locks.</summary>
    private static readonly TimeSpan ResponseGrace = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan MaxMargin = TimeSpan.FromMilliseconds(100);

    // Also serves as the lock of the fields below.
    private readonly CancellationTokenSource _stop = new();
    private readonly long _startedAt = time.GetTimestamp();

    // Limits end this much earlier, because the nodes' cluster times differ slightly, and the caller's deadline took time to arrive.
    private readonly TimeSpan _margin = Min(MaxMargin, Min(attemptTime, callTime) / 10);

    // Relative to the start.
    private TimeSpan _attemptsEnd;
    private bool _isExtended;
    private bool _hasEnded;
    private bool _hasUnknownOutcome;
    private int _openAttemptCount;
    private TaskCompletionSource? _allOutcomesKnown;

    /// <summary>Whether the caller's deadline is so near that an attempt would be too late.</summary>
    internal bool IsOver => Elapsed + _margin >= callTime;

    /// <summary>
    /// Cancels the attempts once their responses no longer matter. They outlast a cancelled call, because a response ends the wait of later
    /// writes much sooner than the limit does.
    /// </summary>
    internal CancellationToken Stop => _stop.Token;

    /// <summary>The time until no attempt can be applied; zero if that has passed.</summary>
    internal TimeSpan TimeUntilSettled
    {
        get
        {
            lock (_stop)
            {
                return Max(TimeSpan.Zero, _attemptsEnd - Elapsed);
            }
        }
    }

    private TimeSpan Elapsed => time.GetElapsedTime(_startedAt);

    /// <summary>Records an attempt that is about to be sent. Call <see cref="EndAttempt"/> afterwards.</summary>
    /// <param name="extraTime">How much longer than usual the request may take.</param>
    /// <returns>The time from now until the attempt's limit; null if the call has ended, so that the attempt must not be sent.</returns>
    internal TimeSpan? BeginAttempt(TimeSpan extraTime)
    {
        lock (_stop)
        {
            if (_hasEnded)
            {
                return null;
            }

            var now = Elapsed;
            var attemptEnd = _isExtended ? timeout : Min(now + attemptTime + extraTime, timeout);
            var proposalEnd = Min(attemptEnd, callTime);
            _attemptsEnd = Max(_attemptsEnd, Min(attemptEnd, proposalEnd + ResponseGrace + extraTime));
            _openAttemptCount++;
            return proposalEnd - _margin - now;
        }
    }

    internal void EndAttempt(OperationOutcome outcome)
    {
        lock (_stop)
        {
            _openAttemptCount--;
            _hasUnknownOutcome |= outcome == OperationOutcome.Unknown;
            if (_openAttemptCount == 0 && !_hasUnknownOutcome)
            {
                _allOutcomesKnown?.TrySetResult();
            }
        }
    }

    /// <summary>Gives further attempts all the remaining time. Otherwise a slow cluster would reject every attempt as too late.</summary>
    internal void Extend()
    {
        lock (_stop)
        {
            _isExtended = true;
        }
    }

    /// <summary>Ends the call, so that no further attempt is sent. Only the first call of this method has an effect.</summary>
    /// <param name="isDeduplicated">Whether the call has a result that the nodes also give to its other attempts.</param>
    /// <returns>A task that completes when no attempt can be applied any longer; null if that is already so.</returns>
    internal Task? End(bool isDeduplicated)
    {
        lock (_stop)
        {
            var isSettled = _hasEnded || (_openAttemptCount == 0 && !_hasUnknownOutcome);
            _hasEnded = true;
            if (isSettled)
            {
                return null;
            }

            _allOutcomesKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        var settled = SettleAsync(isDeduplicated ? TimeSpan.Zero : TimeUntilSettled);
        return settled.IsCompleted ? null : settled;
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    private async Task SettleAsync(TimeSpan maxWait)
    {
        await _allOutcomesKnown!.Task.WaitAsync(maxWait, BlockingCall.TimersOf(time))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ = _stop.CancelAsync();
    }
}
