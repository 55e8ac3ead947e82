using System.Net;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Errors;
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

    /// <summary>Sends the attempts.</summary>
    internal NodeSender Sender { get; } = new(http, options, cluster, time);

    internal AbandonedWrites AbandonedWrites => cluster.AbandonedWrites;

    internal ClientLog Log => cluster.Log;

    internal ClientTelemetry Telemetry => cluster.Telemetry;

    internal UpdateQueue UpdateQueue => cluster.UpdateQueue;

    internal NodeHealthTracker NodeHealth => cluster.NodeHealth;

    internal StreamRouting StreamRouting => cluster.StreamRouting;

    /// <summary>Has all nodes probed in the background, if the client uses discovery.</summary>
    internal void SuspectAllNodes()
    {
        foreach (var node in cluster.Route(""))
        {
            cluster.OnSlow(node);
        }
    }

    /// <summary>Returns the cluster time in milliseconds since 1970. Unless a recent response had it, it reads a key to ask.</summary>
    /// <returns>Null if the node does not know it.</returns>
    /// <exception cref="DaprDynamoException">The read has failed without revealing the time.</exception>
    internal async ValueTask<long?> ReadClusterTimeMsAsync(string key, CancellationToken cancellationToken)
    {
        if (cluster.Clock.EstimateMs() is null)
        {
            var read = KeyRequest.Read(key, ReadConsistency.Eventual, quorum: 1);
            using var response = await SendIdempotentAsync(read, cancellationToken).ConfigureAwait(false);
            if (cluster.Clock.EstimateMs() is null)
            {
                // This throws the response's error, if it has one.
                _ = response.ToRawGetResult();
            }
        }

        return cluster.Clock.EstimateMs();
    }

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
        var open = new FailoverRequest(order, RetrySafety.ReadOnly, attempt =>
            SendResult.OfAsync(OpenAsync(attempt.Node, attempt.Cancelled), attempt.Node, attempt.Cancelled));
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

        var call = new KeyCall(request, safety, TimeSpan.FromMilliseconds(options.TimeoutMs) + request.ExtraTimeout, cluster, time);
        using var deadline = new CancellationTokenSource(call.Timeout, BlockingCall.TimersOf(TimeProvider.System));

        // End the call within the cancellation, because the caller may start its next one without awaiting this one.
        using var link = cancellationToken.CanBeCanceled ? cancellationToken.UnsafeRegister(Cancel, (call, deadline)) : default;
        KeyResponse? response = null;
        try
        {
            if (call.WhenEarlierCallsSettledAsync() is { IsCompleted: false } earlier)
            {
                await WaitForEarlierCallsAsync(earlier, deadline.Token, cancellationToken).ConfigureAwait(false);
            }

            response = await SendInRoundsAsync(call, deadline.Token, cancellationToken).ConfigureAwait(false);
            response.Limit = call.Limit;
            return response;
        }
        finally
        {
            call.End(hasResult: call.Limit is not null && response?.Verdict.Kind == VerdictKind.Result);
        }

        static void Cancel(object? state)
        {
            var (call, deadline) = ((KeyCall, CancellationTokenSource))state!;
            call.End(hasResult: false);
            deadline.Cancel();
        }
    }

    private static async Task WaitForEarlierCallsAsync(Task earlier, CancellationToken deadline, CancellationToken cancellationToken)
    {
        await earlier.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (deadline.IsCancellationRequested)
        {
            throw new DaprDynamoUnavailableException(
                "The write was not sent, because an earlier call of this client on the same key could still have overtaken it.")
            {
                WasNeverSent = true,
            };
        }
    }

    private async Task<KeyResponse> SendInRoundsAsync(KeyCall call, CancellationToken deadline, CancellationToken cancellationToken)
    {
        using var ticket = call.Pacing is null ? null : cluster.TransactionSlots.Request(call.Request.WrittenKeys);
        if (ticket is not null)
        {
            await call.Pacing!.WaitForTurnAsync(ticket, cancellationToken).ConfigureAwait(false);
        }

        // The first failure with an unknown outcome. Even if a later retry is rejected, that earlier attempt may have been applied.
        DaprDynamoException? unknown = null;
        var mayHaveArrived = false;
        for (var rounds = 1; ; rounds++)
        {
            if (call.Limit is { IsOver: true })
            {
                throw unknown ?? new DaprDynamoUnavailableException("The write did not succeed before the caller's deadline.")
                {
                    Outcome = mayHaveArrived ? OperationOutcome.Unknown : OperationOutcome.NotApplied,
                };
            }

            var round = await TryEachNodeOnceAsync(call, mayHaveArrived, deadline, cancellationToken).ConfigureAwait(false);
            mayHaveArrived = round.MayHaveBeenDelivered;
            if (round.IsQueueTimeout)
            {
                throw unknown ?? round.Failure!;
            }

            if (round.Response is null)
            {
                // Wait, because the retries could otherwise be used up before a fallback member has proved its cluster ID.
                await cluster.FallBackAsync().WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (ShouldStopRetrying(round, call.Request, call.Safety, rounds, isAfterUnknown: unknown is not null))
            {
                return round.Response ?? throw round.Failure!;
            }

            using (round.Response)
            {
                var failure = round.Failure ?? round.Response!.ToException();
                unknown ??= round.Verdict.Outcome == OperationOutcome.Unknown ? failure : null;

                // A write that has missed its limit needs only a new one, unless that keeps happening.
                var isFirstTooLate = rounds == 1 && failure.ProblemType == ProblemTypes.TooLate;
                var delay = isFirstTooLate ? TimeSpan.Zero : round.Response?.RetryAfter ?? Backoff.DelayAfterAttempts(rounds);
                var risksUnknownOutcome = unknown is null && call.Pacing?.IsTooLateAfter(delay) == true;
                if (rounds == MaxFailoverRounds || risksUnknownOutcome || call.Elapsed + delay >= call.Timeout)
                {
                    throw unknown ?? failure;
                }

                await Task.Delay(delay, BlockingCall.TimersOf(time), deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
            // A retry gets a new limit. A delete by prefix reports the keys that it has already deleted instead.
            return round.Response.CountBeforeFailure > 0;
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
        KeyCall call, bool mayHaveArrived, CancellationToken deadline, CancellationToken cancellationToken)
    {
        var request = call.Request;
        var route = cluster.Route(request.Key);
        var order = request.SkipsDownNodes ? NodeHealth.WithoutDownNodes(route) : route;
        call.Pacing?.CanFailOver = order.Count > 1;
        var send = new FailoverRequest(order, call.Safety, attempt => Sender.SendAsync(call, attempt))
        {
            ExtraTimeout = request.ExtraTimeout,
            IsSingleKey = request.MultiKeyPathAndQuery is null,
            Pacing = call.Pacing,
        };
        var sent = await cluster.Failover.SendAsync(send, deadline, cancellationToken).ConfigureAwait(false);
        var result = sent with { OtherAttemptMayHaveApplied = sent.OtherAttemptMayHaveApplied || mayHaveArrived };
        var isAnyUnknown = result.OtherAttemptMayHaveApplied || result.Verdict.Outcome == OperationOutcome.Unknown;
        if (result.Response is not { } response)
        {
            DaprDynamoException failure = result.IsQueueTimeout && !isAnyUnknown
                ? CreateQueueTimeoutException()
                : CreateUnavailableException(order, result, request.IsReadOnly);
            return new Round(result.Verdict, Response: null, failure, isAnyUnknown) { IsQueueTimeout = result.IsQueueTimeout };
        }

        var answer = await KeyResponse
            .ReadAsync(response, request.Key, request.IsReadOnly, result.OtherAttemptMayHaveApplied, cancellationToken)
            .ConfigureAwait(false);
        return new Round(answer.Verdict, answer, Failure: null, isAnyUnknown);
    }

    private DaprDynamoOverloadedException CreateQueueTimeoutException() => new(
        $"The request was not sent, because it waited too long behind this client's other requests. Its timeout is {options.TimeoutMs} ms.",
        HttpStatusCode.ServiceUnavailable,
        retryAfter: null)
    {
        ProblemType = ProblemTypes.Overloaded,
    };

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
            _ when isUndelivered => $"could not be reached: {ConnectionFailures.DescribeTlsFailure(failure) ?? failure.Message}",
            _ => $"did not respond before the connection was lost: {failure.Message}",
        };
    }

    /// <summary>The result of one round, in which a request is sent at most once to each node.</summary>
    /// <param name="Verdict">The classification of all attempts of the round together.</param>
    /// <param name="Response">The response; null if there is none.</param>
    /// <param name="Failure">Why there is no response; null if there is one.</param>
    /// <param name="MayHaveBeenDelivered">Whether any attempt so far, in this round or an earlier one, has an unknown outcome.</param>
    private readonly record struct Round(Verdict Verdict, KeyResponse? Response, DaprDynamoException? Failure, bool MayHaveBeenDelivered)
    {
        /// <inheritdoc cref="SendResult.QueueTimeout"/>
        internal bool IsQueueTimeout { get; init; }
    }
}
