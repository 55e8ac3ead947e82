using System.Globalization;
using System.Text;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>The outcome and latency of one request of a load test.</summary>
/// <param name="Phase">The name of the test phase in which the request was sent.</param>
/// <param name="IsWrite">True for a write, false for a read.</param>
/// <param name="Status">The HTTP status, or 0 if there was no response.</param>
/// <param name="SentAt">The time at which the request was sent, relative to the start of the load.</param>
/// <param name="LatencyMs">The latency in milliseconds.</param>
internal sealed record LoadSample(string Phase, bool IsWrite, int Status, TimeSpan SentAt, double LatencyMs)
{
    internal bool HasFailed => Status is not (200 or 201);
}

/// <summary>Formats the results of a load test. Each phase gets one line of totals and one line of time slices.</summary>
internal static class LoadReport
{
    internal const int MaxSlices = 12;
    private const int MinSliceSeconds = 5;

    internal static string Format(IReadOnlyCollection<LoadSample> samples)
    {
        var report = new StringBuilder(
            "phase                            reads  failed    p50 ms    p99 ms |   writes  failed    p50 ms    p99 ms\n");
        foreach (var phase in samples.GroupBy(sample => sample.Phase))
        {
            report.Append(CultureInfo.InvariantCulture, $"{phase.Key,-30}");
            foreach (var isWrite in (bool[])[false, true])
            {
                var requests = phase.Where(sample => sample.IsWrite == isWrite).ToList();
                report.Append(
                    CultureInfo.InvariantCulture,
                    $"{requests.Count,8}{requests.Count(sample => sample.HasFailed),8}"
                    + $"{LatencyPercentile(requests, 0.5),10:0.0}{LatencyPercentile(requests, 0.99),10:0.0}{(isWrite ? "" : " |")}");
            }

            report.AppendLine().AppendLine(FormatTimeSlices([.. phase]));
        }

        return report.ToString();
    }

    /// <summary>
    /// Splits a phase into at most <see cref="MaxSlices"/> time slices, and formats each slice's requests, failures and p99 latencies.
    /// </summary>
    private static string FormatTimeSlices(List<LoadSample> phase)
    {
        var begin = phase.Min(sample => sample.SentAt);
        var seconds = Math.Max(MinSliceSeconds, (int)Math.Floor((phase.Max(sample => sample.SentAt) - begin).TotalSeconds / MaxSlices) + 1);
        var slices = phase
            .GroupBy(sample => (int)((sample.SentAt - begin).TotalSeconds / seconds))
            .OrderBy(slice => slice.Key)
            .Select(slice => string.Create(
                CultureInfo.InvariantCulture,
                $"{slice.Key * seconds} s: {slice.Count()}, {slice.Count(sample => sample.HasFailed)} failed, "
                + $"{P99Of(slice, isWrite: false):0}/{P99Of(slice, isWrite: true):0} ms"));
        return $"  over time, p99 of reads/writes | {string.Join(" | ", slices)}";
    }

    private static double P99Of(IEnumerable<LoadSample> samples, bool isWrite) =>
        LatencyPercentile(samples.Where(sample => sample.IsWrite == isWrite), 0.99);

    private static double LatencyPercentile(IEnumerable<LoadSample> samples, double fraction)
    {
        var latencies = samples.Select(sample => sample.LatencyMs).Order().ToList();
        return latencies.Count == 0 ? 0 : latencies[(int)((latencies.Count - 1) * fraction)];
    }
}
