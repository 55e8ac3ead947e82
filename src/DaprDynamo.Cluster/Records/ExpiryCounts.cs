namespace DaprDynamo.Cluster.Records;

/// <summary>A histogram of records by the minute in which they expire. It counts expired keys without a scan. Not thread-safe.</summary>
internal sealed class ExpiryCounts
{
    private const long MinuteMs = 60_000;

    private readonly SortedDictionary<long, long> _recordCountByExpiryMinute = [];

    /// <summary>
    /// Updates the counts when a record's expiry time changes. Both times are in milliseconds since 1970; 0 means no expiry.
    /// </summary>
    internal void OnExpiryChanged(long fromMs, long toMs)
    {
        if (fromMs != toMs)
        {
            Add(fromMs, -1);
            Add(toMs, 1);
        }
    }

    /// <summary>Counts the records that expired before the current minute began.</summary>
    /// <param name="nowMs">The time, in milliseconds since 1970.</param>
    internal long CountExpired(long nowMs)
    {
        var expired = 0L;
        foreach (var (minute, count) in _recordCountByExpiryMinute)
        {
            if ((minute + 1) * MinuteMs > nowMs)
            {
                break;
            }

            expired += count;
        }

        return expired;
    }

    private void Add(long expiresAtMs, long count)
    {
        if (expiresAtMs == 0)
        {
            return;
        }

        var minute = expiresAtMs / MinuteMs;
        var total = _recordCountByExpiryMinute.GetValueOrDefault(minute) + count;
        if (total == 0)
        {
            _recordCountByExpiryMinute.Remove(minute);
        }
        else
        {
            _recordCountByExpiryMinute[minute] = total;
        }
    }
}
