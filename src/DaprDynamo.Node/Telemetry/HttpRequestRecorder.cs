using System.Diagnostics;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Records one event per HTTP request to the key API, for <see cref="EventViews.Requests"/>. It records every error up to
/// <see cref="ErrorTraceLimit"/>, slow requests, and the requests of which <see cref="RequestRecorder"/> has sampled an operation. Requests
/// for many keys and invalid requests have a sampler of their own, so that they remain visible among far more frequent reads.
/// </summary>
internal sealed class HttpRequestRecorder(NodeOptions options, RequestRecorder recorder, TimeProvider time) : IKeyRequestObserver
{
    private const int SampledRequestsPerSecond = 20;

    private readonly AdaptiveTraceSampler _sampler = new(time, SampledRequestsPerSecond);
    private readonly ErrorTraceLimit _errorLimit = new(time);

    /// <summary>The number of failed or rejected responses that got no event.</summary>
    internal long UntracedErrorCount => _errorLimit.UntracedCount;

    public void OnCompleted(in CompletedKeyRequest request)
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

        var http = HttpRequestEvents.Of(request, options.NodeId, time.GetUtcNow(), operations?.FirstKey);
        var recorded = operations?.Complete(http) ?? new RecordedRequest(http, [], OmittedCount: 0);
        var hasError = request.IsError || recorded.Operations.Any(static operation => operation.Event.IsFailure);
        var isQueued = recorder.TryPublish(recorded, isNotable: hasError || isSlow);
        if (hasError && !isQueued)
        {
            _errorLimit.CountUntraced();
        }
    }

    /// <summary>The middleware that starts to collect the operations of a request for many keys.</summary>
    internal Task BeginAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Path == KeyApi.Path)
        {
            RequestOperations.Attach(TrySample());
        }

        return next(context);
    }

    // Samples only the statuses that no key operation produces. The others were sampled in the engine.
    private bool TrySampleIfInvalid(int status) =>
        status is >= StatusCodes.Status400BadRequest
            and not (StatusCodes.Status404NotFound or StatusCodes.Status409Conflict or StatusCodes.Status412PreconditionFailed)
        && TrySample();

    private bool TrySample() => _sampler.TrySample(Activity.Current?.TraceId ?? ActivityTraceId.CreateRandom());
}
