using System.Collections.Frozen;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The labels under which <see cref="RequestStatistics"/> counts a request or a key operation. None comes from a client.</summary>
/// <param name="Operation">The verb of a single key; otherwise one of <see cref="KeyOperationNames"/>.</param>
/// <param name="Outcome">The outcome's name.</param>
/// <param name="IsFailure">Whether the client got a 5xx.</param>
/// <param name="HasLatency">False for watches, and for rejections, which would make an unavailable node look fast.</param>
/// <param name="Verb">The verb under which the statistics of key operations include the series; null if they omit it.</param>
internal sealed record RequestSeries(string Operation, string Outcome, bool IsFailure, bool HasLatency, string? Verb = null)
{
    private const string Succeeded = "Succeeded";

    // Created in advance, so that counting a key operation allocates nothing.
    private static readonly FrozenDictionary<string, Dictionary<RequestStatus, RequestSeries>> ByVerbAndStatus =
        RequestVerbs.All.ToFrozenDictionary(static verb => verb, static verb => Enum.GetValues<RequestStatus>()
            .Select(static status => new RequestOutcome(status))
            .ToDictionary(
                static outcome => outcome.Status,
                outcome => new RequestSeries(verb, outcome.Status.ToString(), outcome.IsFailure, !outcome.IsTurnedAway, verb)));

    /// <summary>Returns the series of a key operation.</summary>
    internal static RequestSeries Of(string verb, RequestOutcome outcome) => ByVerbAndStatus[verb][outcome.Status];

    /// <summary>Returns the series of a request that is counted by its response, not by key operations.</summary>
    internal static RequestSeries Of(in CompletedKeyRequest request)
    {
        var verb = RequestVerbs.OfMethod(request.Context.Request.Method);
        var operation = request.IsForManyKeys || request.Operation == KeyOperationNames.Other ? request.Operation : verb;

        // Released alert rules see only key operations, so even an overloaded batch or list counts as one, under its method's verb.
        return IsOverloadRejection(request)
            ? new(operation, nameof(RequestStatus.Overloaded), IsFailure: true, HasLatency: false, verb)
            : Of(operation, request.Status);
    }

    /// <summary>Returns the series for an HTTP status.</summary>
    internal static RequestSeries Of(string operation, int status)
    {
        var outcome = status switch
        {
            StatusCodes.Status499ClientClosedRequest => nameof(RequestStatus.GivenUp),
            StatusCodes.Status503ServiceUnavailable => "Unavailable",
            >= StatusCodes.Status500InternalServerError => nameof(RequestStatus.Failed),
            >= StatusCodes.Status400BadRequest => "Rejected",
            _ => Succeeded,
        };
        var hasLatency = operation is KeyOperationNames.List or KeyOperationNames.DeletePrefix
            && outcome is Succeeded or nameof(RequestStatus.Failed);
        return new(operation, outcome, ResponseStatuses.IsFailed(status), hasLatency);
    }

    internal static bool IsOverloadRejection(in CompletedKeyRequest request) => request.Error?.Type == ProblemTypes.Overloaded;
}
