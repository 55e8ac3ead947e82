using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Sends one attempt to one node: waits for its turn in the <see cref="NodeQueue"/>, gives a write its limit in cluster time, and sends it
/// alone or in a <see cref="CombinedBatch"/>. Either way, <see cref="Failover"/> gets the result of a single request. Thread-safe.
/// </summary>
/// <param name="http">Sends the messages.</param>
/// <param name="options">The token, and whether to combine requests.</param>
/// <param name="cluster">The queues and the cluster time.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeSender(HttpClient http, DaprDynamoClientOptions options, ClusterRouter cluster, TimeProvider time)
{
    private readonly ClusterGuard.Sender _sendBuffered = http.SendAsync;

    /// <summary>Adds headers to the message of each attempt, after requests have been combined; null to add none.</summary>
    internal Action<HttpRequestMessage, KeyRequest>? AddHeaders { get; set; }

    /// <summary>Whether a request that may exceed the default limits is sent with <see cref="KeyApi.LimitsHeader"/>.</summary>
    internal bool ExtendsLimits { get; set; }

    /// <inheritdoc cref="SendToNode"/>
    internal Task<SendResult> SendAsync(KeyCall call, Attempt attempt)
    {
        // A long poll causes no load while it waits, and a lock must not be lost behind its holder's other calls. A blocking call must not
        // depend on the thread pool, which serves the queue, and its thread is limit enough.
        if (call.Request is { WaitSeconds: > 0 } or { IsForHeldLock: true } || BlockingCall.IsCurrent)
        {
            return SendAloneAsync(call, attempt, ticket: null);
        }

        return SendInTurnAsync(call, attempt, options.CombineRequests ? CombinedBatch.LaneOf(call.Request) : QueueLane.Alone);
    }

    /// <summary>Creates a read of a written key that returns no value. The portal would not forward <c>/nodes</c>.</summary>
    private static KeyRequest CreateProbe(KeyRequest write)
    {
        var scope = write.Scope;
        var key = scope.Prefix ?? scope.Keys[0];
        return KeyRequest.Read(key, ReadConsistency.Eventual, quorum: 1) with { IfNoneMatch = EntityTagHeaderValue.Any };
    }

    /// <summary>Turns a failed request for the time into the result of the writes that were therefore not sent.</summary>
    private static SendResult ToNotDelivered(SendResult asked)
    {
        var status = asked.Response?.StatusCode;
        asked.Response?.Dispose();
        var rejection = status is null ? null : new HttpRequestException($"The request for the time got {(int)status}.", null, status);
        return new SendResult(Verdict.NotDelivered, Failure: asked.Failure ?? rejection);
    }

    private static async Task<SendResult> WaitUnlessCancelledAsync(Task<SendResult> sending, CancellationToken cancellationToken)
    {
        await ((Task)sending).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return sending.IsCompleted ? await sending.ConfigureAwait(false) : new(Verdict.ResponseLost);
    }

    private Task<SendResult> SendInTurnAsync(KeyCall call, Attempt attempt, QueueLane lane)
    {
        var ticket = new Ticket(this, cluster.QueueOf(attempt.Node), call, attempt)
        {
            Lane = lane,
            CallNumber = call.Number,
            IsForOneKey = call.Request.MultiKeyPathAndQuery is null,
            OperationCount = call.Request.Batch?.Operations.Count ?? 1,
            CanFailOver = !attempt.IsLast,
        };
        attempt.OnQueued();
        ticket.Queue.Enter(ticket);
        return ticket.State == TicketState.Alone ? SendInPlaceAsync(ticket) : WaitAndSendAsync(ticket);
    }

    private Task<SendResult> SendInPlaceAsync(Ticket ticket) =>
        ticket.MustNotWait ? SendUnlessBlockedAsync(ticket) : SendAloneAsync(ticket.Call, ticket.Attempt, ticket);

    private async Task<SendResult> SendUnlessBlockedAsync(Ticket ticket)
    {
        var result = await SendAloneAsync(ticket.Call, ticket.Attempt, ticket).ConfigureAwait(false);
        if (result.Response is not { StatusCode: HttpStatusCode.Locked } notStarted)
        {
            return result;
        }

        notStarted.Dispose();
        return await SendInTurnAsync(ticket.Call, ticket.Attempt, QueueLane.Blocked).ConfigureAwait(false);
    }

    private async Task<SendResult> WaitAndSendAsync(Ticket ticket)
    {
        var (call, attempt) = (ticket.Call, ticket.Attempt);
        TicketResult result;
        using (attempt.Cancelled.UnsafeRegister(static ticket => ((Ticket)ticket!).GiveUp(), ticket))
        {
            result = await ticket.Task.ConfigureAwait(false);
        }

        if (ticket.State == TicketState.Combined)
        {
            ClientTelemetry.RecordRequest(attempt.Node);
        }

        return result switch
        {
            SendResult sent => sent,
            NextStep.SendAlone => await SendInPlaceAsync(ticket).ConfigureAwait(false),
            NextStep.QueueAgain => await SendInTurnAsync(call, attempt, QueueLane.Blocked).ConfigureAwait(false),
        };
    }

    /// <param name="call">The call.</param>
    /// <param name="attempt">Its attempt.</param>
    /// <param name="ticket">The ticket to release when the request has ended; null if it takes no place.</param>
    private Task<SendResult> SendAloneAsync(KeyCall call, Attempt attempt, Ticket? ticket)
    {
        attempt.OnSent();
        if (call.Limit is not null && cluster.Clock.MustAsk(attempt.Node))
        {
            return AskTimeAndSendAsync(call, attempt, ticket);
        }

        return SendWithLimitAsync(call, attempt, ticket);
    }

    private async Task<SendResult> AskTimeAndSendAsync(KeyCall call, Attempt attempt, Ticket? ticket)
    {
        var isAsked = false;
        try
        {
            var failure = await AskTimeAsync(call.Request, attempt.Node, attempt.Cancelled).ConfigureAwait(false);
            isAsked = failure is null;
            return failure ?? await SendWithLimitAsync(call, attempt, ticket).ConfigureAwait(false);
        }
        finally
        {
            if (!isAsked)
            {
                ticket?.Release();
            }
        }
    }

    /// <returns>
    /// Null if the node has responded, with or without the time, or a proxy refuses the read for good. Otherwise the result of the write,
    /// which was not sent.
    /// </returns>
    private async Task<SendResult?> AskTimeAsync(KeyRequest write, NodeAddress node, CancellationToken cancellationToken)
    {
        var asking = SendMessageAsync(CreateProbe(write), node, headers: default, cancellationToken);
        var result = await SendResult.OfAsync(asking, node, cancellationToken).ConfigureAwait(false);
        var status = result.Response?.StatusCode;
        if (!cluster.Clock.MustAsk(node) || status is < HttpStatusCode.InternalServerError and not HttpStatusCode.TooManyRequests)
        {
            result.Response?.Dispose();
            return null;
        }

        // The write would have been rejected alike, and its caller needs the reason and the trace ID.
        return result.Verdict.IsRejection ? result : ToNotDelivered(result);
    }

    private Task<SendResult> SendWithLimitAsync(KeyCall call, Attempt attempt, Ticket? ticket)
    {
        // A blocked caller is released only when its thread's request ends.
        return call.Limit is null || BlockingCall.IsCurrent
            ? ExchangeAsync(call, attempt, ticket, attempt.Cancelled)
            : WaitUnlessCancelledAsync(ExchangeAsync(call, attempt, ticket, call.Limit.Stop), attempt.Cancelled);
    }

    private async Task<SendResult> ExchangeAsync(KeyCall call, Attempt attempt, Ticket? ticket, CancellationToken stop)
    {
        var node = attempt.Node;

        // Read the cluster time first, so that a pause between the two steps makes the limit earlier, not later.
        var nowMs = call.Limit is null ? null : cluster.Clock.EstimateMs(node);
        if (attempt.Cancelled.IsCancellationRequested || call.BeginAttempt() is not { } timeAllowed)
        {
            ticket?.Release();
            return SendResult.QueueTimeout;
        }

        var outcome = OperationOutcome.Unknown;
        var maxWait = ticket is { MustNotWait: true } ? CombinedBatch.MaxBlockedTime : call.Pacing?.GetMaxWait();
        var headers = new AttemptHeaders(nowMs + (long)timeAllowed.TotalMilliseconds, maxWait);
        try
        {
            var request = call.Request.WithRemainingLongPollWait(call.Elapsed);
            var result = await SendResult.OfAsync(SendMessageAsync(request, node, headers, stop), node, stop).ConfigureAwait(false);
            outcome = result.Verdict.Outcome;
            return result;
        }
        finally
        {
            EndAttempt(call, outcome, HasPassed(headers.NotAfterMs, node));
            ticket?.Release();
        }
    }

    private async Task SendCombinedAsync(List<Ticket> group)
    {
        var node = group[0].Attempt.Node;
        using var timeout = new CancellationTokenSource(cluster.Timeout);
        group.ForEach(static ticket => ticket.Attempt.OnSent());
        try
        {
            var mustAsk = group[0].Call.Limit is not null && cluster.Clock.MustAsk(node);
            var failure = mustAsk ? await AskTimeAsync(group[0].Call.Request, node, timeout.Token).ConfigureAwait(false) : null;
            if (failure is null)
            {
                await ExchangeCombinedAsync(group, node, timeout.Token).ConfigureAwait(false);
            }

            // The calls cannot share a response.
            var unsent = failure is null ? SendResult.QueueTimeout : ToNotDelivered(failure.Value);
            group.ForEach(ticket => ticket.TrySetResult(unsent));
        }
        catch (Exception failure)
        {
            // An application's HTTP handler can throw anything, which a single call would pass on too.
            group.ForEach(ticket => ticket.TrySetException(failure));
        }
        finally
        {
            group[0].Release();
        }
    }

    /// <summary>Sends the requests whose callers still wait, with the earliest of their limits, and completes their tickets.</summary>
    private async Task ExchangeCombinedAsync(List<Ticket> group, NodeAddress node, CancellationToken timeout)
    {
        var nowMs = group[0].Call.Limit is null ? null : cluster.Clock.EstimateMs(node);
        var timeAllowed = TimeSpan.MaxValue;
        var sent = new List<Ticket>(group.Count);
        foreach (var ticket in group)
        {
            if (!ticket.Task.IsCompleted && ticket.Call.BeginAttempt() is { } allowed)
            {
                timeAllowed = allowed < timeAllowed ? allowed : timeAllowed;
                sent.Add(ticket);
            }
        }

        if (sent.Count == 0)
        {
            return;
        }

        var headers = new AttemptHeaders(nowMs + (long)timeAllowed.TotalMilliseconds, CombinedBatch.MaxBlockedTime);
        SendResult?[]? results = null;
        try
        {
            var batch = new CombinedBatch(sent.ConvertAll(static ticket => new CombinedRequest(ticket.Call.Request, ticket.Span)));
            using var span = ClientTelemetry.StartSharedRequest(sent.Select(static ticket => ticket.Span));
            var result = await SendResult.OfAsync(SendMessageAsync(batch.Request, node, headers, timeout), node, timeout)
                .ConfigureAwait(false);
            results = await batch.SplitAsync(result).ConfigureAwait(false);
        }
        finally
        {
            var hasLimitPassed = HasPassed(headers.NotAfterMs, node);
            for (var i = 0; i < sent.Count; i++)
            {
                var outcome = results is null ? OperationOutcome.Unknown : results[i]?.Verdict.Outcome ?? OperationOutcome.NotApplied;
                EndAttempt(sent[i].Call, outcome, hasLimitPassed);
            }
        }

        for (var i = 0; i < sent.Count; i++)
        {
            sent[i].TrySetResult(results[i] is { } result ? result : NextStep.QueueAgain);
        }
    }

    private static void EndAttempt(KeyCall call, OperationOutcome outcome, bool hasLimitPassed)
    {
        call.Limit?.EndAttempt(outcome);
        if (hasLimitPassed)
        {
            call.Limit?.Extend();
        }
    }

    private bool HasPassed(long? notAfterMs, NodeAddress node) => notAfterMs is not null && cluster.Clock.EstimateMs(node) >= notAfterMs;

    private async Task<HttpResponseMessage> SendMessageAsync(
        KeyRequest request, NodeAddress node, AttemptHeaders headers, CancellationToken cancellationToken)
    {
        using var message = request.ToHttpRequestMessage(node.Uri, options.BearerToken, ExtendsLimits);
        var asksForTime = !request.IsReadOnly || !cluster.Clock.HasClusterTime(node);
        headers.AddTo(message, asksForTime);
        AddHeaders?.Invoke(message, request);
        BlockingCall.Attach(message);
        var sentAt = time.GetTimestamp();
        try
        {
            var response = await cluster.SendAsync(node, message, _sendBuffered, cancellationToken).ConfigureAwait(false);
            if (asksForTime)
            {
                cluster.Clock.Record(node, response);
            }

            return response;
        }
        catch (OperationCanceledException timeout) when (
            !cancellationToken.IsCancellationRequested && http.Timeout > TimeSpan.Zero && time.GetElapsedTime(sentAt) >= http.Timeout * 0.9)
        {
            // Report HttpClient.Timeout as a lost response, because the request may have been sent. The original exception looks like a
            // connect timeout, which would be classified as "never sent".
            throw new HttpRequestException(HttpRequestError.ResponseEnded, timeout.Message, timeout);
        }
    }

    /// <summary>The headers that differ between the attempts of a request. Null omits a header.</summary>
    private readonly record struct AttemptHeaders(long? NotAfterMs, TimeSpan? MaxWait)
    {
        internal void AddTo(HttpRequestMessage message, bool asksForTime)
        {
            if (NotAfterMs is { } notAfterMs)
            {
                message.Headers.TryAddWithoutValidation(KeyApi.NotAfterHeader, notAfterMs.ToString(CultureInfo.InvariantCulture));
            }

            if (MaxWait is { TotalMilliseconds: var waitMs })
            {
                message.Headers.TryAddWithoutValidation(KeyApi.MaxWaitHeader, ((int)waitMs).ToString(CultureInfo.InvariantCulture));
            }

            if (asksForTime)
            {
                message.Headers.TryAddWithoutValidation(KeyApi.ClusterTimeHeader, KeyApi.ClusterTimeQuery);
            }
        }
    }

    private sealed class Ticket(NodeSender sender, NodeQueue queue, KeyCall call, Attempt attempt) : QueueTicket
    {
        internal NodeQueue Queue => queue;

        internal KeyCall Call => call;

        internal Attempt Attempt => attempt;

        /// <summary>The span of the call; the default if it has none.</summary>
        internal ActivityContext Span { get; } = Activity.Current?.Context ?? default;

        internal bool MustNotWait => IsForOneKey && !MayWait;

        internal override bool IsTooLate => call.IsTooLate;

        internal override void SendCombined(List<QueueTicket> group) =>
            _ = sender.SendCombinedAsync(group.ConvertAll(static ticket => (Ticket)ticket));

        internal void Release() => queue.Release(this);

        /// <summary>Ends the wait of a cancelled attempt. A batch continues for its other callers.</summary>
        internal void GiveUp()
        {
            queue.Withdraw(this);
            if (State == TicketState.Combined)
            {
                TrySetResult(new SendResult(Verdict.ResponseLost));
            }
        }
    }
}
