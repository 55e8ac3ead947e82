using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Node.Telemetry;

/// <summary>An immutable snapshot of counts by series and latency bucket. Each report filters it, and adds up what remains.</summary>
internal sealed class RequestTotals(IEnumerable<(RequestSeries Series, double UpToMs, long Count)> counts)
{
    private readonly List<(RequestSeries Series, double UpToMs, long Count)> _counts = [.. counts.Where(static each => each.Count > 0)];

    internal long Count => _counts.Sum(static each => each.Count);

    internal long Failures => Where(static series => series.IsFailure).Count;

    internal List<LatencyBucketResponse> Latencies =>
    [
        .. SumBy(static each => each.UpToMs).Select(static sum => new LatencyBucketResponse(sum.Key, sum.Value))
            .OrderBy(static bucket => bucket.UpToMs),
    ];

    internal Dictionary<string, long> Outcomes => SumBy(static each => each.Series.Outcome);

    internal IEnumerable<string> Operations => _counts.Select(static each => each.Series.Operation).Distinct(StringComparer.Ordinal);

    internal RequestTotals Where(Func<RequestSeries, bool> includes) => new(_counts.Where(each => includes(each.Series)));

    /// <summary>Returns what was counted after an earlier snapshot.</summary>
    internal RequestTotals Since(RequestTotals earlier)
    {
        var before = earlier.SumBy(static each => (each.Series, each.UpToMs));
        return new(_counts.Select(each => each with { Count = each.Count - before.GetValueOrDefault((each.Series, each.UpToMs)) }));
    }

    /// <summary>Returns a percentile of the latency, such as 0.99 for the 99th; null if nothing was counted.</summary>
    internal double? PercentileMs(double share)
    {
        var remaining = (long)Math.Ceiling(Count * share);
        foreach (var bucket in Latencies)
        {
            remaining -= bucket.Count;
            if (remaining <= 0)
            {
                return bucket.UpToMs;
            }
        }

        return null;
    }

    private Dictionary<TKey, long> SumBy<TKey>(Func<(RequestSeries Series, double UpToMs, long Count), TKey> keyOf)
        where TKey : notnull =>
        _counts.AggregateBy(keyOf, 0L, static (sum, each) => sum + each.Count).ToDictionary();
}
