using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Routing;

/// <summary>A request together with the nodes to try and the rules for retrying it.</summary>
/// <param name="Nodes">The nodes that may receive the request, best first; at least one.</param>
/// <param name="Safety">Whether the request may be resent while its outcome is unknown.</param>
/// <param name="Send">Sends the request to one node.</param>
internal sealed record FailoverRequest(IReadOnlyList<NodeAddress> Nodes, RetrySafety Safety, SendToNode Send)
{
    /// <summary>How much longer than usual a node may take; zero unless the request is a long poll or a transaction.</summary>
    internal TimeSpan ExtraTimeout { get; init; }

    /// <summary>
    /// Whether the request is for one key. Only such requests are hedged (sent to a second node if the first is slower than usual), because
    /// lists and batches are too expensive, and their latency varies too much.
    /// </summary>
    internal bool IsSingleKey { get; init; }

    /// <summary>Ends the failover when an overloaded node could no longer respond in time; null unless a transaction writes.</summary>
    internal TransactionPacing? Pacing { get; init; }

    /// <summary>Whether the request is also sent to a second node (hedged) if the first node responds more slowly than usual.</summary>
    internal bool IsHedged => Safety != RetrySafety.NotIdempotent && IsSingleKey && ExtraTimeout == TimeSpan.Zero;
}

/// <summary>
/// Sends a request to the best node, and to the next when that one fails or is slow. A slow attempt stays in flight, and the first usable
/// response wins. A write that is not idempotent goes to the next node only if it was certainly not applied. Thread-safe.
/// </summary>
/// <param name="nodeTimeout">
/// How long a node may take before the next is asked. Hedged requests ask sooner: see <see cref="HedgeDelay"/>.
/// </param>
/// <param name="time">The clock of these delays.</param>
/// <param name="observer">Receives the health of the nodes; null if the caller monitors them itself.</param>
internal sealed class Failover(TimeSpan nodeTimeout, TimeProvider time, INodeObserver? observer = null)
{
    private const int MaxAttempts = 6;

    private readonly HedgeDelay _readDelay = new(HedgeDelay.MinReadDelay);
    private readonly HedgeDelay _writeDelay = new(HedgeDelay.MinWriteDelay);

    internal TimeSpan NodeTimeout => nodeTimeout;

    /// <summary>Sends the request, failing over between nodes. Each node receives it at most once.</summary>
    /// <param name="request">The request.</param>
    /// <param name="deadline">A token that is cancelled when the request times out, or when <paramref name="cancellationToken"/>
    /// is.</param>
    /// <param name="cancellationToken">The caller's cancellation token.</param>
    /// <returns>The combined result of all attempts.</returns>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    internal async Task<SendResult> SendAsync(FailoverRequest request, CancellationToken deadline, CancellationToken cancellationToken)
    {
        using var attempts = new AttemptTracker(request, MaxAttempts, time, deadline);
        attempts.StartNext();
        var fullDelay = nodeTimeout + request.ExtraTimeout;
        var delay = DelayBeforeNextAttempt(request, attempts.StartedCount);
        while (attempts.InFlight.Count > 0)
        {
            await attempts.WaitForAnyAttemptAsync(delay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempts.FindCompleted() is null)
            {
                await attempts.WaitForQueuedAttemptAsync(delay).ConfigureAwait(false);
            }

            var completed = attempts.FindCompleted();
            if (cancellationToken.IsCancellationRequested)
            {
                // Report the nodes that have not responded yet as slow, even though the caller has cancelled. Otherwise, callers with short
                // deadlines would be routed to a hung node forever.
                ReportPendingNodesAsSlow(attempts);
                cancellationToken.ThrowIfCancellationRequested();
            }

            var isNewestOverdue = completed is null && delay == fullDelay;
            if (completed is null)
            {
                ReportPendingNodesAsSlow(attempts);
                if (!attempts.CanStartNext && attempts.IsRejectedAndSafeToRetry && (isNewestOverdue || !attempts.IsNewestAttemptInFlight))
                {
                    // Stop waiting, and return the rejection that one node has already sent: the remaining attempts are overdue, and no
                    // other node can be tried. The caller then has time left to retry or fall back.
                    break;
                }
            }
            else
            {
                var overtaken = attempts.ListOlderThan(completed);
                var result = await attempts.RecordResultAsync(completed).ConfigureAwait(false);
                ReportAttemptResult(request, completed, result);
                var timeLeft = overtaken is [var first, ..] ? fullDelay - time.GetElapsedTime(first.StartedAt) : TimeSpan.Zero;
                if (result.Verdict.Kind == VerdictKind.Error && request.Safety == RetrySafety.Idempotent && timeLeft > TimeSpan.Zero)
                {
                    // A failed hedge must not cancel a write that is only slow.
                    delay = timeLeft;
                    continue;
                }

                if (result.Verdict.Kind is VerdictKind.Result or VerdictKind.Error)
                {
                    ReportNodesAsFailed(overtaken);
                    return attempts.TakeFinalResult();
                }
            }

            if (attempts.CanStartNext)
            {
                attempts.StartNext();
                delay = DelayBeforeNextAttempt(request, attempts.StartedCount);
            }
            else
            {
                delay = isNewestOverdue ? Timeout.InfiniteTimeSpan : fullDelay;
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        ReportNodesAsFailed(attempts.InFlight);
        return attempts.TakeFinalResult();
    }

    /// <summary>
    /// Returns how long to wait for the attempts in flight before trying another node. For hedged reads, the delay doubles with each
    /// attempt, so that a slow cluster gets few extra requests. A write, whose body may be large, is hedged only once.
    /// </summary>
    private TimeSpan DelayBeforeNextAttempt(FailoverRequest request, int started)
    {
        if (!request.IsHedged || (request.Safety == RetrySafety.Idempotent && started > 1))
        {
            return nodeTimeout + request.ExtraTimeout;
        }

        var delay = HedgeDelayOf(request).Current * Math.Pow(2, started - 1);
        return delay < nodeTimeout ? delay : nodeTimeout;
    }

    private HedgeDelay HedgeDelayOf(FailoverRequest request) => request.Safety == RetrySafety.ReadOnly ? _readDelay : _writeDelay;

    private void ReportAttemptResult(FailoverRequest request, Attempt attempt, SendResult result)
    {
        if (result.IsHeldBack)
        {
            return;
        }

        if (result.Response is not { } response)
        {
            observer?.OnFailure(attempt.Node);
            return;
        }

        var retryAfter = result.Verdict.Kind == VerdictKind.Rejected ? response.Headers.RetryAfter?.Delta : null;
        observer?.OnResponse(attempt.Node, retryAfter ?? TimeSpan.Zero);
        if (request.IsHedged && result.Verdict.Kind == VerdictKind.Result)
        {
            HedgeDelayOf(request).RecordLatency(time.GetElapsedTime(attempt.StartedAt));
        }
    }

    private void ReportPendingNodesAsSlow(AttemptTracker attempts)
    {
        foreach (var attempt in attempts.InFlight.Where(static attempt => !attempt.IsQueued))
        {
            observer?.OnSlow(attempt.Node);
        }
    }

    private void ReportNodesAsFailed(IEnumerable<Attempt> attempts)
    {
        foreach (var attempt in attempts)
        {
            if (!attempt.IsQueued)
            {
                observer?.OnFailure(attempt.Node);
            }
        }
    }
}
