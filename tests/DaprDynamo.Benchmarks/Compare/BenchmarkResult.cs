using System.Globalization;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>The resources that a system's processes have used.</summary>
/// <param name="ProcessorTime">The total CPU time of all its processes.</param>
/// <param name="AllocatedSizeBytes">The bytes allocated on the managed heap, or 0 if the system does not report them.</param>
/// <param name="MemorySizeBytes">The current working set of its largest process.</param>
internal readonly record struct ResourceUsage(TimeSpan ProcessorTime, long AllocatedSizeBytes, long MemorySizeBytes)
{
    /// <summary>Returns the CPU time and allocations between two samples, with the memory of the later one.</summary>
    public static ResourceUsage operator -(ResourceUsage all, ResourceUsage before) =>
        new(all.ProcessorTime - before.ProcessorTime, all.AllocatedSizeBytes - before.AllocatedSizeBytes, all.MemorySizeBytes);
}

/// <summary>The result of one round of a workload.</summary>
/// <param name="PerSecond">Requests per second or, for batches, operations per second.</param>
/// <param name="ProcessorUs">The system's CPU time per request (per operation for batches), in microseconds.</param>
internal sealed record RoundResult(double PerSecond, double ProcessorUs);

/// <summary>
/// One row of the benchmark's result table. Each measured value is the median of all rounds, except <paramref name="Failures"/>, which is
/// their sum.
/// </summary>
/// <param name="System">The name of the measured system.</param>
/// <param name="Requests">The workload.</param>
/// <param name="Connections">The number of concurrent connections.</param>
/// <param name="PerSecond">Requests per second or, for batches, operations per second.</param>
/// <param name="P50Ms">The median latency in milliseconds.</param>
/// <param name="P99Ms">The 99th percentile of the latency in milliseconds.</param>
/// <param name="P999Ms">The 99.9th percentile of the latency in milliseconds.</param>
/// <param name="ProcessorUs">The system's CPU time per request (per operation for batches), in microseconds.</param>
/// <param name="AllocatedSizeBytes">The bytes allocated per request or batch operation, or 0 if the system does not report them.</param>
/// <param name="SlowestShare">A measure of fairness: the slowest client's request count divided by the mean of all clients.</param>
/// <param name="Failures">The total number of failed requests in all rounds.</param>
/// <param name="MemoryMiB">The largest working set of any of the system's processes at the end of any round, in MiB.</param>
/// <param name="Rounds">The individual rounds, in the order of their measurement.</param>
internal sealed record BenchmarkResult(
    string System,
    Workload Requests,
    int Connections,
    double PerSecond,
    double P50Ms,
    double P99Ms,
    double P999Ms,
    double ProcessorUs,
    double AllocatedSizeBytes,
    double SlowestShare,
    long Failures,
    double MemoryMiB,
    IReadOnlyList<RoundResult> Rounds)
{
    /// <summary>The difference between the rates of the fastest and the slowest round, as a fraction of the median.</summary>
    public double Spread => (Rounds.Max(static round => round.PerSecond) - Rounds.Min(static round => round.PerSecond)) / PerSecond;

    /// <summary>Formats the column headers for the rows that <see cref="ToLine"/> returns.</summary>
    public static string HeaderOf(Workload requests, int connections) =>
        $"\n{$"{requests}, {connections} connections",-32}{"a second",9}{"spread",8}{"p50 ms",8}{"p99 ms",8}{"p99.9",8}{"µs CPU",8}"
        + $"{"x bare",8}{"bytes",8}{"slowest",8}{"MiB",6}";

    /// <summary>Formats this row of the result table.</summary>
    /// <param name="bare">
    /// The baseline for every workload: the read results of an HTTP endpoint without storage. Null if they were not measured.
    /// </param>
    public string ToLine(BenchmarkResult? bare) => string.Create(
        CultureInfo.InvariantCulture,
        $"{System,-32}{PerSecond,9:N0}{Spread,8:0%}{P50Ms,8:0.00}{P99Ms,8:0.00}{P999Ms,8:0.00}{ProcessorUs,8:N0}"
        + $"{ProcessorUs / bare?.ProcessorUs,8:0.0}{AllocatedSizeBytes,8:#,#}{SlowestShare,8:0.00}{MemoryMiB,6:N0}"
        + $"{(Failures == 0 ? "" : $"  {Failures} failed")}");

    /// <summary>Formats the ratios of this system's figures to those of another system in the same rounds.</summary>
    public string ToRatioLine(BenchmarkResult other) =>
        $"  {System} relative to {other.System}: rate {DescribeRatios(other, static round => round.PerSecond)}, "
        + $"CPU {DescribeRatios(other, static round => round.ProcessorUs)}";

    private string DescribeRatios(BenchmarkResult other, Func<RoundResult, double> metric)
    {
        var ratios = Rounds.Zip(other.Rounds, (own, others) => metric(own) / metric(others)).Order().ToList();
        return string.Create(CultureInfo.InvariantCulture, $"{ratios[ratios.Count / 2]:0.00} ({ratios[0]:0.00} to {ratios[^1]:0.00})");
    }
}
