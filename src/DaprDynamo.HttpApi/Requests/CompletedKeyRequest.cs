using System.Diagnostics;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>A request to the key API and its result. It is valid only during <see cref="IKeyRequestObserver.OnCompleted"/>.</summary>
/// <param name="Operation">One of the names in <see cref="KeyOperationNames"/>.</param>
/// <param name="Status">
/// The HTTP status of the response, or 499 if the client disconnected first. If an error was sent to a browser as an event inside a 200
/// stream, this is the status of that error.
/// </param>
/// <param name="Duration">The time from the arrival of the request's headers to the end of the response.</param>
public readonly record struct CompletedKeyRequest(HttpContext Context, string Operation, int Status, TimeSpan Duration)
{
    /// <summary>Whether the request failed (5xx) or was rejected (401, 403 or 429).</summary>
    public bool IsError => ResponseStatuses.IsError(Status);

    /// <summary>
    /// The problem that this host sent for an error, or for a failed patch, whose status does not give the reason. Null otherwise, and if
    /// another host created the response.
    /// </summary>
    public HttpProblem? Error =>
        HttpProblem.Current is { } problem && problem.Status == Status && (IsError || problem.Type == ProblemTypes.PatchFailed)
            ? problem
            : null;

    /// <summary>Whether the request is a list, a watch, a delete by prefix or a batch.</summary>
    public bool IsForManyKeys =>
        Operation is KeyOperationNames.List or KeyOperationNames.Watch or KeyOperationNames.DeletePrefix or KeyOperationNames.Batch;

    /// <summary>Whether the request is a stream or a long poll, whose duration is not a latency.</summary>
    public bool IsWatch => Operation is KeyOperationNames.Watch or KeyOperationNames.LongPoll;

    /// <summary>The <c>traceId</c> that the client gets in an error response.</summary>
    public string TraceId => Activity.Current?.TraceId.ToHexString() ?? Context.TraceIdentifier;

    /// <summary>Builds the caller's name, as described at <see cref="RequestCaller"/>. Each call allocates a string.</summary>
    public string DescribeCaller() => RequestCaller.Describe(Context);
}
