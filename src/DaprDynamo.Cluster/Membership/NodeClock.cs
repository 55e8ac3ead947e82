using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// A monotonic clock that counts from the start of this process. Peers echo its readings in their messages, so the node can bound a
/// message's age without synchronized clocks, and reject records that were in transit for too long. See <see cref="ClockEcho"/>.
/// </summary>
internal sealed class NodeClock(TimeProvider time, ulong session, TimeSpan lifetime)
{
    private readonly long _startedAt = time.GetTimestamp();

    internal ClockEcho Now => ReadingAt(time.GetTimestamp());

    /// <summary>Converts a local timestamp to a clock reading, for requests that the node sends to itself.</summary>
    internal ClockEcho ReadingAt(long timestamp) => new(session, (long)time.GetElapsedTime(_startedAt, timestamp).TotalMilliseconds);

    /// <summary>A random number that identifies this run of the process.</summary>
    internal ulong ProcessRunId => session;

    internal bool IsFresh(ClockEcho echo) => IsFresh(echo, lifetime);

    internal bool IsFresh(ClockEcho echo, TimeSpan maxAge) =>
        echo.Session == session && echo.ClockMs >= 0 && Now.ClockMs - echo.ClockMs <= maxAge.TotalMilliseconds;
}
