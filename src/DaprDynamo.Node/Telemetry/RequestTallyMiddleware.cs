using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.ServiceDefaults.Watches;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Counts, for the per-minute activity summary, the requests that are not counted as key operations elsewhere: lists, watches, deletes by
/// prefix, and requests that are rejected before they reach the engine.
/// </summary>
internal sealed class RequestTallyMiddleware(RequestDelegate next, RequestTally tally, TimeProvider time)
{
    private const string ListOperationName = "list";
    private const string WatchOperationName = "watch";
    private const string DeletePrefixOperationName = "deletePrefix";
    private const string Succeeded = "Succeeded";

    /// <summary>
    /// Marks a request whose key operations were executed and counted individually, so that this middleware does not count it again.
    /// </summary>
    internal static void MarkAlreadyCounted(HttpContext context) => context.Features.Set(RequestOutcomeMarker.Executed);

    /// <summary>Marks a request that the limit on concurrent requests has rejected.</summary>
    internal static void MarkOverloaded(HttpContext context) => context.Features.Set(RequestOutcomeMarker.Overloaded);

    public async Task InvokeAsync(HttpContext context)
    {
        var started = time.GetTimestamp();
        await next(context);
        var mark = context.Features.Get<RequestOutcomeMarker>();
        if (mark == RequestOutcomeMarker.Executed || OperationOf(context.Request) is not { } operation)
        {
            return;
        }

        var status = EventStream.StatusOf(context);
        var outcome = mark == RequestOutcomeMarker.Overloaded ? nameof(RequestStatus.Overloaded) : OutcomeOf(status);
        var hasLatency = operation is ListOperationName or DeletePrefixOperationName
            && outcome is Succeeded or nameof(RequestStatus.Failed);
        var isFailure = status >= StatusCodes.Status500InternalServerError;
        tally.Add(operation, outcome, isFailure, hasLatency ? time.GetElapsedTime(started) : null);
    }

    private static string OutcomeOf(int status) => status switch
    {
        StatusCodes.Status499ClientClosedRequest => nameof(RequestStatus.GivenUp),
        StatusCodes.Status503ServiceUnavailable => "Unavailable",
        >= StatusCodes.Status500InternalServerError => nameof(RequestStatus.Failed),
        >= StatusCodes.Status400BadRequest => RequestTally.RejectedOutcome,
        _ => Succeeded,
    };

    /// <summary>Returns the operation name under which a request is counted.</summary>
    /// <returns>Null for a request outside the key API, and for a browser's preflight request.</returns>
    private static string? OperationOf(HttpRequest request)
    {
        if (HttpMethods.IsOptions(request.Method)
            || !request.Path.StartsWithSegments(KeyApi.Path, StringComparison.OrdinalIgnoreCase, out var rest))
        {
            return null;
        }

        var hasKey = rest.Value is { Length: > 1 };
        var verb = RequestVerbs.OfMethod(request.Method);
        return (hasKey, verb) switch
        {
            (true, _) when RequestVerbs.All.Contains(verb) => verb,
            (false, RequestVerbs.Get) => EventStream.IsRequested(request) ? WatchOperationName : ListOperationName,
            (false, "delete") => DeletePrefixOperationName,
            (false, "create") => RequestTally.BatchOperationName,
            _ => "other",
        };
    }

    private sealed class RequestOutcomeMarker
    {
        internal static readonly RequestOutcomeMarker Executed = new();
        internal static readonly RequestOutcomeMarker Overloaded = new();
    }
}
