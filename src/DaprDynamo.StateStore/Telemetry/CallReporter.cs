using System.Diagnostics;
using System.Diagnostics.Metrics;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.ServiceDefaults.Telemetry;
using DaprDynamo.StateStore.Protocol;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace DaprDynamo.StateStore.Telemetry;

/// <summary>
/// Reports the outcome of each sidecar call to the duration metric and the call's span, and logs failures. A sidecar retries a workflow's
/// failed save every second, so each combination of operation and outcome is logged at most once per <see cref="MinLogInterval"/>.
/// </summary>
internal sealed partial class CallReporter(IMeterFactory meters, TimeProvider time, ILogger<CallReporter> logger) : Interceptor
{
    internal static readonly TimeSpan MinLogInterval = TimeSpan.FromSeconds(10);

    private readonly LogRateLimiter<(string Method, string Outcome)> _limiter = new(MinLogInterval, time);

    private readonly Histogram<double> _durations = meters.Create("DaprDynamo.StateStore").CreateHistogram(
        "dynamo.state_store.call.duration", "s", "Duration of the calls of Dapr sidecars.", tags: null, DurationBuckets.OfRequests);

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var startedAt = time.GetTimestamp();
        try
        {
            var response = await continuation(request, context);
            Record(context, nameof(StatusCode.OK), startedAt);
            return response;
        }
        catch (Exception failure)
        {
            var outcome = CallFailure.OutcomeOf(failure, context.CancellationToken.IsCancellationRequested);
            Record(context, outcome, startedAt);
            if (outcome != CallFailure.Conflict)
            {
                ReportFailure(request, context, failure, outcome);
            }

            if (outcome != CallFailure.Unexpected)
            {
                throw;
            }

            // gRPC would log the original exception again, at an unlimited rate.
            throw new RpcException(new(StatusCode.Unknown, "The state store failed unexpectedly. See its log."));
        }
    }

    private static string OperationOf(ServerCallContext context) => context.Method[(context.Method.LastIndexOf('/') + 1)..];

    private void Record(ServerCallContext context, string outcome, long startedAt)
    {
        var span = ObservedSpan.Current;
        if (span is null && !_durations.Enabled)
        {
            return;
        }

        var tags = new TagList
        {
            { "dynamo.component", ComponentHeader.Read(context) },
            { "dynamo.operation", OperationOf(context) },
            { "dynamo.outcome", outcome },
        };
        _durations.Record(time.GetElapsedTime(startedAt).TotalSeconds, tags);
        foreach (var (name, value) in tags)
        {
            span?.SetTag(name, value);
        }
    }

    private void ReportFailure(object request, ServerCallContext context, Exception failure, string outcome)
    {
        // The span would otherwise count as a success, because gRPC sends its errors with HTTP status 200.
        ObservedSpan.Current?.SetStatus(ActivityStatusCode.Error, outcome);
        var omitted = _limiter.Admit((context.Method, outcome));
        if (omitted is null)
        {
            return;
        }

        var level = outcome == CallFailure.Unexpected ? LogLevel.Error : LogLevel.Warning;
        var (operation, component) = (OperationOf(context), ComponentHeader.Read(context));
        var cause = CallFailure.Describe(failure, outcome, request);
        LogFailed(level, operation, component, outcome, cause, omitted.Value);
    }

    [LoggerMessage(
        EventName = "CallFailed",
        Message = "{Operation} of component {Component} failed with {Outcome}: {Cause} ({Omitted} earlier ones were not logged)")]
    private partial void LogFailed(LogLevel level, string operation, string? component, string outcome, string cause, long omitted);
}
