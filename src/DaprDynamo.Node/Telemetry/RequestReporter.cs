using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Reports each completed request to the key API once: to the statistics, the list of callers, the log, its span and the telemetry events.
/// Handlers count and log nothing themselves. They only attach a <see cref="RequestExecution"/>, so no early return can go uncounted.
/// </summary>
internal sealed class RequestReporter : IKeyRequestObserver, IDisposable
{
    private const string OverloadAlertKey = "flood";

    private static readonly TimeSpan ResolveOverloadAfter = TimeSpan.FromSeconds(30);

    private readonly RequestStatistics _statistics;
    private readonly ClientUsage _clients;
    private readonly HotSpots _hotSpots;
    private readonly HttpRequestRecorder _events;
    private readonly ILogger _logger;
    private readonly AlertLog _alerts;
    private readonly ITimer _overloadEndTimer;

    public RequestReporter(
        RequestStatistics statistics, ClientUsage clients, HotSpots hotSpots, HttpRequestRecorder events, TimeProvider time,
        ILogger<RequestReporter> logger)
    {
        _statistics = statistics;
        _clients = clients;
        _hotSpots = hotSpots;
        _events = events;
        _logger = logger;
        _alerts = new(time, logger);
        _overloadEndTimer = time.CreateTimer(
            _ => _alerts.Resolve(OverloadAlertKey), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void OnCompleted(in CompletedKeyRequest request)
    {
        var state = PublicRequest.Of(request.Context);
        var execution = state.Execution;

        // A request can fail after its operations have succeeded, as an interrupted long poll does. The failure must not be lost.
        if (ResponseStatuses.IsFailed(request.Status) && execution is { FailureCount: 0 })
        {
            execution = null;
        }

        _statistics.Add(request, execution, isTransaction: state.Transaction is not null);
        _clients.Add(request);
        _hotSpots.RecordCaller(state.CallerLabel);
        if (state.Client is { } client && ObservedSpan.Current is { } span)
        {
            span.SetTag(ClientUsage.ClientTag, client.Name);
        }

        if (execution is not null)
        {
            CountFailedConditions(execution);
            LogOperations(execution);
            TagSpan(request, execution);
        }
        else if (RequestSeries.IsOverloadRejection(request))
        {
            ReportOverload(request);
        }

        _events.Record(request, invalidOperationCount: execution?.RejectedStatuses.Length ?? 0, state.Transaction);
    }

    public void Dispose() => _overloadEndTimer.Dispose();

    private static void TagSpan(in CompletedKeyRequest request, RequestExecution execution)
    {
        if (ObservedSpan.Current is not { } span)
        {
            return;
        }

        // A transaction that a condition has rejected has only the operation that stands for its result.
        var isResultList = request is { Operation: KeyOperationNames.Batch, Status: StatusCodes.Status200OK };
        if (isResultList || execution.Operations is not [var only])
        {
            span.SetTag("dynamo.operations", execution.Operations.Length);
            return;
        }

        span.SetTag("dynamo.key_hash", only.Key.HashText).SetTag("dynamo.status", only.Outcome.Status.ToString());
        if (only.IsLinearizable)
        {
            span.SetTag(RequestStatistics.LinearizableTag, true);
        }
    }

    private void CountFailedConditions(RequestExecution execution)
    {
        foreach (var operation in execution.Operations)
        {
            if (operation.Outcome.Status == RequestStatus.ConditionFailed)
            {
                _hotSpots.OnContended(operation.Key);
            }
        }
    }

    private void LogOperations(RequestExecution execution)
    {
        foreach (var operation in execution.Operations)
        {
            // A node that is not serving fails every request, and a warning for each would flood the log.
            var level = operation.Outcome is { IsFailure: true, Status: not RequestStatus.NotServing } ? LogLevel.Warning : LogLevel.Debug;
            if (operation.Quorum is { } quorum && _logger.IsEnabled(level))
            {
                _logger.Log(
                    level,
                    "{Verb} of key {KeyHash}: {Status}, {Answered} of {Replicas} responded, {Needed} needed, coordinated by {Coordinator} "
                    + "in {TookMs:0.0} ms",
                    operation.Verb, operation.Key.HashText, operation.Outcome.Status, quorum.Responded, quorum.Replicas, quorum.Needed,
                    quorum.Coordinator, execution.Duration.TotalMilliseconds);
            }
        }
    }

    // Rejections come in bursts, so only a few per second become events, and the log reports only the start and the end of an overload.
    private void ReportOverload(in CompletedKeyRequest request)
    {
        var isRecorded = _events.TryRecordOverloadRejection(request);
        if (isRecorded)
        {
            _alerts.Warn(OverloadAlertKey,
                "The node is overloaded and is rejecting excess requests with 503. These requests count as failures in /admin/stats.");
            _overloadEndTimer.Change(ResolveOverloadAfter, Timeout.InfiniteTimeSpan);
        }
    }
}
