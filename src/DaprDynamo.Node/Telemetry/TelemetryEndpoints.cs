using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Serves <c>GET /telemetry/events</c>, which portals long-poll with a cursor to read the node's telemetry events.</summary>
internal sealed class TelemetryEndpoints(
    NodeOptions options,
    EventViews views,
    RequestRecorder recorder,
    HttpRequestRecorder httpRecorder,
    TimeProvider time,
    IHostApplicationLifetime lifetime)
{
    private const int MaxEventsPerResponse = 500;
    private const double MaxWaitSeconds = 30;

    private readonly string _processRunId = time.GetUtcNow().ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    /// <summary>Maps the endpoint in the <c>/telemetry</c> group, which already requires the cluster token.</summary>
    internal void Map(RouteGroupBuilder group) =>
        group.MapGet("/events", ReadAsync).DisableHttpMetrics().WithName("getEvents").Produces<TelemetryResponse>().Produces(400)
            .WithSummary("Get this node's events that follow a given sequence number (long polling)")
            .WithDescription("With requests=true, a request event describes a whole HTTP request instead of one key operation.");

    internal async Task<TelemetryResponse> ReadAsync(
        CancellationToken cancellationToken, long after = 0, double wait = 0, bool requests = false)
    {
        var events = requests ? views.Requests : views.Operations;
        var cursor = Math.Max(0, after);
        if (wait > 0)
        {
            // Shutdown waits for requests in flight, so a long poll must end as soon as the host begins to stop.
            using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.ApplicationStopping);
            await events.WaitAsync(cursor, TimeSpan.FromSeconds(Math.Min(wait, MaxWaitSeconds)), time, cancellation.Token);
            cancellationToken.ThrowIfCancellationRequested();
        }

        var (found, next, dropped) = events.Read(cursor, MaxEventsPerResponse);
        return new TelemetryResponse
        {
            NodeId = options.NodeId,
            Session = _processRunId,
            Next = next,
            Dropped = dropped,
            SampledOut = recorder.UnrecordedOperationCount,
            UntracedErrors = requests ? httpRecorder.UntracedErrorCount : null,
            ReportsChanges = true,
            Events = found,
        };
    }
}
