namespace DaprDynamo.Portal.History;

/// <summary>
/// Numbers the entries of each group within the current minute, starting at 0. With that number as <see cref="NewEntry.Rank"/>, a full
/// quota thins out the busiest minutes first, so a storm cannot displace the rare entries of other times. Not thread-safe.
/// </summary>
internal sealed class MinuteRanker<TGroup>
    where TGroup : notnull
{
    private readonly Dictionary<TGroup, int> _counts = [];
    private long _minute;

    internal int NextRank(TGroup group, DateTimeOffset now)
    {
        var minute = now.UtcTicks / TimeSpan.TicksPerMinute;
        if (minute != _minute)
        {
            _minute = minute;
            _counts.Clear();
        }

        var rank = _counts.GetValueOrDefault(group);
        _counts[group] = rank + 1;
        return rank;
    }
}
