using DaprDynamo.Client.Routing;

namespace DaprDynamo.Client.Keys;

/// <summary>The state that all attempts of one request share.</summary>
internal sealed class KeyCall
{
    /// <summary>A request that has waited in the queue is not sent with less of its timeout left. It would have to be abandoned.</summary>
    private const double MinTimeLeftFractionOfTimeout = 0.1;

    private static long _count;

    private readonly AbandonedWrites _abandoned;
    private readonly TimeProvider _time;
    private readonly long _startedAt;

    /// <param name="request">The request.</param>
    /// <param name="safety">Whether it may be sent again.</param>
    /// <param name="timeout">The time for all attempts, from now.</param>
    /// <param name="cluster">The state that the client's calls share.</param>
    /// <param name="time">The clock.</param>
    internal KeyCall(KeyRequest request, RetrySafety safety, TimeSpan timeout, ClusterRouter cluster, TimeProvider time)
    {
        Request = request;
        Safety = safety;
        Timeout = timeout;
        _abandoned = cluster.AbandonedWrites;
        _time = time;
        _startedAt = time.GetTimestamp();
        if (request is { Batch.Atomic: true, IsReadOnly: false })
        {
            Pacing = new(timeout, cluster.Failover.NodeTimeout + request.ExtraTimeout, time);
        }

        if (request is { IsReadOnly: false, IsForHeldLock: false })
        {
            var callTime = request.Deadline is { } deadline ? deadline - _abandoned.Time.GetUtcNow() : TimeSpan.MaxValue;
            Limit = new(_abandoned.AttemptTime, timeout, callTime, _abandoned.Time);
        }

        if (request.WasTooLate)
        {
            Limit?.Extend();
        }
    }

    internal KeyRequest Request { get; }

    internal RetrySafety Safety { get; }

    internal TimeSpan Timeout { get; }

    /// <summary>Orders the calls by their start.</summary>
    internal long Number { get; } = Interlocked.Increment(ref _count);

    /// <summary>Null unless the request is a transaction that writes.</summary>
    internal TransactionPacing? Pacing { get; }

    /// <summary>Null if the request cannot affect a later value.</summary>
    internal WriteLimit? Limit { get; }

    internal TimeSpan Elapsed => _time.GetElapsedTime(_startedAt);

    /// <inheritdoc cref="QueueTicket.IsTooLate"/>
    internal bool IsTooLate => Timeout - Elapsed < Timeout * MinTimeLeftFractionOfTimeout || Limit is { IsOver: true };

    /// <summary>Returns a task that completes when no abandoned call of this client can overtake this one.</summary>
    internal Task WhenEarlierCallsSettledAsync() =>
        Limit is null || _abandoned.UnsettledCount == 0 ? Task.CompletedTask : _abandoned.WhenSettledAsync(Request.Scope);

    /// <summary>Records an attempt that is about to be sent. Call <see cref="WriteLimit.EndAttempt"/> afterwards.</summary>
    /// <returns>The time until its limit, or <see cref="TimeSpan.MaxValue"/> if it has none; null if it must not be sent.</returns>
    internal TimeSpan? BeginAttempt()
    {
        if (Limit is null)
        {
            return TimeSpan.MaxValue;
        }

        var timeAllowed = Limit.BeginAttempt(Request.ExtraLimit);
        if (timeAllowed is not null)
        {
            _abandoned.OnAttempt?.Invoke(timeAllowed.Value);
        }

        return timeAllowed;
    }

    /// <summary>Ends the call, and makes later writes of its keys wait for the attempts that may still be applied.</summary>
    /// <param name="hasResult">Whether the store has executed the request, and the caller gets that result.</param>
    internal void End(bool hasResult)
    {
        var isDeduplicated = hasResult && Safety == RetrySafety.Idempotent && !Request.HasRenewals;
        if (Limit?.End(isDeduplicated) is { } settled)
        {
            _abandoned.Add(Request.Scope, settled);
        }
    }
}
