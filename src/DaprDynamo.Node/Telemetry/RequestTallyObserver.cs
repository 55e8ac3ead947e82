using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Counts, for the per-minute activity summary, the requests that are not counted as key operations elsewhere: lists, watches, deletes by
/// prefix, and requests that are rejected before they reach the engine.
/// </summary>
internal sealed class RequestTallyObserver(RequestTally tally) : IKeyRequestObserver
{
    private const string Succeeded = "Succeeded";

    /// <summary>
    /// Marks a request whose key operations were executed and counted individually, so that this observer does not count it again.
    /// </summary>
    internal static void MarkAlreadyCounted(HttpContext context) => context.Features.Set(RequestOutcomeMarker.Executed);

    /// <summary>Marks a request that the limit on concurrent requests has rejected.</summary>
    internal static void MarkOverloaded(HttpContext context) => context.Features.Set(RequestOutcomeMarker.Overloaded);

    public void OnCompleted(in CompletedKeyRequest request)
    {
        var mark = request.Context.Features.Get<RequestOutcomeMarker>();
        if (mark == RequestOutcomeMarker.Executed)
        {
            return;
        }

        var outcome = mark == RequestOutcomeMarker.Overloaded ? nameof(RequestStatus.Overloaded) : OutcomeOf(request.Status);
        var hasLatency = request.Operation is KeyOperationNames.List or KeyOperationNames.DeletePrefix
            && outcome is Succeeded or nameof(RequestStatus.Failed);
        tally.Add(SummaryNameOf(request), outcome, ResponseStatuses.IsFailed(request.Status), hasLatency ? request.Duration : null);
    }

    private static string OutcomeOf(int status) => status switch
    {
        StatusCodes.Status499ClientClosedRequest => nameof(RequestStatus.GivenUp),
        StatusCodes.Status503ServiceUnavailable => "Unavailable",
        >= StatusCodes.Status500InternalServerError => nameof(RequestStatus.Failed),
        >= StatusCodes.Status400BadRequest => RequestTally.RejectedOutcome,
        _ => Succeeded,
    };

    /// <summary>Returns the name under which the summary counts a request. It counts a request for a single key under its verb.</summary>
    private static string SummaryNameOf(in CompletedKeyRequest request) => request.Operation switch
    {
        KeyOperationNames.List or KeyOperationNames.Watch or KeyOperationNames.DeletePrefix or KeyOperationNames.Batch
            or KeyOperationNames.Other => request.Operation,
        _ => RequestVerbs.OfMethod(request.Context.Request.Method),
    };

    private sealed class RequestOutcomeMarker
    {
        internal static readonly RequestOutcomeMarker Executed = new();
        internal static readonly RequestOutcomeMarker Overloaded = new();
    }
}
