using System.Diagnostics;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Records one event per HTTP request to the key API, for <see cref="EventViews.Requests"/>. It records every error up to
/// <see cref="ErrorTraceLimit"/>, slow requests, and the requests of which <see cref="RequestRecorder"/> has sampled an operation. Requests
/// for many keys and invalid requests have a sampler of their own, so that they remain visible among far more frequent reads.
/// </summary>
internal sealed class HttpRequestRecorder(NodeOptions options, RequestRecorder recorder, EventViews events, TimeProvider time)
    : IEndpointFilter
{
    private const int SampledRequestsPerSecond = 20;
    private const int MaxOverloadEventsPerSecond = 50;

    private readonly AdaptiveTraceSampler _sampler = new(time, SampledRequestsPerSecond);
    private readonly ErrorTraceLimit _errorLimit = new(time);
    private readonly PerSecondRateLimiter _overloadLimit = new(time, MaxOverloadEventsPerSecond);

    /// <summary>The number of failed or rejected responses that got no event.</summary>
    internal long UntracedErrorCount => _errorLimit.UntracedCount;

    /// <summary>Starts to collect the operations of a request for many keys.</summary>
    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        RequestOperations.Attach(TrySample());
        return next(context);
    }

    internal void Record(in CompletedKeyRequest request, int invalidOperationCount, ReceivedTransaction? transaction = null)
    {
        var operations = RequestOperations.Current;
        var isSlow = !request.IsWatch && request.Duration >= RequestRecorder.SlowThreshold;
        var isTraced = request.IsError
            ? _errorLimit.TryAcquire(request.Status)
            : isSlow || (operations?.IsWorthTracing ?? TrySampleIfInvalid(request.Status));
        if (!isTraced)
        {
            return;
        }

        var http = HttpRequestEvents.Of(request, options.NodeId, time.GetUtcNow(), operations?.FirstKey) with
        {
            InvalidOperations = invalidOperationCount,
            Transaction = transaction?.Describe(),
        };
        var recorded = operations?.Complete(http) ?? new RecordedRequest(http, [], OmittedCount: 0);
        var hasError = request.IsError || recorded.Operations.Any(static operation => operation.Event.IsFailure);
        var isQueued = recorder.TryPublish(recorded, isNotable: hasError || isSlow);
        if (hasError && !isQueued)
        {
            _errorLimit.CountUntraced();
        }
    }

    /// <summary>Records a request that was rejected as overloaded as a key operation, because the engine has not seen it.</summary>
    /// <returns>False if too many were recorded in this second.</returns>
    internal bool TryRecordOverloadRejection(in CompletedKeyRequest request)
    {
        if (!_overloadLimit.TryAcquire())
        {
            recorder.CountUnrecordedOperation();
            return false;
        }

        var http = HttpRequestEvents.Of(request, options.NodeId, time.GetUtcNow());
        var operation = http with
        {
            Verb = RequestVerbs.OfMethod(request.Context.Request.Method),
            Key = request.IsForManyKeys ? "" : http.Key,
            Status = RequestStatus.Overloaded,
            DurationMs = 0,
            HasCallsNoted = false,

            // The default view has none of the properties of an HTTP request.
            Operation = null,
            Caller = null,
            HttpStatus = null,
            Error = null,
            IsLongLived = false,
        };
        events.Operations.Add(operation);
        if (operation.Key.Length > 0)
        {
            RequestOperations.GetOrAttach()?.Add(new RecordedOperation(operation, Calls: null));
        }

        return true;
    }

    // Samples only the statuses that no key operation produces. The others were sampled in the engine.
    private bool TrySampleIfInvalid(int status) =>
        status is >= StatusCodes.Status400BadRequest
            and not (StatusCodes.Status404NotFound or StatusCodes.Status409Conflict or StatusCodes.Status412PreconditionFailed)
        && TrySample();

    private bool TrySample() => _sampler.TrySample(Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom());
}
