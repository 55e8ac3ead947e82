namespace DaprDynamo.Client.Diagnostics;

/// <summary>Admits each kind of log event at most once per interval, so that a frequent kind cannot hide the others. Thread-safe.</summary>
/// <typeparam name="TKind">Identifies a kind. It must have few values, because each is remembered.</typeparam>
internal sealed class LogRateLimiter<TKind>(TimeSpan minInterval, TimeProvider time)
    where TKind : notnull
{
    private readonly Dictionary<TKind, (long LoggedAt, long Omitted)> _kinds = [];

    /// <summary>Decides whether to log an event.</summary>
    /// <returns>Null to omit the event; otherwise, how many of its kind were omitted since the last one that was logged.</returns>
    internal long? Admit(TKind kind)
    {
        lock (_kinds)
        {
            if (_kinds.TryGetValue(kind, out var last) && time.GetElapsedTime(last.LoggedAt) < minInterval)
            {
                _kinds[kind] = (last.LoggedAt, last.Omitted + 1);
                return null;
            }

            _kinds[kind] = (time.GetTimestamp(), 0);
            return last.Omitted;
        }
    }
}
