using System.Diagnostics;
using System.Net;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>The outcome of a request's attempt in a coalesced batch. The default means that the request has had no effect.</summary>
/// <param name="Result">The request's final response; null if there is none.</param>
/// <param name="FailureWithUnknownOutcome">The failure of a write that may have been applied; null if there is none.</param>
internal readonly record struct CoalescedOutcome(KeyResponse? Result, DaprDynamoException? FailureWithUnknownOutcome);

/// <summary>A request in a coalesced batch, with the span of its call. That is the default if the call has none.</summary>
internal readonly record struct CoalescedRequest(KeyRequest Request, ActivityContext Span)
{
    internal string? TraceId => Span == default ? null : Span.TraceId.ToHexString();
}

/// <summary>The outcomes of a coalesced batch.</summary>
/// <param name="All">One for each request, in the same order.</param>
/// <param name="IsRefused">
/// Whether other keys would fare no better, as with an overloaded node, an access policy, or a node of an earlier release.
/// </param>
internal sealed record CoalescedOutcomes(IReadOnlyList<CoalescedOutcome> All, bool IsRefused);

/// <summary>Sends a group of <see cref="RequestCoalescer"/> as one batch to one node, without retries or failover.</summary>
/// <param name="send">Sends a request to a node.</param>
/// <param name="describeLoss">Returns the exception of a single write that has got no response from a node.</param>
/// <param name="observer">Learns the health of the nodes.</param>
/// <param name="time">The clock of the timeouts.</param>
internal sealed class CoalescedBatchSender(
    Func<KeyRequest, NodeAddress, CancellationToken, Task<HttpResponseMessage>> send,
    Func<NodeAddress, SendResult, DaprDynamoException> describeLoss,
    INodeObserver observer,
    TimeProvider time)
{
    /// <summary>Returns the failure of a write whose caller's time has run out while its batch was in flight.</summary>
    internal DaprDynamoException CreateTimeoutException(NodeAddress node) => describeLoss(node, new(Verdict.ResponseLost));

    /// <param name="node">The node that gets the batch.</param>
    /// <param name="calls">Requests that are either all read-only, or all writes that are equally safe to retry.</param>
    /// <param name="timeout">Cancels the batch.</param>
    internal async Task<CoalescedOutcomes> SendAsync(NodeAddress node, List<CoalescedRequest> calls, CancellationToken timeout)
    {
        var requests = calls.ConvertAll(static call => call.Request);
        var batch = new KeyRequest(HttpMethod.Post, Key: "", Quorum: null)
        {
            MultiKeyPathAndQuery = KeyApi.Path,
            Batch = new KeyBatchRequest { Operations = calls.ConvertAll(ToOperation) },
            IsReadOnlyDespiteMethod = requests[0].IsReadOnly,
            CoalescedRequests = requests,
        };
        using var span = ClientTelemetry.StartSharedRequest(calls.Select(static call => call.Span));
        using var attempt = new Attempt(node, (to, token) => send(batch, to, token), time.GetTimestamp(), timeout);
        var sent = await attempt.Completion.ConfigureAwait(false);
        if (sent.Response is null)
        {
            ReportLoss(node, timeout.IsCancellationRequested);
            var isUnknown = !batch.IsReadOnly && sent.Verdict.Outcome == OperationOutcome.Unknown;
            return FailAll(requests, () => isUnknown ? describeLoss(node, sent) : null, isRefused: false);
        }

        using var response = await KeyResponse
            .ReadAsync(sent.Response, batch.Key, batch.IsReadOnly, followsUnknownAttempt: false, CancellationToken.None)
            .ConfigureAwait(false);
        if (response.IsRenewalSkipped)
        {
            // Have the requests sent again singly, because only a single request reports a skipped renewal to its caller.
            return FailAll(requests, static () => null, isRefused: true);
        }

        try
        {
            var results = response.ReadBatchResults(requests);
            observer.OnResponse(node, retryAfter: TimeSpan.Zero);
            return new([.. calls.Zip(results, OutcomeOf)], IsRefused: results.All(static result => result.IsBadRequest));
        }
        catch (DaprDynamoException failure)
        {
            var isUnknown = failure.Outcome == OperationOutcome.Unknown;
            return FailAll(requests, () => isUnknown ? response.ToException() : null, isRefused: true);
        }
    }

    private static BatchOperationRequest ToOperation(CoalescedRequest call) =>
        call.Request.ToBatchOperation(call.TraceId, returnsValue: call.Request.IsPatch);

    /// <summary>Each caller gets an exception of its own, because throwing one changes it.</summary>
    private static CoalescedOutcomes FailAll(List<KeyRequest> requests, Func<DaprDynamoException?> createFailure, bool isRefused) =>
        new(requests.ConvertAll(_ => new CoalescedOutcome(Result: null, createFailure())), isRefused);

    private static CoalescedOutcome OutcomeOf(CoalescedRequest call, KeyResponse response)
    {
        // A rejected put or create reports the key's current values, unless they did not fit into the batch's response.
        var lacksValues = response is { Status: HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed, State.Value: null }
            && call.Request.Method != HttpMethod.Delete && !call.Request.IsPatch;
        if (response.Verdict.Kind == VerdictKind.Result && !lacksValues)
        {
            return new(response, FailureWithUnknownOutcome: null);
        }

        var failure = response.IsOutcomeUnknown ? response.ToException() : null;
        failure?.SetTraceId(call.TraceId);
        return new(Result: null, failure);
    }

    private void ReportLoss(NodeAddress node, bool hasTimedOut)
    {
        if (hasTimedOut)
        {
            observer.OnSlow(node);
        }
        else
        {
            observer.OnFailure(node);
        }
    }
}
