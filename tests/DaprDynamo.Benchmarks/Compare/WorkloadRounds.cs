using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>Collects the rounds of one workload. It reports medians, because other load on the machine can distort single rounds.</summary>
internal sealed class WorkloadRounds
{
    private readonly List<(RequestStatistics Tally, ResourceUsage Consumption)> _rounds = [];

    public void Add(RequestStatistics tally, ResourceUsage consumption) => _rounds.Add((tally, consumption));

    /// <summary>Summarizes the rounds as one table row, or returns null if there were none.</summary>
    /// <param name="system">The name of the measured system.</param>
    /// <param name="requests">The workload.</param>
    /// <param name="connections">The number of concurrent connections.</param>
    /// <param name="operations">The number of operations in each request.</param>
    public BenchmarkResult? Summarize(string system, Workload requests, int connections, int operations) => _rounds.Count == 0 ? null : new(
        system,
        requests,
        connections,
        Median(static round => round.Tally.RequestsPerSecond) * operations,
        Median(static round => round.Tally.LatencyMs(0.5)),
        Median(static round => round.Tally.LatencyMs(0.99)),
        Median(static round => round.Tally.LatencyMs(0.999)),
        Median(static round => round.Consumption.ProcessorTime.TotalMicroseconds / round.Tally.Requests) / operations,
        Median(static round => (double)round.Consumption.AllocatedSizeBytes / round.Tally.Requests) / operations,
        Median(static round => round.Tally.SlowestClientToMeanRatio),
        _rounds.Sum(static round => round.Tally.Failures),
        _rounds.Max(static round => round.Consumption.MemorySizeBytes) / (1024.0 * 1024),
        _rounds.ConvertAll(round => new RoundResult(
            round.Tally.RequestsPerSecond * operations,
            round.Consumption.ProcessorTime.TotalMicroseconds / round.Tally.Requests / operations)));

    private double Median(Func<(RequestStatistics Tally, ResourceUsage Consumption), double> metric) =>
        _rounds.Select(metric).Order().ElementAt(_rounds.Count / 2);
}
