using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>Records which requests one host reports in <c>http.server.request.duration</c>.</summary>
public sealed class RequestDurations : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<string?> _routes = [];

    /// <summary>Starts recording the request durations of the host that owns the given service provider.</summary>
    public RequestDurations(IServiceProvider host)
    {
        var meters = host.GetRequiredService<IMeterFactory>();
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == "http.server.request.duration" && instrument.Meter.Scope == meters)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) => _routes.Enqueue(tags.ToArray().FirstOrDefault(tag => tag.Key == "http.route").Value as string));
        _listener.Start();
    }

    /// <summary>The route of each measured request. The list is complete once the host has stopped.</summary>
    public IReadOnlyList<string?> Routes => [.. _routes];

    /// <inheritdoc/>
    public void Dispose() => _listener.Dispose();
}
