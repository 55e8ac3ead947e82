using System.Diagnostics;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Records requests that the concurrency limit rejects. All are counted in the metrics. Rejections come in bursts, so only a few per second
/// become telemetry events, and the log reports only the start and the end of an overload.
/// </summary>
internal sealed class RejectedRequestRecorder(
    NodeOptions options,
    OperationMetrics metrics,
    RequestRecorder recorder,
    EventViews events,
    TimeProvider time,
    ILogger<RejectedRequestRecorder> logger) : BackgroundService
{
    private const string OverloadAlertKey = "flood";
    private const int MaxEventsPerSecond = 50;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ResolveAlertAfter = TimeSpan.FromSeconds(30);

    private readonly PerSecondRateLimiter _eventLimit = new(time, MaxEventsPerSecond);
    private readonly AlertLog _alerts = new(time, logger);
    private long _lastRejectedAt;

    /// <summary>Records a rejected request.</summary>
    /// <param name="verb">One of <see cref="RequestVerbs"/>.</param>
    /// <param name="context">The request.</param>
    /// <param name="keyOf">Extracts the request's key. Called only if the request becomes an event.</param>
    internal void Record(string verb, HttpContext context, Func<HttpContext, string> keyOf)
    {
        var outcome = RequestOutcome.Of(OperationStatus.Overloaded);
        metrics.Record(verb, outcome, TimeSpan.Zero);
        RequestTallyObserver.MarkOverloaded(context);
        Interlocked.Exchange(ref _lastRejectedAt, time.GetTimestamp());
        if (!_eventLimit.TryAcquire())
        {
            recorder.CountUnrecordedOperation();
            return;
        }

        _alerts.Warn(OverloadAlertKey,
            "The node is overloaded and is rejecting excess requests with 503. These requests count as failures in /admin/stats.");
        var rejected = new RequestEvent
        {
            At = time.GetUtcNow(),
            TraceId = Activity.Current?.TraceId.ToHexString(),
            Verb = verb,
            Key = keyOf(context),
            Status = outcome.Status,
            IsFailure = outcome.IsFailure,
            DurationMs = 0,
            Coordinator = options.NodeId,
            IsForwarded = false,
            Needed = 0,
            Replicas = 0,
            Answered = [],
            Siblings = 0,
            Calls = [],
            HasCallsNoted = false,
        };
        events.Operations.Add(rejected);
        if (rejected.Key.Length > 0)
        {
            RequestOperations.GetOrAttach()?.Add(new RecordedOperation(rejected, Calls: null));
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (time.GetElapsedTime(Interlocked.Read(ref _lastRejectedAt)) > ResolveAlertAfter)
            {
                _alerts.Resolve(OverloadAlertKey);
            }
        }
    }
}
