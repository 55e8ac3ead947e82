using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.WebUtilities;
using static System.FormattableString;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Supplies the display texts for a request as a whole. They depend on its shape and never on the name of its operation.</summary>
public static class TraceLabels
{
    /// <summary>Returns the severity and label of the result that the client got.</summary>
    public static (Tone Tone, string Label) OutcomeOf(RequestTrace trace)
    {
        var request = trace.Request;
        if (request.HttpStatus is not { } status || IsExplainedByKeyOperation(trace))
        {
            return (trace.IsFailure ? Tone.Bad : RequestLabels.ToneOf(request), RequestLabels.OfStatus(request.Status));
        }

        return status switch
        {
            >= StatusCodes.Status500InternalServerError => (Tone.Bad, Invariant($"Failed ({status})")),
            _ when trace.IsRejected => (Tone.Warn, Invariant($"Rejected ({status})")),
            StatusCodes.Status499ClientClosedRequest => (Tone.Unknown, RequestLabels.OfStatus(RequestStatus.GivenUp)),
            >= StatusCodes.Status400BadRequest => (Tone.Unknown, ReasonPhrases.GetReasonPhrase(status)),
            _ when trace.IsFailure => (Tone.Bad, "Has failures"),
            _ when request.InvalidOperations > 0 => (Tone.Warn, Invariant($"{request.InvalidOperations} invalid")),
            _ => (Tone.Good, request.IsLongLived ? "Ended" : "Succeeded"),
        };
    }

    /// <summary>Returns an HTTP status with its name, such as "504 Gateway Timeout".</summary>
    public static string OfHttpStatus(int status) => Invariant($"{status} {ReasonPhrases.GetReasonPhrase(status)}").TrimEnd();

    /// <summary>Returns how long a request took, or how long a watch was open.</summary>
    public static string DescribeDuration(RequestTrace trace)
    {
        var duration = TimeSpan.FromMilliseconds(trace.LatencyMs ?? trace.Request.DurationMs);
        return trace.LatencyMs is null && duration.TotalSeconds >= 1
            ? DisplayFormat.Duration(duration.TotalSeconds)
            : DisplayFormat.Milliseconds(trace.LatencyMs ?? trace.Request.DurationMs);
    }

    /// <summary>Returns the text that takes the place of the key if a request has neither a key nor a prefix.</summary>
    public static string DescribeMissingKey(RequestTrace trace)
    {
        return OperationCountOf(trace.Request) is > 0 and var count ? DisplayFormat.Count(count, "operation") : "no key or prefix";
    }

    /// <summary>Returns the number of a transaction's distinct keys; 0 for another request, or if the node has not listed them.</summary>
    internal static int KeyCountOf(RequestTrace trace) => trace.Request.Transaction is { } keys ? keys.Keys.Count + keys.OmittedKeys : 0;

    /// <summary>Returns the number of key operations of a request that consists of several; otherwise 0.</summary>
    internal static int OperationCountOf(RequestEvent request) =>
        (request.Rows?.Count ?? 0) + request.OmittedRows + request.InvalidOperations;

    /// <summary>Returns whether a request's status describes its result. It does not if the request failed after the operation.</summary>
    internal static bool IsExplainedByKeyOperation(RequestTrace trace)
    {
        var request = trace.Request;
        var hasSucceeded = RequestLabels.ToneOf(request) == Tone.Good && !request.IsFailure;
        return request.HttpStatus is null || (request.Status != RequestStatus.Unknown && !(trace.IsError && hasSucceeded));
    }
}
