namespace DaprDynamo.Tool.Load;

/// <summary>The parameters of a benchmark.</summary>
/// <param name="Duration">The duration of the measurement.</param>
/// <param name="Connections">The number of concurrent requests.</param>
/// <param name="Keys">The number of keys that the requests are spread over.</param>
/// <param name="ValueSizeBytes">The size of each value.</param>
/// <param name="ReadPercent">The percentage of requests that are reads.</param>
internal sealed record LoadPlan(TimeSpan Duration, int Connections, int Keys, int ValueSizeBytes, int ReadPercent);

/// <summary>The throughput and latency of one kind of request. Latencies cover successful requests only.</summary>
/// <param name="Count">The number of successful requests.</param>
/// <param name="Failed">The number of failed requests.</param>
/// <param name="PerSecond">Successful requests per second.</param>
/// <param name="P50Ms">The median latency, in milliseconds.</param>
/// <param name="P90Ms">The 90th percentile.</param>
/// <param name="P99Ms">The 99th percentile.</param>
/// <param name="P999Ms">The 99.9th percentile.</param>
/// <param name="MaxMs">The highest latency.</param>
internal sealed record LoadStatistics(
    long Count, long Failed, double PerSecond, double P50Ms, double P90Ms, double P99Ms, double P999Ms, double MaxMs);

/// <summary>The result of a benchmark, as <c>bench --json</c> prints it.</summary>
/// <param name="Seconds">The actual duration of the measurement.</param>
/// <param name="Connections">The number of concurrent requests.</param>
/// <param name="Reads">The statistics of the reads.</param>
/// <param name="Writes">The statistics of the writes.</param>
/// <param name="FirstFailure">The first error message of one of the workers; null if no request failed.</param>
internal sealed record LoadReport(double Seconds, int Connections, LoadStatistics Reads, LoadStatistics Writes, string? FirstFailure);
