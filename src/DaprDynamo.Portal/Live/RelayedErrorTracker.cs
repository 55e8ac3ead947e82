using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Holds the portal's own record of each error that it has relayed from a node, and adds it to the <see cref="TraceLog"/> if no node
/// reports an error with that trace ID in time. The node may have been killed. Thread-safe.
/// </summary>
internal sealed class RelayedErrorTracker : IPollSource, IDisposable
{
    /// <summary>How long to wait for a node's report, which normally arrives within a second.</summary>
    internal static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (RequestEvent Error, long RelayedAt)> _awaitedByTraceId = new(StringComparer.Ordinal);
    private readonly TraceLog _traces;
    private readonly TimeProvider _time;
    private readonly IDisposable _subscription;
    private long _lastSeenId;

    public RelayedErrorTracker(TraceLog traces, TimeProvider time)
    {
        _traces = traces;
        _time = time;

        // Match reports on arrival, because under load the log evicts them before the timeout.
        _subscription = traces.Subscribe(RemoveReportedErrors);
    }

    public void Dispose() => _subscription.Dispose();

    public IEnumerable<PollJob> ListJobs() => [PollJob.Every(CheckInterval, "trace unreported errors", TraceUnreportedErrors)];

    /// <summary>Starts to wait for a node's report of an error that has a trace ID. The caller must limit the rate of its calls.</summary>
    internal void AwaitReport(RequestEvent error)
    {
        lock (_lock)
        {
            _awaitedByTraceId.TryAdd(error.TraceId!, (error, _time.GetTimestamp()));
        }
    }

    /// <summary>Adds the errors whose timeout has expired to the log.</summary>
    internal void TraceUnreportedErrors()
    {
        List<RequestEvent> overdue;
        lock (_lock)
        {
            var expired = _awaitedByTraceId.Values.Where(awaited => _time.GetElapsedTime(awaited.RelayedAt) >= ReportTimeout);
            overdue = [.. expired.Select(static awaited => awaited.Error)];
            overdue.ForEach(error => _awaitedByTraceId.Remove(error.TraceId!));
        }

        // A node's report can arrive before the portal has finished relaying the response.
        overdue.RemoveAll(error => _traces.Find(error.TraceId!).Any(static trace => trace.IsError));
        if (overdue.Count > 0)
        {
            _traces.Add(RequestTrace.PortalId, overdue);
        }
    }

    private void RemoveReportedErrors()
    {
        lock (_lock)
        {
            var (arrived, lastId, _) = _traces.ReadSince(_lastSeenId, int.MaxValue);
            _lastSeenId = lastId;
            foreach (var trace in arrived.Where(static trace => trace is { IsError: true, TraceId: not null }))
            {
                _awaitedByTraceId.Remove(trace.TraceId!);
            }
        }
    }
}
