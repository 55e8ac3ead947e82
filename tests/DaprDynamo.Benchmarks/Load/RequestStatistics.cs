using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>Collects the statuses and latencies of the requests in one measurement.</summary>
internal sealed class RequestStatistics
{
    /// <summary>The status that is recorded for a request that got no valid response.</summary>
    public const int NoResponseStatus = 0;

    private readonly ConcurrentDictionary<int, long> _byStatus = new();
    private readonly ConcurrentQueue<List<long>> _ticks = [];
    private readonly long _started = Stopwatch.GetTimestamp();
    private TimeSpan? _duration;

    /// <summary>The duration of the measurement, or the time so far if it has not been stopped.</summary>
    public TimeSpan Duration => _duration ?? Stopwatch.GetElapsedTime(_started);

    /// <summary>Adds up stopped measurements of the same clients.</summary>
    public static RequestStatistics Combine(IReadOnlyList<RequestStatistics> parts)
    {
        var all = new RequestStatistics { _duration = TimeSpan.FromTicks(parts.Sum(static part => part.Duration.Ticks)) };
        foreach (var client in parts.SelectMany(static part => part._ticks.Index()).GroupBy(static client => client.Index))
        {
            all._ticks.Enqueue([.. client.SelectMany(static part => part.Item)]);
        }

        foreach (var status in parts.SelectMany(static part => part._byStatus).GroupBy(static pair => pair.Key))
        {
            all._byStatus[status.Key] = status.Sum(static pair => pair.Value);
        }

        return all;
    }

    /// <summary>Counts one response with this status.</summary>
    public void RecordStatus(int status) => _byStatus.AddOrUpdate(status, 1, static (_, count) => count + 1);

    /// <summary>
    /// Creates the list to which one client adds its latencies, in stopwatch ticks. Each client has its own, so no lock is needed.
    /// </summary>
    public List<long> CreateLatencyList()
    {
        var ticks = new List<long>();
        _ticks.Enqueue(ticks);
        return ticks;
    }

    /// <summary>Ends the measurement, which fixes its duration.</summary>
    public void Stop() => _duration ??= Stopwatch.GetElapsedTime(_started);

    /// <summary>Adds time to a stopped measurement.</summary>
    public void Extend(TimeSpan time) => _duration += time;

    /// <summary>The number of measured requests.</summary>
    public int Requests => _ticks.Sum(ticks => ticks.Count);

    /// <summary>The throughput in requests per second.</summary>
    public double RequestsPerSecond => Requests / Duration.TotalSeconds;

    /// <summary>A measure of fairness: the slowest client's request count divided by the mean of all clients.</summary>
    public double SlowestClientToMeanRatio => Requests == 0 ? 0 : _ticks.Min(ticks => ticks.Count) * (double)_ticks.Count / Requests;

    /// <summary>The number of requests that did not get a 2xx response.</summary>
    public long Failures => _byStatus.Where(pair => pair.Key is < 200 or >= 300).Sum(pair => pair.Value);

    /// <summary>Returns a percentile of the latency, in milliseconds.</summary>
    /// <param name="fraction">The percentile as a fraction, such as 0.5 for the median.</param>
    public double LatencyMs(double fraction) => PercentileMs(Sorted(), fraction);

    /// <inheritdoc/>
    public override string ToString()
    {
        var sorted = Sorted();
        var statuses = _byStatus.OrderBy(pair => pair.Key)
            .Select(pair => $"{(pair.Key == NoResponseStatus ? "no response" : pair.Key)}: {pair.Value}");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{sorted.Length:N0} requests, {RequestsPerSecond:N0}/s, "
            + $"p50 {PercentileMs(sorted, 0.50):0.00} ms, p99 {PercentileMs(sorted, 0.99):0.00} ms, "
            + $"by status {{{string.Join(", ", statuses)}}}");
    }

    private long[] Sorted() => [.. _ticks.SelectMany(ticks => ticks).Order()];

    private static double PercentileMs(long[] sorted, double fraction) =>
        sorted.Length == 0 ? 0 : sorted[(int)(fraction * (sorted.Length - 1))] * 1000.0 / Stopwatch.Frequency;
}
