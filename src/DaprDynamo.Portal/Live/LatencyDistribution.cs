namespace DaprDynamo.Portal.Live;

/// <summary>An immutable latency histogram. Unlike percentiles, histograms can be summed across nodes and time intervals.</summary>
public sealed class LatencyDistribution
{
    private readonly Bucket[] _buckets;

    private LatencyDistribution(Bucket[] buckets)
    {
        _buckets = buckets;
        Count = buckets.Sum(bucket => bucket.Count);
    }

    /// <summary>A histogram without samples.</summary>
    public static LatencyDistribution Empty { get; } = new([]);

    /// <summary>The number of samples.</summary>
    public long Count { get; }

    /// <summary>The buckets that have samples, in ascending order, each with its upper bound in milliseconds.</summary>
    internal IEnumerable<(double UpToMs, long Count)> Buckets => _buckets.Select(bucket => (bucket.UpToMs, bucket.Count));

    /// <summary>Creates a histogram from buckets in any order.</summary>
    /// <param name="buckets">Each bucket's upper bound in milliseconds, and its number of samples.</param>
    public static LatencyDistribution Of(IEnumerable<(double UpToMs, long Count)> buckets)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        var sums = new Dictionary<double, long>();
        foreach (var (upToMs, count) in buckets)
        {
            sums[upToMs] = sums.GetValueOrDefault(upToMs) + count;
        }

        // Drop buckets whose count is not positive. Subtracting two histograms gives negative counts if the node restarted between the
        // samples.
        return sums.Count == 0
            ? Empty
            : new([.. sums.Where(sum => sum.Value > 0).OrderBy(sum => sum.Key).Select(sum => new Bucket(sum.Key, sum.Value))]);
    }

    /// <summary>Merges several histograms.</summary>
    public static LatencyDistribution Sum(IEnumerable<LatencyDistribution> parts)
    {
        ArgumentNullException.ThrowIfNull(parts);
        return Of(parts.SelectMany(part => part._buckets.Select(bucket => (bucket.UpToMs, bucket.Count))));
    }

    /// <summary>Returns the samples that were added since an earlier cumulative histogram.</summary>
    public LatencyDistribution Since(LatencyDistribution earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return Of(_buckets.Select(bucket => (bucket.UpToMs, bucket.Count))
            .Concat(earlier._buckets.Select(bucket => (bucket.UpToMs, -bucket.Count))));
    }

    /// <summary>Returns a latency percentile in milliseconds; null if there are no samples.</summary>
    /// <param name="quantile">The quantile, from 0 to 1: 0.99 is the 99th percentile.</param>
    public double? PercentileMs(double quantile)
    {
        var remaining = Math.Max(1, (long)Math.Ceiling(Count * quantile));
        foreach (var bucket in _buckets)
        {
            remaining -= bucket.Count;
            if (remaining <= 0)
            {
                return bucket.UpToMs;
            }
        }

        return null;
    }

    private readonly record struct Bucket(double UpToMs, long Count);
}
