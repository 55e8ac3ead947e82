using System.Runtime.InteropServices;
using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Tracks the attempts of one request, and combines their results into one outcome. Disposing it cancels the attempts that are still in
/// flight.
/// </summary>
/// <param name="request">The request.</param>
/// <param name="maxAttempts">The most nodes to try.</param>
/// <param name="time">The clock.</param>
/// <param name="deadline">Cancels all attempts.</param>
internal sealed class AttemptTracker(FailoverRequest request, int maxAttempts, TimeProvider time, CancellationToken deadline) : IDisposable
{
    private readonly List<Attempt> _inFlight = [];
    private SendResult? _lastResponse;
    private Exception? _lastFailure;
    private bool _hasAttemptWithUnknownOutcome;
    private bool _isQueueTimeout;

    /// <summary>The attempts whose result <see cref="RecordResultAsync"/> has not recorded yet, oldest first.</summary>
    internal IReadOnlyList<Attempt> InFlight => _inFlight;

    /// <summary>How many attempts were started.</summary>
    internal int StartedCount { get; private set; }

    /// <summary>
    /// Whether a node has rejected or failed the request, and the request is read-only or idempotent. The caller can then retry it safely,
    /// even while other attempts are in flight.
    /// </summary>
    internal bool IsRejectedAndSafeToRetry =>
        _lastResponse?.Verdict.Kind is VerdictKind.Rejected or VerdictKind.Error && request.Safety != RetrySafety.NotIdempotent;

    /// <summary>
    /// Whether the most recently started attempt is still in flight. Older attempts in flight are already overdue, which is why a newer one
    /// was started.
    /// </summary>
    internal bool IsNewestAttemptInFlight => _inFlight.Exists(attempt => attempt.Node == request.Nodes[StartedCount - 1]);

    /// <summary>
    /// Whether another attempt may start: an untried node remains, the caller still waits, and the attempt does not risk applying a
    /// non-idempotent write twice.
    /// </summary>
    internal bool CanStartNext => StartedCount < Math.Min(request.Nodes.Count, maxAttempts)
        && !deadline.IsCancellationRequested
        && !_isQueueTimeout
        && (StartedCount == 0 || request.Pacing?.IsTooLateAfter(TimeSpan.Zero) != true)
        && !(request.Safety == RetrySafety.NotIdempotent && MayHaveBeenApplied);

    private bool MayHaveBeenApplied => _hasAttemptWithUnknownOutcome || _inFlight.Count > 0;

    public void Dispose()
    {
        _inFlight.ForEach(static attempt => attempt.Abandon());
        _lastResponse?.Response?.Dispose();
    }

    /// <summary>Sends the request to the next node, if <see cref="CanStartNext"/>.</summary>
    internal void StartNext()
    {
        if (CanStartNext)
        {
            var isLast = StartedCount + 1 == Math.Min(request.Nodes.Count, maxAttempts);
            _inFlight.Add(new Attempt(request.Nodes[StartedCount], isLast, request.Send, time, deadline));
            StartedCount++;
        }
    }

    /// <summary>Waits for any attempt in flight. The task fails if none completes within <paramref name="timeout"/>.</summary>
    internal Task WaitForAnyAttemptAsync(TimeSpan timeout) => WhenAnyCompletesAsync().WaitAsync(timeout, BlockingCall.TimersOf(time));

    /// <summary>
    /// Continues a wait that has timed out, for as long as the newest attempt has spent in the client's queue. That time says nothing about
    /// its node, and asking a second node because of it would multiply the requests under overload.
    /// </summary>
    internal async Task WaitForQueuedAttemptAsync(TimeSpan timeout)
    {
        if (_inFlight[^1] is not { Sent: { } sent } newest)
        {
            return;
        }

        await Task.WhenAny(WhenAnyCompletesAsync(), sent).ConfigureAwait(false);
        var rest = timeout - time.GetElapsedTime(newest.StartedAt);
        if (rest > TimeSpan.Zero)
        {
            await WaitForAnyAttemptAsync(rest).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The oldest attempt that has completed, but is not recorded yet; null if there is none.</returns>
    internal Attempt? FindCompleted() => _inFlight.Find(static attempt => attempt.Completion.IsCompleted);

    /// <summary>Returns the attempts in flight that were started before this one, oldest first.</summary>
    internal Attempt[] ListOlderThan(Attempt attempt) => CollectionsMarshal.AsSpan(_inFlight)[.._inFlight.IndexOf(attempt)].ToArray();

    /// <summary>
    /// Records and returns the result of a completed attempt. This object keeps ownership of the response, so the caller must not dispose
    /// it.
    /// </summary>
    internal async ValueTask<SendResult> RecordResultAsync(Attempt completed)
    {
        _inFlight.Remove(completed);
        completed.Dispose();
        var result = await completed.Completion.ConfigureAwait(false);
        request.Pacing?.HasMetOverload |= result.IsOverloaded;
        if (result.Response is null)
        {
            _hasAttemptWithUnknownOutcome |= result.Verdict.Outcome == OperationOutcome.Unknown;
            _isQueueTimeout |= result.IsQueueTimeout;
            _lastFailure = result.IsHeldBack ? _lastFailure : result.Failure;
        }
        else
        {
            _hasAttemptWithUnknownOutcome |= _lastResponse?.Verdict.Outcome == OperationOutcome.Unknown;
            _lastResponse?.Response?.Dispose();
            _lastResponse = result;
        }

        return result;
    }

    /// <summary>Returns the combined result of all attempts. The caller becomes responsible for disposing its response.</summary>
    internal SendResult TakeFinalResult()
    {
        if (_lastResponse is not { } last || IsRejectionAfterUnknownOutcome(last.Verdict))
        {
            var verdict = MayHaveBeenApplied ? Verdict.ResponseLost : Verdict.NotDelivered;
            return new SendResult(verdict, Failure: _lastFailure) { IsQueueTimeout = _isQueueTimeout };
        }

        _lastResponse = null;
        return last with { OtherAttemptMayHaveApplied = MayHaveBeenApplied };
    }

    private Task WhenAnyCompletesAsync() =>
        _inFlight is [var only] ? only.Completion : Task.WhenAny(_inFlight.Select(static attempt => attempt.Completion));

    /// <summary>
    /// Returns whether a response says "not applied" while another attempt of the same write has an unknown outcome. The write may then
    /// have taken effect despite that response.
    /// </summary>
    private bool IsRejectionAfterUnknownOutcome(Verdict verdict) =>
        request.Safety != RetrySafety.ReadOnly && MayHaveBeenApplied && verdict.IsRejection;
}
