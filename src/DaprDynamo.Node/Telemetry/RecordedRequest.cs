using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>A completed HTTP request with its key operations, which become one event.</summary>
/// <param name="Http">The event that describes the HTTP request alone.</param>
/// <param name="Operations">The recorded key operations, in the order in which they started.</param>
/// <param name="OmittedCount">The number of key operations that were executed, but not recorded.</param>
internal sealed record RecordedRequest(RequestEvent Http, IReadOnlyList<RecordedOperation> Operations, int OmittedCount) : IPendingEvent
{
    // The time outside the engine from which an event also reports the duration of the whole HTTP request.
    private const double NotableOverheadMs = 50;

    public bool HasCallsInFlight => Operations.Any(static operation => operation.HasCallsInFlight);

    private bool IsForSingleKey => RequestVerbs.All.Contains(Http.Verb);

    public RequestEvent ToEvent()
    {
        if (Operations.Count == 0)
        {
            // A request for one key has no recorded operation if it was not sampled, or was rejected before it reached the engine.
            return Http with { OmittedRows = OmittedCount, HasCallsNoted = !IsForSingleKey };
        }

        if (Operations is [var only] && (only.Event.IsTransaction || (IsForSingleKey && !Http.IsLongLived)))
        {
            return only.ToEvent() with
            {
                Operation = Http.Operation,
                Transaction = Http.Transaction,
                Caller = Http.Caller,
                HttpStatus = Http.HttpStatus,
                Error = Http.Error,
                HttpDurationMs = Http.DurationMs - only.Event.DurationMs >= NotableOverheadMs ? Http.DurationMs : null,
            };
        }

        return Http with
        {
            Status = IsForSingleKey ? Operations[^1].Event.Status : Http.Status,
            Rows = [.. Operations.Select(static operation => operation.ToEvent())],
            OmittedRows = OmittedCount,
        };
    }
}
