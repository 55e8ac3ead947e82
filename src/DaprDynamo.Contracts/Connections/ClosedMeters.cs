using System.Diagnostics.Metrics;

namespace DaprDynamo.Contracts.Connections;

/// <summary>
/// Creates disposed meters, which publish no instruments. A short-lived HTTP handler needs them, because .NET 11 otherwise keeps its
/// instruments for the life of the process, and each scrape visits them all.
/// </summary>
internal sealed class ClosedMeters : IMeterFactory
{
    public Meter Create(MeterOptions options)
    {
        var meter = new Meter(options);
        meter.Dispose();
        return meter;
    }

    public void Dispose()
    {
    }
}
