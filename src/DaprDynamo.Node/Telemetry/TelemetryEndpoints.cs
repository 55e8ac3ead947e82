using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Where portals and other watchers read what happens at the node: <c>GET /telemetry/events</c>, a long poll by cursor.</summary>
internal sealed class TelemetryEndpoints(NodeOptions options, EventBuffer events, RequestRecorder recorder, TimeProvider time, IHostApplicationLifetime lifetime)
{
    private const int MaxEvents = 500;
    private const double MaxWaitSeconds = 30;

    private readonly string _session = time.GetUtcNow().ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    /// <summary>Adds the endpoint to the group <c>/telemetry</c>, which is guarded already.</summary>
    internal void Map(RouteGroupBuilder guarded) =>
        guarded.MapGet("/events", ReadAsync).DisableHttpMetrics().WithName("getEvents").Produces<TelemetryResponse>().Produces(400)
            .WithSummary("Get this node's events that follow a given sequence number (long polling)");

    internal async Task<TelemetryResponse> ReadAsync(CancellationToken cancellationToken, long after = 0, double wait = 0)
    {
        var known = Math.Max(0, after);
        if (wait > 0)
        {
            await WaitAsync(known, TimeSpan.FromSeconds(Math.Min(wait, MaxWaitSeconds)), cancellationToken);
        }

        var (found, next, dropped) = events.Read(known, MaxEvents);
        return new TelemetryResponse
        {
            NodeId = options.NodeId,
            Session = _session,
            Next = next,
            Dropped = dropped,
            SampledOut = recorder.SampledOut,
            Events = found,
        };
    }

    private async Task WaitAsync(long known, TimeSpan atMost, CancellationToken cancellationToken)
    {
        // A node that stops waits for the requests under way: one that waits for events must not hold it up.
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.ApplicationStopping);
        try
        {
            await events.WaitAsync(known, atMost, time, ends.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The reader is told what there is, and meets the end of the node next time.
        }
    }
}
