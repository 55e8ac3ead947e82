using System.Runtime.InteropServices;

namespace DaprDynamo.Portal.Live;

/// <summary>An immutable latency histogram. Unlike percentiles, histograms can be summed across nodes and time intervals.</summary>
public sealed class LatencyDistribution
{
    // The buckets have positive counts and distinct bounds, in ascending order, so histograms can be merged without sorting.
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
        Bucket[] sorted = [.. buckets.Select(static bucket => new Bucket(bucket.UpToMs, bucket.Count))];
        Array.Sort(sorted, static (one, other) => one.UpToMs.CompareTo(other.UpToMs));
        var sums = new List<Bucket>(sorted.Length);
        Merge(sorted, [], sign: 1, sums);
        return FromSums(sums);
    }

    /// <summary>Merges several histograms.</summary>
    public static LatencyDistribution Sum(IEnumerable<LatencyDistribution> parts)
    {
        var filled = parts.Where(static part => part.Count > 0).ToList();
        if (filled.Count <= 1)
        {
            return filled.FirstOrDefault() ?? Empty;
        }

        // Charts sum hundreds of histograms for every update, so two lists take turns in holding the sum.
        var capacity = filled.Max(static part => part._buckets.Length) * 3 / 2;
        var sums = new List<Bucket>(capacity);
        var nextSums = new List<Bucket>(capacity);
        foreach (var part in filled)
        {
            nextSums.Clear();
            Merge(CollectionsMarshal.AsSpan(sums), part._buckets, sign: 1, nextSums);
            (sums, nextSums) = (nextSums, sums);
        }

        return FromSums(sums);
    }

    /// <summary>Returns the samples that were added since an earlier cumulative histogram.</summary>
    public LatencyDistribution Since(LatencyDistribution earlier)
    {
        var differences = new List<Bucket>(_buckets.Length);
        Merge(_buckets, earlier._buckets, sign: -1, differences);
        return FromSums(differences);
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

    /// <summary>Merges two ascending sequences of buckets into an empty list, and adds up the counts of equal bounds.</summary>
    /// <param name="first">The first buckets.</param>
    /// <param name="second">The second buckets.</param>
    /// <param name="sign">1 to add the counts of the second buckets, or -1 to subtract them.</param>
    /// <param name="sums">Receives one bucket per bound, in ascending order.</param>
    private static void Merge(ReadOnlySpan<Bucket> first, ReadOnlySpan<Bucket> second, int sign, List<Bucket> sums)
    {
        while (!first.IsEmpty || !second.IsEmpty)
        {
            if (second.IsEmpty || (!first.IsEmpty && first[0].UpToMs <= second[0].UpToMs))
            {
                Append(first[0].UpToMs, first[0].Count, sums);
                first = first[1..];
            }
            else
            {
                Append(second[0].UpToMs, sign * second[0].Count, sums);
                second = second[1..];
            }
        }
    }

    private static void Append(double upToMs, long count, List<Bucket> sums)
    {
        if (sums is [.., var last] && last.UpToMs == upToMs)
        {
            sums[^1] = new(upToMs, last.Count + count);
        }
        else
        {
            sums.Add(new(upToMs, count));
        }
    }

    private static LatencyDistribution FromSums(List<Bucket> sums)
    {
        // Drop buckets whose count is not positive. Subtracting two histograms gives negative counts if the node restarted between the
        // samples.
        sums.RemoveAll(static bucket => bucket.Count <= 0);
        return sums.Count == 0 ? Empty : new([.. sums]);
    }

    private readonly record struct Bucket(double UpToMs, long Count);
}
