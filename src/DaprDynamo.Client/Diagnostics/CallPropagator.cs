using System.Diagnostics;

namespace DaprDynamo.Client.Diagnostics;

/// <summary>
/// Replaces HttpClient's span of a request by the span of the client's call, both in the trace and as the parent of the node's span.
/// HttpClient's span has the key in its URL, and reports a miss as an error. The propagator is the only code that runs for each request
/// after that span has started. An application that does not trace the client's calls keeps HttpClient's spans.
/// </summary>
/// <param name="inner">The propagator that the HTTP handler had.</param>
internal sealed class CallPropagator(DistributedContextPropagator inner) : DistributedContextPropagator
{
    public override IReadOnlyCollection<string> Fields => inner.Fields;

    /// <summary>Wraps a handler's propagator, unless it is already wrapped. Null stays null, because it turns tracing off.</summary>
    internal static DistributedContextPropagator? Wrap(DistributedContextPropagator? own) =>
        own is null or CallPropagator ? own : new CallPropagator(own);

    public override void Inject(Activity? activity, object? carrier, PropagatorSetterCallback? setter)
    {
        if (activity is null || !ClientTelemetry.IsCall(activity.Parent) || carrier is not HttpRequestMessage request)
        {
            inner.Inject(activity, carrier, setter);
            return;
        }

        activity.IsAllDataRequested = false;
        activity.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;

        // Remove the header first: OpenTelemetry's instrumentation has set it to HttpClient's span, and the setter does not overwrite.
        request.Headers.Remove("traceparent");
        inner.Inject(activity.Parent, carrier, setter);
    }

    public override void ExtractTraceIdAndState(
        object? carrier, PropagatorGetterCallback? getter, out string? traceId, out string? traceState) =>
        inner.ExtractTraceIdAndState(carrier, getter, out traceId, out traceState);

    public override IEnumerable<KeyValuePair<string, string?>>? ExtractBaggage(object? carrier, PropagatorGetterCallback? getter) =>
        inner.ExtractBaggage(carrier, getter);
}
