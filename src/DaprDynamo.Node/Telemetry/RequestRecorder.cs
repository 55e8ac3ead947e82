using System.Diagnostics;
using System.Threading.Channels;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Logging;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Turns completed operations into telemetry events, after waiting briefly for replica calls that are still in flight. Two rate limits keep
/// the overhead small. Above <see cref="SampledEventsPerSecond"/>, only a sample of the requests is recorded, plus the failed and slow
/// ones. <see cref="CallTracingPolicy"/> limits the other requests whose replica calls are traced, so the event of a failed or slow request
/// may list no replica calls.
/// </summary>
internal sealed class RequestRecorder(
    NodeOptions options, EventViews events, LoggedTraces logged, BackgroundLoops loops, TimeProvider time, ILogger<RequestRecorder> logger)
    : BackgroundService, IOperationObserver
{
    /// <summary>The latency from which a request counts as slow and is exempt from sampling.</summary>
    internal static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(250);

    // The target number of requests per second that are recorded as events, not counting failed and slow requests. The portal retains a
    // limited number of events from all nodes, so at a higher rate it would discard them within seconds.
    private const int SampledEventsPerSecond = 100;
    private const int ExtraRowsPerSecond = 200;

    // The maximum number of completed operations that wait to be published as events. It equals the event buffer's capacity, because the
    // buffer could not hold more at once. Half of this number is reserved for failed and slow requests. HTTP requests have the same
    // limits, but are counted separately, so that the operations of a large failed batch cannot displace the batch's own event.
    private const int MaxPendingOperations = 4096;
    private const int MaxPendingFastSuccesses = MaxPendingOperations / 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    // How long a completed operation waits for its outstanding replica calls before it is published. It is short, because a request should
    // appear in the portal within a second.
    private static readonly TimeSpan MaxWaitForReplicaCalls = TimeSpan.FromMilliseconds(300);

    private readonly AdaptiveTraceSampler _sampler = new(time, SampledEventsPerSecond);
    private readonly CallTracingPolicy _callTracing = new(time);
    private readonly PerSecondRateLimiter _extraRowLimit = new(time, ExtraRowsPerSecond);
    private readonly Channel<CompletedOperation> _completedOperations = Channel.CreateUnbounded<CompletedOperation>();
    private readonly Queue<CompletedOperation> _operationsAwaitingReplicaCalls = [];
    private readonly Action<TelemetryEvent> _addToBothViews = events.Add;
    private readonly Action<TelemetryEvent> _addToOperationsView = events.Operations.Add;
    private readonly Action<TelemetryEvent> _addToRequestsView = events.Requests.Add;
    private long _unrecordedCount;
    private volatile int _unpublishedOperationCount;
    private volatile int _unpublishedRequestCount;

    /// <summary>
    /// The number of client operations that got no telemetry event, because they were not sampled or the event queue was full.
    /// </summary>
    internal long UnrecordedOperationCount => Interlocked.Read(ref _unrecordedCount);

    public bool ShouldRecordCalls() => _sampler.IsSampled(CurrentTraceId) || _callTracing.TryTrace(_sampler.RecentRequestsPerSecond);

    public void OnCompleted(OperationTrace trace)
    {
        var own = trace.IsForwarded ? null : RequestOperations.Current?.FindOwnTrace(trace.Operation);
        var traceId = own?.Id ?? CurrentTraceId;
        var isNotable = trace.Duration >= SlowThreshold || RequestOutcome.Of(trace).IsFailure;
        if (isNotable)
        {
            _callTracing.OnFailedOrSlowRequest();
        }

        var isSampled = isNotable || _sampler.TrySample(traceId);
        var isPublished = isSampled && HasCapacity(_unpublishedOperationCount, isNotable);
        if (!isPublished)
        {
            CountUnrecordedOperation();
            AddUnsampledToRequest(trace);
            return;
        }

        if (own is { } call)
        {
            var described = RequestEventFactory.Of(trace, options.NodeId, call.Id.ToHexString()) with { Caller = call.Caller };
            Enqueue(new RecordedOperation(described, trace.Calls), _addToBothViews);
            AddUnsampledToRequest(trace);
            return;
        }

        // The report of a forwarded operation belongs to no HTTP request of this node, so it is an event of its own in both views.
        var operation = Record(trace);
        var request = trace.IsForwarded ? null : RequestOperations.GetOrAttach();
        request?.Add(operation, _extraRowLimit);
        Enqueue(operation, request is null ? _addToBothViews : _addToOperationsView);
    }

    /// <summary>Publishes the event of an HTTP request as soon as its calls to replicas have ended.</summary>
    /// <param name="isNotable">Whether the request failed, was rejected or was slow.</param>
    /// <returns>False if too many events are waiting.</returns>
    internal bool TryPublish(RecordedRequest request, bool isNotable)
    {
        if (!HasCapacity(_unpublishedRequestCount, isNotable))
        {
            return false;
        }

        Enqueue(request, _addToRequestsView);
        return true;
    }

    internal void CountUnrecordedOperation() => Interlocked.Increment(ref _unrecordedCount);

    /// <summary>The current trace ID, or a random one that serves only for sampling if the request has none.</summary>
    private static ActivityTraceId CurrentTraceId => Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom();

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("request-events", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        // Poll only while something is queued, so that an idle node sleeps.
        while (_operationsAwaitingReplicaCalls.Count > 0 || await loop.IdleAsync(_completedOperations.Reader.WaitToReadAsync(stopping)))
        {
            await loop.DelayAsync(PollInterval, stopping);
            PublishCompletedOperations();
            loop.CompletePass();
        }
    }

    /// <summary>Publishes the events of queued operations whose replica calls have finished, or whose wait has timed out.</summary>
    internal void PublishCompletedOperations()
    {
        while (_completedOperations.Reader.TryRead(out var completed))
        {
            _operationsAwaitingReplicaCalls.Enqueue(completed);
        }

        for (var remaining = _operationsAwaitingReplicaCalls.Count; remaining > 0; remaining--)
        {
            var operation = _operationsAwaitingReplicaCalls.Dequeue();
            if (IsReadyToPublish(operation))
            {
                AddToUnpublishedCount(operation.Event, -1);
                Publish(operation);
            }
            else
            {
                _operationsAwaitingReplicaCalls.Enqueue(operation);
            }
        }
    }

    private void Publish(CompletedOperation completed)
    {
        try
        {
            var request = completed.Event.ToEvent();
            completed.AddToViews(request with { IsLogged = logged.Contains(request.TraceId) });
        }
        catch (Exception failure)
        {
            // Log the failure and continue. An unhandled exception would stop the host, and a telemetry failure must not stop the node from
            // serving clients.
            logger.LogError(failure, "Failed to record request event");
        }
    }

    private bool IsReadyToPublish(CompletedOperation completed)
    {
        // Publish an operation no sooner than one poll interval after it completed, even if no replica call is in flight. A read repair
        // starts only after the last replica has responded, and would otherwise be missing from the event.
        var since = time.GetElapsedTime(completed.CompletedAt);
        return since >= MaxWaitForReplicaCalls || (since >= PollInterval && !completed.Event.HasCallsInFlight);
    }

    private static bool HasCapacity(int unpublishedCount, bool isNotable) =>
        unpublishedCount < (isNotable ? MaxPendingOperations : MaxPendingFastSuccesses);

    private void AddToUnpublishedCount(IPendingEvent pending, int change)
    {
        if (pending is RecordedRequest)
        {
            Interlocked.Add(ref _unpublishedRequestCount, change);
        }
        else
        {
            Interlocked.Add(ref _unpublishedOperationCount, change);
        }
    }

    // Converts the operation's trace to a small event. Keeping the trace itself would keep the values of thousands of requests in memory.
    private RecordedOperation Record(OperationTrace trace) =>
        new(RequestEventFactory.Of(trace, options.NodeId, Activity.Current?.TraceId.ToHexString()), trace.Calls);

    private void AddUnsampledToRequest(OperationTrace trace)
    {
        var request = trace.IsForwarded ? null : RequestOperations.Current;

        // Always add a failure, because the event of its batch would otherwise say that no operation failed.
        if (request is not null && (request.WantsEveryOperation || RequestOutcome.Of(trace).IsFailure))
        {
            request.Add(Record(trace));
        }
        else
        {
            request?.CountOmitted();
        }
    }

    private void Enqueue(IPendingEvent pending, Action<TelemetryEvent> addToViews)
    {
        AddToUnpublishedCount(pending, 1);
        _completedOperations.Writer.TryWrite(new CompletedOperation(pending, addToViews, time.GetTimestamp()));
    }

    private readonly record struct CompletedOperation(IPendingEvent Event, Action<TelemetryEvent> AddToViews, long CompletedAt);
}
