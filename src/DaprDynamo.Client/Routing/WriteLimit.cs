namespace DaprDynamo.Client.Routing;

/// <summary>
/// Decides until when each attempt of a call's linearizable writes may be proposed, and remembers when the last of these limits passes.
/// From then on, a write with an unknown outcome cannot overtake a later one. Thread-safe.
/// </summary>
/// <param name="attemptTime">
/// The limit of one attempt. It is shorter than the call, because a caller that cancels, or whose process is killed, gives up early.
/// </param>
/// <param name="callTime">The time until the caller's deadline; <see cref="TimeSpan.MaxValue"/> if it has none.</param>
/// <param name="time">The clock.</param>
/// <param name="callCancelled">Is cancelled when the caller gives up.</param>
internal sealed class WriteLimit(TimeSpan attemptTime, TimeSpan callTime, TimeProvider time, CancellationToken callCancelled)
{
    /// <summary>The time that a node gets after the caller's deadline to report the outcome and release a transaction's locks.</summary>
    private static readonly TimeSpan ResponseGrace = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan MaxMargin = TimeSpan.FromMilliseconds(100);

    private readonly object _lock = new();
    private readonly long _startedAt = time.GetTimestamp();

    // Limits end this much earlier, because the nodes' cluster times differ slightly, and the caller's deadline took time to arrive.
    private readonly TimeSpan _margin = Min(MaxMargin, Min(attemptTime, callTime) / 10);

    // Relative to the start.
    private TimeSpan _attemptsEnd;
    private bool _isExtended;

    /// <summary>Whether the caller has given up. No attempt may start then, because the caller may have sent a later write.</summary>
    internal bool IsOver => callCancelled.IsCancellationRequested || Elapsed + _margin >= callTime;

    internal CancellationToken CallCancelled => callCancelled;

    /// <summary>The time until no attempt can be proposed, and no response is worth waiting for; zero if that has passed.</summary>
    internal TimeSpan TimeUntilSettled
    {
        get
        {
            lock (_lock)
            {
                return Max(TimeSpan.Zero, _attemptsEnd - Elapsed);
            }
        }
    }

    /// <summary>Is called before each attempt is sent, with the time until its limit; null for no call.</summary>
    internal Action<TimeSpan>? OnAttempt { get; init; }

    private TimeSpan Elapsed => time.GetElapsedTime(_startedAt);

    /// <summary>Records an attempt that is about to be sent.</summary>
    /// <param name="extraTime">How much longer than usual the request may take.</param>
    /// <param name="requestTimeLeft">The time until the client's own timeout.</param>
    /// <returns>The time from now until the attempt's limit; zero or less if <see cref="IsOver"/>.</returns>
    internal TimeSpan BeginAttempt(TimeSpan extraTime, TimeSpan requestTimeLeft)
    {
        TimeSpan timeAllowed;
        lock (_lock)
        {
            var now = Elapsed;
            var attemptEnd = now + (_isExtended ? requestTimeLeft : Min(attemptTime + extraTime, requestTimeLeft));
            var proposalEnd = callCancelled.IsCancellationRequested ? now : Min(attemptEnd, callTime);
            _attemptsEnd = Max(_attemptsEnd, Min(attemptEnd, proposalEnd + ResponseGrace + extraTime));
            timeAllowed = proposalEnd - _margin - now;
        }

        OnAttempt?.Invoke(timeAllowed);
        return timeAllowed;
    }

    /// <summary>Gives further attempts all the remaining time. Otherwise a slow cluster would reject every attempt as too late.</summary>
    internal void Extend()
    {
        lock (_lock)
        {
            _isExtended = true;
        }
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;
}
