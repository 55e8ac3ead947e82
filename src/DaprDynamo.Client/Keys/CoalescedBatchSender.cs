using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>The outcome of a request's attempt in a coalesced batch. The default means that the request has had no effect.</summary>
/// <param name="Result">The request's final response; null if the request must now be sent alone.</param>
/// <param name="FailureWithUnknownOutcome">The failure of a write that may have been applied; null if there is none.</param>
internal readonly record struct CoalescedOutcome(KeyResponse? Result, DaprDynamoException? FailureWithUnknownOutcome);

/// <summary>Sends a group of <see cref="RequestCoalescer"/> as one batch to one node, without retries or failover.</summary>
/// <param name="send">Sends a request to a node.</param>
/// <param name="time">The clock of <see cref="Timeout"/>.</param>
internal sealed class CoalescedBatchSender(
    Func<KeyRequest, NodeAddress, CancellationToken, Task<HttpResponseMessage>> send, TimeProvider time)
{
    /// <summary>The longest that one key delays the others. A node responds to a batch only when its slowest key is done.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Sends requests that are either all reads, or all writes with their own idempotency keys.</summary>
    /// <returns>The outcome of each request, in the same order.</returns>
    internal async Task<IReadOnlyList<CoalescedOutcome>> SendAsync(NodeAddress node, List<KeyRequest> requests)
    {
        var batch = new KeyRequest(HttpMethod.Post, Key: "", Quorum: null)
        {
            MultiKeyPathAndQuery = KeyApi.Path,
            Batch = new KeyBatchRequest { Operations = requests.ConvertAll(static request => request.ToBatchOperation()) },
            IsReadOnlyDespiteMethod = requests[0].IsReadOnly,
            CoalescedRequests = requests,
        };
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var attempt = new Attempt(node, (to, token) => send(batch, to, token), time.GetTimestamp(), timeout.Token);
        var sent = await attempt.Completion.ConfigureAwait(false);
        if (sent.Response is null)
        {
            var isUnknown = !batch.IsReadOnly && sent.Verdict.Outcome == OperationOutcome.Unknown;
            return requests.ConvertAll(_ => new CoalescedOutcome(Result: null, isUnknown ? CreateLostResponseException(node, sent) : null));
        }

        using var response = await KeyResponse
            .ReadAsync(sent.Response, batch.Key, batch.IsReadOnly, followsUnknownAttempt: false, CancellationToken.None)
            .ConfigureAwait(false);
        try
        {
            return [.. requests.Zip(response.ReadBatchResults(requests), OutcomeOf)];
        }
        catch (DaprDynamoException failure)
        {
            var isUnknown = failure.Outcome == OperationOutcome.Unknown;
            return requests.ConvertAll(_ => new CoalescedOutcome(Result: null, isUnknown ? response.ToException() : null));
        }
    }

    private static CoalescedOutcome OutcomeOf(KeyRequest request, KeyResponse response)
    {
        // A rejected write reports the key's current values, unless they did not fit into the batch's response.
        var lacksValues = response is { Status: HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed, State.Value: null }
            && request.Method != HttpMethod.Delete;
        return response.Verdict.Kind == VerdictKind.Result && !lacksValues
            ? new(response, FailureWithUnknownOutcome: null)
            : new(Result: null, response.IsOutcomeUnknown ? response.ToException() : null);
    }

    private static DaprDynamoUnavailableException CreateLostResponseException(NodeAddress node, SendResult sent) =>
        new($"{node.Name} did not respond to the first attempt, and no retry succeeded.", status: null, sent.Failure)
        {
            Outcome = OperationOutcome.Unknown,
        };
}
