using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// A monotonic clock that counts from the start of this process. Peers echo its readings in their messages, so the node can bound a
/// message's age without synchronized clocks, and reject records that were in transit for too long. See <see cref="ClockEcho"/>.
/// </summary>
internal sealed class NodeClock(TimeProvider time, ulong session, TimeSpan lifetime)
{
    private readonly long _startedAt = time.GetTimestamp();
    private readonly Lock _lock = new();
    private long _rejectedUpToMs = -1;

    internal ClockEcho Now => ReadingAt(time.GetTimestamp());

    /// <summary>Converts a local timestamp to a clock reading, for requests that the node sends to itself.</summary>
    internal ClockEcho ReadingAt(long timestamp) => new(session, (long)time.GetElapsedTime(_startedAt, timestamp).TotalMilliseconds);

    /// <summary>A random number that identifies this run of the process.</summary>
    internal ulong ProcessRunId => session;

    /// <summary>Converts a clock reading to a local timestamp that is no later; null if the reading is not from this process.</summary>
    internal long? TimestampOf(ClockEcho reading) => reading.Session == session && reading.ClockMs >= 0
        ? _startedAt + (long)((Int128)reading.ClockMs * time.TimestampFrequency / 1000)
        : null;

    /// <summary>Returns whether a record that was read after this reading may be stored. An older one could hold a reaped value.</summary>
    internal bool IsFresh(ClockEcho echo) => IsFresh(echo, lifetime) && echo.ClockMs > Volatile.Read(ref _rejectedUpToMs);

    /// <summary>Rejects every record that was read at or before a reading. A restart keeps that promise by its new session.</summary>
    internal void RejectRecordsReadUpTo(long clockMs)
    {
        lock (_lock)
        {
            Volatile.Write(ref _rejectedUpToMs, Math.Max(_rejectedUpToMs, clockMs));
        }
    }

    internal bool IsFresh(ClockEcho echo, TimeSpan maxAge) =>
        echo.Session == session && echo.ClockMs >= 0 && Now.ClockMs - echo.ClockMs <= maxAge.TotalMilliseconds;
}
