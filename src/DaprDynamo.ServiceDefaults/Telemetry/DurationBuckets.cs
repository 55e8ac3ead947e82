using System.Diagnostics.Metrics;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>Histogram boundaries in seconds. The default ones assume milliseconds.</summary>
public static class DurationBuckets
{
    /// <summary>From the latency of a cached read to the request timeout.</summary>
    public static InstrumentAdvice<double> OfRequests { get; } = new()
    {
        HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    };
}
