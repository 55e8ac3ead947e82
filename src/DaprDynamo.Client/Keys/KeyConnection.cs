using System.Net;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Sends requests of the key API with <see cref="Failover"/>, and retries them while that is safe and time is left.</summary>
/// <param name="http">Sends the messages.</param>
/// <param name="options">The token and the timeout.</param>
/// <param name="cluster">The nodes.</param>
/// <param name="time">The clock of the delays between retries.</param>
internal sealed class KeyConnection(HttpClient http, DaprDynamoClientOptions options, ClusterRouter cluster, TimeProvider time)
{
    private const int MaxFailoverRounds = 20;

    // The maximum number of passes over the list of nodes if none of them is reachable. It is low, so that a request to a cluster that is
    // not running fails well before its timeout.
    private const int MaxRoundsIfNoNodeReachable = 5;

    private readonly ClusterGuard.Sender _sendBuffered = http.SendAsync;

    private readonly RequestCoalescer? _coalescer = options.CombineRequests ? RequestCoalescer.Of(cluster, time) : null;

    private CoalescedBatchSender? _batchSender;
    private LimitedWriteSender? _limitedWrites;

    internal ClientLog Log => cluster.Log;

    internal ClientTelemetry Telemetry => cluster.Telemetry;

    internal UpdateQueue UpdateQueue => cluster.UpdateQueue;

    internal NodeHealthTracker NodeHealth => cluster.NodeHealth;

    internal StreamRouting StreamRouting => cluster.StreamRouting;

    /// <summary>Adds headers to the message of each attempt, after requests have been coalesced; null to add none.</summary>
    internal Action<HttpRequestMessage, KeyRequest>? AddHeaders { get; set; }

    /// <summary>Whether a request that may exceed the default limits is sent with <see cref="KeyApi.LimitsHeader"/>.</summary>
    internal bool ExtendsLimits { get; set; }

    private CoalescedBatchSender BatchSender => _batchSender ??= new(
        SendToNodeAsync, (node, lost) => CreateUnavailableException([node], lost, isReadOnly: false), cluster, time);

    /// <summary>Has all nodes probed in the background, if the client uses discovery.</summary>
    internal void SuspectAllNodes()
    {
        foreach (var node in cluster.Route(""))
        {
            cluster.OnSlow(node);
        }
    }

    /// <summary>Starts to learn the cluster time, without which <see cref="KeyRequest.Limit"/> cannot be sent.</summary>
    internal void EnableWriteLimits() =>
        _limitedWrites = new(SendMessageAsync, cluster.OnSlow, TimeSpan.FromMilliseconds(options.TimeoutMs), time);

    /// <summary>
    /// Sends a request, and never resends a write that may have been applied. If node discovery is enabled, reads and requests that were
    /// rejected without effect are retried.
    /// </summary>
    /// <exception cref="DaprDynamoUnavailableException">No response arrived in time.</exception>
    internal Task<KeyResponse> SendAtMostOnceAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        var safety = options.UsesDiscovery && request.Method == HttpMethod.Get ? RetrySafety.ReadOnly : RetrySafety.NotIdempotent;
        return SendAsync(request, safety, cancellationToken);
    }

    /// <summary>
    /// Sends a read or a conditional write, and retries while its outcome is unknown. A write carries an idempotency key, so it takes
    /// effect at most once. The timeout covers all attempts together. The request is reported as "not applied" only if none of its attempts
    /// was applied. A write that <see cref="KeyRequest.SkipsReceipt"/> is sent at most once.
    /// </summary>
    /// <exception cref="DaprDynamoException">The request failed; <see cref="DaprDynamoException.Outcome"/> may be unknown.</exception>
    internal Task<KeyResponse> SendIdempotentAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        if (request.Method == HttpMethod.Get)
        {
            return SendAsync(request, RetrySafety.ReadOnly, cancellationToken);
        }

        if (request.SkipsReceipt)
        {
            return SendAtMostOnceAsync(request, cancellationToken);
        }

        var write = request with { IdempotencyKey = request.IdempotencyKey ?? Guid.NewGuid().ToString("N") };
        return SendAsync(write, RetrySafety.Idempotent, cancellationToken);
    }

    /// <summary>Opens a stream of changes (a watch) at the first node that accepts it.</summary>
    /// <param name="request">Creates the message for a node's address.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A response with status 200 whose body has not been read, and the node that sent it.</returns>
    /// <exception cref="DaprDynamoException">No node opened the stream in time.</exception>
    internal async Task<(HttpResponseMessage Response, NodeAddress Node)> OpenStreamAsync(
        Func<Uri, HttpRequestMessage> request, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.TimeoutMs);
        var order = StreamRouting.OrderNodesForReconnect(cluster.Route(""));
        var open = new FailoverRequest(order, RetrySafety.ReadOnly, OpenAsync);
        var result = await cluster.Failover.SendAsync(open, deadline.Token, cancellationToken).ConfigureAwait(false);
        if (result.Response is not { } response)
        {
            throw CreateUnavailableException(order, result, isReadOnly: true);
        }

        if (response.StatusCode == HttpStatusCode.OK)
        {
            return (response, result.Node!);
        }

        using var rejection = await KeyResponse
            .ReadAsync(response, key: "", isReadOnly: true, followsUnknownAttempt: false, cancellationToken).ConfigureAwait(false);
        throw rejection.ToException();

        async Task<HttpResponseMessage> OpenAsync(NodeAddress node, CancellationToken token)
        {
            using var message = request(node.Uri);
            var opened = await cluster.SendAsync(node, message, SendUnbufferedAsync, token).ConfigureAwait(false);
            try
            {
                if (opened.StatusCode != HttpStatusCode.OK)
                {
                    // Read the error's body inside the attempt, so that a connection that breaks during the body counts as a failure of
                    // this node and causes a failover.
                    await opened.Content.ReadAsByteArrayAsync(token).ConfigureAwait(false);
                }

                return opened;
            }
            catch
            {
                opened.Dispose();
                throw;
            }
        }
    }

    private Task<HttpResponseMessage> SendUnbufferedAsync(HttpRequestMessage message, CancellationToken cancellationToken) =>
        http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellationToken);

    private async Task<KeyResponse> SendAsync(KeyRequest request, RetrySafety safety, CancellationToken cancellationToken)
    {
        if (request.MultiKeyPathAndQuery is null)
        {
            KeyAddress.ThrowIfInvalidKey(request.Key, parameterName: "key");
        }

        var timeout = TimeSpan.FromMilliseconds(options.TimeoutMs) + request.ExtraTimeout;
        using var deadline = new CancellationTokenSource(timeout, BlockingCall.TimersOf(TimeProvider.System));
        using var link = cancellationToken.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), deadline);
        var startedAt = time.GetTimestamp();
        request = request.Limit is null ? request : request with { StartedAt = startedAt };
        using var member = _coalescer?.TryJoin(request, safety, BatchSender, deadline.Token);
        var (result, unknownInBatch) = member is null ? default : await member.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (result is not null)
        {
            return result;
        }

        if (unknownInBatch is not null && (safety == RetrySafety.NotIdempotent || deadline.IsCancellationRequested))
        {
            throw unknownInBatch;
        }

        // Do not start from the batch's failure, which another key may have caused. The request's own failures are more specific, and also
        // report the unknown outcome.
        DaprDynamoException? unknown = null;
        var mayHaveArrived = unknownInBatch is not null;
        var pacing = request is { Batch.Atomic: true, IsReadOnly: false }
            ? new TransactionPacing(timeout, cluster.Failover.NodeTimeout + request.ExtraTimeout, time)
            : null;
        using var ticket = pacing is null ? null : cluster.TransactionSlots.Request(request.WrittenKeys);
        if (pacing is not null && ticket is not null)
        {
            await pacing.WaitForTurnAsync(ticket, cancellationToken).ConfigureAwait(false);
        }

        for (var rounds = 1; ; rounds++)
        {
            if (request.Limit is { IsOver: true })
            {
                throw unknown ?? new DaprDynamoUnavailableException("The write did not succeed before the caller's deadline.")
                {
                    Outcome = unknownInBatch is null ? OperationOutcome.NotApplied : OperationOutcome.Unknown,
                };
            }

            var remaining = request.WithRemainingLongPollWait(time.GetElapsedTime(startedAt));
            var round = await TryEachNodeOnceAsync(remaining, safety, pacing, mayHaveArrived, deadline.Token, cancellationToken)
                .ConfigureAwait(false);
            mayHaveArrived = round.MayHaveBeenDelivered;
            if (round.Response is null)
            {
                // Wait, because the retries could otherwise be used up before a fallback member has proved its cluster ID.
                await cluster.FallBackAsync().WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (ShouldStopRetrying(round, request, safety, rounds, isAfterUnknown: (unknown ?? unknownInBatch) is not null))
            {
                return round.Response ?? throw round.Failure!;
            }

            using (round.Response)
            {
                var failure = round.Failure ?? round.Response!.ToException();

                // Remember the first failure with an unknown outcome. Even if a later retry is rejected, that earlier attempt may have been
                // applied.
                unknown ??= round.Verdict.Outcome == OperationOutcome.Unknown ? failure : null;
                var delay = round.Response?.RetryAfter ?? Backoff.DelayAfterAttempts(rounds);
                var risksUnknownOutcome = unknown is null && pacing?.IsTooLateAfter(delay) == true;
                var isInvalid = unknownInBatch is not null
                    && round.Response is { ProblemType: not null, Status: HttpStatusCode.BadRequest or HttpStatusCode.Forbidden };
                if (rounds == MaxFailoverRounds || risksUnknownOutcome || isInvalid || time.GetElapsedTime(startedAt) + delay >= timeout)
                {
                    throw unknown ?? failure;
                }

                await Task.Delay(delay, BlockingCall.TimersOf(time), deadline.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (deadline.IsCancellationRequested)
                {
                    throw unknown ?? failure;
                }
            }
        }
    }

    /// <summary>Whether the result of a round (one pass over the nodes) is returned to the caller instead of being retried.</summary>
    private bool ShouldStopRetrying(Round round, KeyRequest request, RetrySafety safety, int rounds, bool isAfterUnknown)
    {
        if (round.Verdict.Kind == VerdictKind.Result)
        {
            return true;
        }

        if (round.Response?.ProblemType == ProblemTypes.TooLate)
        {
            // A retry gets a new limit, unless the application's own handler has added the header.
            return request.Limit is null;
        }

        if (isAfterUnknown && safety == RetrySafety.Idempotent)
        {
            return false;
        }

        if (round.Response?.ProblemType is { } type && request.ProblemTypesHandledByCaller.Contains(type))
        {
            return true;
        }

        if (round.Verdict.Outcome == OperationOutcome.Unknown)
        {
            return safety == RetrySafety.NotIdempotent;
        }

        if (round.Response is { } response)
        {
            return response.RetryAfter is null || !(options.UsesDiscovery || isAfterUnknown);
        }

        if (isAfterUnknown)
        {
            return false;
        }

        if (options.UsesDiscovery)
        {
            return rounds >= MaxRoundsIfNoNodeReachable;
        }

        // Retry if the Dapr sidecar returned the error and the request is safe to repeat. Although the client has only one app ID to call,
        // the sidecar may route the next attempt to another instance of that application.
        var isSidecarError = round.Failure!.Status is not null;
        return !isSidecarError || safety == RetrySafety.NotIdempotent;
    }

    /// <summary>
    /// Makes one pass over the nodes: sends the request to the best node, and fails over to the others, trying each at most once.
    /// </summary>
    private async Task<Round> TryEachNodeOnceAsync(
        KeyRequest request,
        RetrySafety safety,
        TransactionPacing? pacing,
        bool mayHaveArrived,
        CancellationToken deadline,
        CancellationToken cancellationToken)
    {
        var route = cluster.Route(request.Key);
        var order = request.SkipsDownNodes ? NodeHealth.WithoutDownNodes(route) : route;
        var startedAt = time.GetTimestamp();
        var send = new FailoverRequest(order, safety, (node, token) => SendToNodeAsync(CreateAttempt(), node, token))
        {
            ExtraTimeout = request.ExtraTimeout,
            IsSingleKey = request.MultiKeyPathAndQuery is null,
            Limit = request.Limit,
            Pacing = pacing,
        };
        var sent = await cluster.Failover.SendAsync(send, deadline, cancellationToken).ConfigureAwait(false);
        var result = sent with { OtherAttemptMayHaveApplied = sent.OtherAttemptMayHaveApplied || mayHaveArrived };
        var isAnyUnknown = result.OtherAttemptMayHaveApplied || result.Verdict.Outcome == OperationOutcome.Unknown;
        if (result.Response is not { } response)
        {
            return new Round(result.Verdict, Response: null, CreateUnavailableException(order, result, request.IsReadOnly), isAnyUnknown);
        }

        var answer = await KeyResponse
            .ReadAsync(response, request.Key, request.IsReadOnly, result.OtherAttemptMayHaveApplied, cancellationToken)
            .ConfigureAwait(false);
        return new Round(answer.Verdict, answer, Failure: null, isAnyUnknown);

        KeyRequest CreateAttempt() => pacing is null
            ? request.WithRemainingLongPollWait(time.GetElapsedTime(startedAt))
            : request with { MaxWait = pacing.GetMaxWait(canFailOver: order.Count > 1) };
    }

    private DaprDynamoUnavailableException CreateUnavailableException(IReadOnlyList<NodeAddress> order, SendResult result, bool isReadOnly)
    {
        var isUndelivered = result.Verdict.Outcome == OperationOutcome.NotApplied;
        var wasNeverSent = isUndelivered && !result.OtherAttemptMayHaveApplied;
        var status = (result.Failure as HttpRequestException)?.StatusCode;
        var reason = DescribeFailure(result.Failure, isUndelivered);
        var count = cluster.Map.CountNodesAt(order);
        var nodes = count == 1 ? order[0].Name : $"{count} nodes (starting with {order[0].Name})";
        return new DaprDynamoUnavailableException($"{nodes} {reason}", status, result.Failure)
        {
            WasNeverSent = wasNeverSent,
            Outcome = isReadOnly || wasNeverSent ? OperationOutcome.NotApplied : OperationOutcome.Unknown,
        };
    }

    /// <summary>Returns why no response arrived, as the rest of a sentence that starts with the nodes' names.</summary>
    private string DescribeFailure(Exception? failure, bool isUndelivered)
    {
        var timeoutMs = failure is HttpRequestException ? (int)http.Timeout.TotalMilliseconds : options.TimeoutMs;
        return failure switch
        {
            { InnerException: TimeoutException connectTimeout } when isUndelivered => $"could not be reached: {connectTimeout.Message}",
            null or OperationCanceledException or { InnerException: OperationCanceledException } =>
                $"did not respond within {timeoutMs} ms.",
            HttpRequestException { StatusCode: not null } =>
                $"did not respond; a proxy or sidecar returned an error instead. {failure.Message}",
            _ when isUndelivered => $"could not be reached: {failure.Message}",
            _ => $"did not respond before the connection was lost: {failure.Message}",
        };
    }

    private Task<HttpResponseMessage> SendToNodeAsync(KeyRequest request, NodeAddress node, CancellationToken cancellationToken) =>
        _limitedWrites?.SendAsync(request, node, cancellationToken) ?? SendMessageAsync(request, node, cancellationToken);

    private async Task<HttpResponseMessage> SendMessageAsync(KeyRequest request, NodeAddress node, CancellationToken cancellationToken)
    {
        using var message = request.ToHttpRequestMessage(node.Uri, options.BearerToken, ExtendsLimits);
        AddHeaders?.Invoke(message, request);
        BlockingCall.Attach(message);
        var sentAt = time.GetTimestamp();
        try
        {
            return await cluster.SendAsync(node, message, _sendBuffered, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException timeout) when (
            !cancellationToken.IsCancellationRequested && http.Timeout > TimeSpan.Zero && time.GetElapsedTime(sentAt) >= http.Timeout * 0.9)
        {
            // Report HttpClient.Timeout as a lost response, because the request may have been sent. The original exception looks like a
            // connect timeout, which would be classified as "never sent".
            throw new HttpRequestException(HttpRequestError.ResponseEnded, timeout.Message, timeout);
        }
    }

    /// <summary>The result of one round, in which a request is sent at most once to each node.</summary>
    /// <param name="Verdict">The classification of all attempts of the round together.</param>
    /// <param name="Response">The response; null if there is none.</param>
    /// <param name="Failure">Why there is no response; null if there is one.</param>
    /// <param name="MayHaveBeenDelivered">Whether any attempt so far, in this round or an earlier one, has an unknown outcome.</param>
    private readonly record struct Round(Verdict Verdict, KeyResponse? Response, DaprDynamoException? Failure, bool MayHaveBeenDelivered);
}
