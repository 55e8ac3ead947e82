using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>A request in a <see cref="CombinedBatch"/>, with the span of its call. That is the default if the call has none.</summary>
internal readonly record struct CombinedRequest(KeyRequest Request, ActivityContext Span)
{
    internal string? TraceId => Span == default ? null : Span.TraceId.ToHexString();
}

/// <summary>
/// Turns concurrent single-key requests into one batch, which costs the client and the node far less, and its response into one for each
/// of them. The batch is one attempt of each request. Each call then fails over and retries by its own rules, through the queue again, so
/// a slow or rejected batch never turns into single requests.
/// </summary>
/// <param name="members">Requests of one <see cref="QueueLane"/>. An idempotent write must already have its idempotency key.</param>
internal sealed class CombinedBatch(List<CombinedRequest> members)
{
    /// <summary>Larger values are sent alone. They gain little, and a full group of them could exceed a batch's size limit.</summary>
    internal const int MaxValueSizeBytes = 16 * 1024;

    /// <summary>How long a locked key may hold up the batch. An ordinary transaction releases its keys sooner.</summary>
    internal static readonly TimeSpan MaxBlockedTime = TimeSpan.FromMilliseconds(50);

    /// <summary>The <c>Retry-After</c> of a node's rejections, which the result of an operation omits.</summary>
    private static readonly RetryConditionHeaderValue RetryAfter = new(TimeSpan.FromSeconds(1));

    internal KeyRequest Request { get; } = new(HttpMethod.Post, Key: "", Quorum: null)
    {
        MultiKeyPathAndQuery = KeyApi.Path,
        Batch = new KeyBatchRequest
        {
            Operations = members.ConvertAll(static each => each.Request.ToBatchOperation(each.TraceId, each.Request.IsPatch)),
        },
        IsReadOnlyDespiteMethod = members[0].Request.IsReadOnly,
    };

    /// <returns><see cref="QueueLane.Alone"/> unless the request gets the same result in a batch as alone.</returns>
    internal static QueueLane LaneOf(KeyRequest request) => request switch
    {
        not { MultiKeyPathAndQuery: null, Siblings: null, Value.Utf8.Length: <= MaxValueSizeBytes } => QueueLane.Alone,
        { IsLinearizableWrite: true } => QueueLane.LinearizableWrites,
        { IdempotencyKey: not null } => QueueLane.Alone,
        { IsReadOnly: true } => QueueLane.Reads,
        { IsRenewal: true } => QueueLane.Renewals,
        _ => QueueLane.OtherWrites,
    };

    /// <summary>Splits the result of the batch, and disposes its response.</summary>
    /// <returns>The result of each request; null for one that has had no effect, and must be sent alone to get its result.</returns>
    internal async Task<SendResult?[]> SplitAsync(SendResult sent)
    {
        if (sent.Response is not { } message)
        {
            return [.. members.Select(_ => sent)];
        }

        using var response = await KeyResponse
            .ReadAsync(message, Request.Key, Request.IsReadOnly, followsUnknownAttempt: false, CancellationToken.None)
            .ConfigureAwait(false);

        // A policy may admit single requests only, and only a single request reports a skipped renewal.
        var isRefused = !message.IsSuccessStatusCode
            && message.StatusCode is < HttpStatusCode.InternalServerError and not HttpStatusCode.TooManyRequests;
        if (isRefused || response.IsRenewalSkipped)
        {
            return new SendResult?[members.Count];
        }

        if (!message.IsSuccessStatusCode)
        {
            return [.. members.Select(_ => sent with { Response = response.CopyMessage() })];
        }

        return response.TryReadOperationResults(members.Count) is { } results
            ? [.. members.Zip(results, (member, result) => ResultOf(member, result, response.Coordinator, sent.Node))]
            : [.. members.Select(_ => new SendResult(Verdict.ResponseLost, Failure: response.ToException()))];
    }

    private static SendResult? ResultOf(CombinedRequest member, BatchOperationResponse result, string? coordinator, NodeAddress? node)
    {
        var message = new OperationResponseMessage(result) { Coordinator = coordinator, TraceId = member.TraceId };
        if (result is { Status: (int)HttpStatusCode.ServiceUnavailable, Type: not (ProblemTypes.TooLate or ProblemTypes.NotSupportedYet) })
        {
            message.Headers.RetryAfter = RetryAfter;
        }

        // A rejected put or create reports the key's current values, unless they did not fit into the batch's response.
        var lacksValues = message.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed && result.Value is null
            && member.Request.Method != HttpMethod.Delete && !member.Request.IsPatch;

        // The other 4xx include a blocked key and a full response.
        var verdict = Verdict.Of(message, message.Error);
        var isComplete = verdict.Kind == VerdictKind.Result ? !lacksValues : message.StatusCode >= HttpStatusCode.InternalServerError;
        return isComplete ? new SendResult(verdict, message) { Node = node, IsOverloaded = result.Type == ProblemTypes.Overloaded } : null;
    }
}
