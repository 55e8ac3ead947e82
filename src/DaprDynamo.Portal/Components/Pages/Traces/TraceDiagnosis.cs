using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>A one-line diagnosis of a request: its duration and the main reason for it.</summary>
/// <param name="Tone">The severity.</param>
/// <param name="Text">The message.</param>
public sealed record TraceDiagnosis(Tone Tone, string Text)
{
    // The duration from which a request counts as slow, so that its diagnosis explains where the time went.
    private const double SlowThresholdMs = 20;
    private const double SlowCallMinShareOfDuration = 0.5;

    /// <summary>Diagnoses a request. In order of priority, it reports a failure, a hint or hedge, slowness, or siblings.</summary>
    public static TraceDiagnosis Of(RequestTrace trace)
    {
        var (tone, reason) = trace switch
        {
            { HasFailedCondition: true } => (Tone.Unknown, "a condition was not met, so the transaction changed nothing"),
            { Request: { Rows: null, Verb: "patch", Status: RequestStatus.ConditionFailed } } =>
                (Tone.Unknown, "a condition was not met or an operation could not be applied, so the patch changed nothing"),
            { Request.Rows: null } when TraceLabels.IsExplainedByKeyOperation(trace) => DescribeKeyOperation(trace),
            _ => DescribeWholeRequest(trace),
        };
        return new(tone, $"{TraceLabels.DescribeDuration(trace)}: {reason}");
    }

    private static (Tone Tone, string Reason) DescribeKeyOperation(RequestTrace trace)
    {
        var calls = trace.AllCalls.ToList();
        var isUnsuccessful = trace.Request.IsFailure
            || trace.Request.Status is RequestStatus.GivenUp or RequestStatus.NotServing or RequestStatus.TooManySiblings;
        return isUnsuccessful
            ? (TraceLabels.OutcomeOf(trace).Tone, DescribeFailure(trace, calls))
            : DescribeHintOrHedge(calls) ?? DescribeRetry(trace) ?? DescribeSlowness(trace)
                ?? DescribeConflict(trace.Request) ?? (Tone.Good, DescribeNormalRequest(trace));
    }

    /// <summary>Describes a request that consists of several key operations, or of none.</summary>
    private static (Tone Tone, string Reason) DescribeWholeRequest(RequestTrace trace)
    {
        var request = trace.Request;
        var (tone, _) = TraceLabels.OutcomeOf(trace);
        var host = trace.NodeId == RequestTrace.PortalId ? "the portal" : trace.NodeId;
        var failed = trace.SplitByKeyOperation().Where(static operation => operation.Request.IsFailure).ToList();
        var count = DisplayFormat.Count(TraceLabels.OperationCountOf(request), "operation");
        return request.HttpStatus switch
        {
            StatusCodes.Status499ClientClosedRequest => (tone, "the client closed the connection"),
            { } relayedStatus when trace.NodeId == RequestTrace.PortalId && request.Coordinator != RequestTrace.PortalId =>
                (tone, $"{request.Coordinator} responded with {TraceLabels.OfHttpStatus(relayedStatus)}, but did not report a trace"),
            >= StatusCodes.Status400BadRequest and var status when !TraceLabels.IsExplainedByKeyOperation(trace) || trace.IsError =>
                (tone, $"{host} responded with {TraceLabels.OfHttpStatus(status)}{DescribeFaults(trace, calls: [])}"),

            // Failures displace successes from the rows, so a failure can be omitted only if every row is one.
            _ when failed.Count > 0 => (Tone.Bad, (failed.Count == request.Rows?.Count && request.OmittedRows > 0 ? "at least " : "")
                + $"{failed.Count} of {count} failed; the first because {DescribeKeyOperation(failed[0]).Reason}"),
            _ when request.InvalidOperations > 0 => (tone, $"{request.InvalidOperations} of {count} invalid, and not executed"),
            _ when request.IsLongLived => (tone, "the client waited for changes, so the duration is not a latency"),
            _ when request.Rows is not null => (tone, $"{count}, none failed"),
            _ when request.DurationMs >= SlowThresholdMs => (Tone.Warn, "slow; this request has no recorded calls"),
            _ => (tone, "nothing unusual"),
        };
    }

    /// <summary>Describes the result that the client got. A coordinator's own result can differ, as when its response was lost.</summary>
    private static string DescribeFailure(RequestTrace trace, List<RequestCall> calls)
    {
        var request = trace.Request;
        var nodeId = trace.NodeReports.Last(report => report.Request.Status == request.Status).NodeId;
        var cause = request.Status switch
        {
            RequestStatus.QuorumNotReached => $"the quorum{(request.Needed > 0 ? $" of {request.Needed}" : "")} was not reached",
            RequestStatus.GivenUp => "the client cancelled the request",
            RequestStatus.Overloaded => $"{nodeId} was overloaded",
            RequestStatus.StoreFull => $"the disk is full{DescribeFullDisks(calls)}",
            RequestStatus.NotServing => $"{nodeId} is not ready yet",
            RequestStatus.NotSupportedYet => "a node runs an older release that does not support this operation",
            RequestStatus.TooManySiblings =>
                $"the key has {DisplayFormat.Count(request.Siblings, "sibling")}; merge them before writing again",
            _ => $"internal error on {nodeId}; see its log",
        };
        var effect = request.MayTakeEffect switch
        {
            true => ". The write may still take effect",
            false => ". Nothing was changed",
            null => "",
        };

        // A step of a transaction names its proposer, which only reports the failure of the replicas.
        var hasAwaitedReplicas = request is { IsTransaction: false, Status: RequestStatus.QuorumNotReached or RequestStatus.GivenUp };
        var direct = calls.Where(call => hasAwaitedReplicas && call.Kind is not (RequestCallKind.Repair or RequestCallKind.Coordinate));
        return cause + DescribeFaults(trace, direct) + effect;
    }

    private static string DescribeFullDisks(List<RequestCall> calls)
    {
        var nodeIds = calls.Where(call => call.Outcome == RequestCallOutcome.StoreFull).Select(call => call.NodeId).Distinct().ToList();
        return nodeIds.Count == 0 ? "" : $" on {string.Join(", ", nodeIds)}";
    }

    /// <summary>Lists the nodes that were reported as down or silent, and then those whose calls have failed in another way.</summary>
    private static string DescribeFaults(RequestTrace trace, IEnumerable<RequestCall> calls)
    {
        // A request ends as soon as its quorum is out of reach, so a call that it has abandoned shows no fault.
        var isCancelled = trace.Request.Status == RequestStatus.GivenUp;
        var unresponsiveIds = trace.UnresponsiveIds;
        var faults = calls
            .Where(call => call.Outcome != RequestCallOutcome.Ok && (isCancelled || !IsAbandoned(call)))
            .ExceptBy(unresponsiveIds, call => call.NodeId)
            .Select(call => $"{call.NodeId} {(IsAbandoned(call) ? "had not responded" : $"({RequestLabels.OfOutcome(call).Label})")}")
            .ToList();
        var silent = unresponsiveIds.Count == 0 ? "" : $"; {ProblemText.ListNodes(unresponsiveIds)} did not respond";
        return silent + (faults.Count == 0 ? "" : $"; {string.Join(", ", faults)}");

        static bool IsAbandoned(RequestCall call) => call.Outcome is null or RequestCallOutcome.GivenUp;
    }

    /// <summary>Explains a hint or a hedged call; returns null if the request had neither.</summary>
    private static (Tone Tone, string Reason)? DescribeHintOrHedge(List<RequestCall> calls)
    {
        var hint = calls.Find(call => call is { Kind: RequestCallKind.Hint, Outcome: RequestCallOutcome.Ok, ServesId: not null });
        if (hint is not null)
        {
            return (Tone.Warn, $"{hint.ServesId} was unreachable, so {hint.NodeId} stored the write (a hint) to deliver later");
        }

        if (calls.FirstOrDefault(call => call.IsHedge) is { } hedge)
        {
            // Find the slow call that caused the hedged (extra) call: the slowest call of the same kind that started before it.
            var slow = calls.Where(call => !call.IsHedge && call.Kind == hedge.Kind && call.StartMs < hedge.StartMs)
                .MaxBy(call => call.DurationMs ?? double.MaxValue);
            return (Tone.Warn, $"{slow?.NodeId ?? "a replica"} was slow, so the request was also sent to {hedge.NodeId}");
        }

        return null;
    }

    /// <summary>Explains where a slow request spent most of its time; returns null if the request was not slow.</summary>
    private static (Tone Tone, string Reason)? DescribeSlowness(RequestTrace trace)
    {
        var tookMs = trace.Request.DurationMs;
        if (trace.Request.HttpDurationMs * SlowCallMinShareOfDuration > tookMs)
        {
            return (Tone.Warn, $"most of the time was spent receiving the request or sending the response on {trace.NodeId}");
        }

        if (tookMs < SlowThresholdMs)
        {
            return null;
        }

        if (trace.NodeReports[^1].Request.QueuedMs >= tookMs * SlowCallMinShareOfDuration)
        {
            return (Tone.Warn, "the key is contended, so the request waited behind other linearizable operations");
        }

        if (trace.NodeReports.Any(part => !part.Request.HasCallsNoted))
        {
            return (Tone.Warn, "slow; details were not recorded because the node was under heavy load");
        }

        return (Tone.Warn, DescribeForwardingDelay(trace) ?? DescribeCoordinatorDelay(trace));
    }

    /// <summary>Explains a slow request by its forwarding; returns null if the coordinator's report covers most of the duration.</summary>
    private static string? DescribeForwardingDelay(RequestTrace trace)
    {
        var (nodeId, request) = trace.NodeReports[^1];
        var forward = request.Calls.LastOrDefault(call => call is { Kind: RequestCallKind.Coordinate, Outcome: RequestCallOutcome.Ok });
        if (forward is not null)
        {
            return $"{nodeId} forwarded the request to {forward.NodeId}, which has not reported its part";
        }

        return request.DurationMs < trace.Request.DurationMs * SlowCallMinShareOfDuration
            ? $"most of the time was spent forwarding the request from {trace.NodeId} to {nodeId}"
            : null;
    }

    /// <summary>Explains whether the coordinator spent its time on one replica, on consecutive calls, or on its own work.</summary>
    private static string DescribeCoordinatorDelay(RequestTrace trace)
    {
        var (nodeId, request) = trace.NodeReports[^1];
        var mostOfTheTimeMs = request.DurationMs * SlowCallMinShareOfDuration;
        var awaitedCalls = TraceWaterfall.Of(trace).Rows
            .Where(row => row is { IsOnCriticalPath: true, Call.Kind: not RequestCallKind.Coordinate })
            .Select(row => row.Call!)
            .ToList();
        if (request.IsTransaction && awaitedCalls.MaxBy(static call => call.DurationMs) is { } step)
        {
            return $"the transaction's longest phase was '{step.Phase}' on {step.NodeId}";
        }

        if (awaitedCalls.Find(call => call.DurationMs >= mostOfTheTimeMs) is { } slowCall)
        {
            return $"{slowCall.NodeId} was slow, and its response was needed for the quorum";
        }

        return awaitedCalls.Sum(call => call.DurationMs) >= mostOfTheTimeMs
            ? $"most of the time was spent waiting for replicas, in {awaitedCalls.Count} consecutive round trips"
            : $"most of the time was spent inside {nodeId}, not waiting for replicas";
    }

    private static (Tone Tone, string Reason)? DescribeRetry(RequestTrace trace) =>
        trace.HasAborted ? (Tone.Warn, "the transaction had to start again, usually because an older one needed one of its keys") : null;

    private static (Tone Tone, string Reason)? DescribeConflict(RequestEvent request) =>
        request.Siblings > 1 ? (Tone.Warn, $"the key has {DisplayFormat.Count(request.Siblings, "value")} from concurrent writes") : null;

    private static string DescribeNormalRequest(RequestTrace trace)
    {
        var forward = trace.Request.Calls.LastOrDefault(call =>
            call is { Kind: RequestCallKind.Coordinate, Outcome: RequestCallOutcome.Ok });
        return forward switch
        {
            null => "nothing unusual",
            _ when trace.Request.IsDecided => $"{trace.NodeId} forwarded the request to {forward.NodeId}, which runs Paxos for the key",
            _ => $"{trace.NodeId} is not a replica of the key, so it forwarded the request to {forward.NodeId}",
        };
    }
}
