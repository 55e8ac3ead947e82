using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Admission control for client requests; <see cref="AdaptiveLimit"/> sets the limit. Excess requests are rejected immediately, because
/// they would time out in a queue. Peer requests are not limited here: they belong to operations that another node has admitted.
/// </summary>
internal sealed class RequestLimit(NodeOptions options, TimeProvider time)
{
    /// <summary>
    /// The target latency as a fraction of the request timeout. It is high enough to keep a node busy, and far enough below the timeout
    /// that requests do not time out.
    /// </summary>
    private const double TargetLatencyFractionOfTimeout = 1 / 20.0;

    /// <summary>The number of operations in a batch that together cost about as much as one single-key request.</summary>
    private const int OperationsPerPermit = 8;

    /// <summary>A larger transaction takes so long that its permits, and its latency, would lock out the other requests.</summary>
    private const int MaxOperationsOfSmallTransaction = 128;

    private readonly AdaptiveLimit _limit =
        new(options.MaxConcurrentRequests, TimeSpan.FromMilliseconds(options.RequestTimeoutMs) * TargetLatencyFractionOfTimeout);
    private readonly Lock _lock = new();
    private int _inFlightPermitCount;
    private int _largeTransactionOperationCount;

    /// <summary>Whether the limit on concurrent requests is reached, so that a new request would be rejected.</summary>
    internal bool IsFull
    {
        get
        {
            lock (_lock)
            {
                return _inFlightPermitCount >= _limit.Current;
            }
        }
    }

    /// <summary>
    /// Admits an operation until the result is disposed. An operation that needs several permits is admitted as soon as one is free,
    /// because small operations would otherwise starve it.
    /// </summary>
    /// <returns>The permit; null if the limit is reached.</returns>
    internal IDisposable? TryEnter(int permits = 1)
    {
        lock (_lock)
        {
            if (_inFlightPermitCount >= _limit.Current)
            {
                return null;
            }

            _inFlightPermitCount += permits;
            return new Permit(this, permits, time.GetTimestamp(), _limit.DecreaseCount);
        }
    }

    /// <inheritdoc cref="TryEnter"/>
    internal IDisposable? TryEnterBatch(int operationCount) => TryEnter(1 + (operationCount / OperationsPerPermit));

    /// <summary>Admits a transaction. Large ones have their own limit: together, they may be as large as a single one can be.</summary>
    /// <returns>The permit; null if a limit is reached.</returns>
    internal IDisposable? TryEnterTransaction(int operationCount)
    {
        if (operationCount <= MaxOperationsOfSmallTransaction)
        {
            return TryEnterBatch(operationCount);
        }

        lock (_lock)
        {
            var fits = _largeTransactionOperationCount + operationCount <= KeyApi.MaxTransactionOperations;
            if (!fits || _inFlightPermitCount >= _limit.Current)
            {
                return null;
            }

            _largeTransactionOperationCount += operationCount;
            return new LargeTransactionPermit(this, operationCount);
        }
    }

    private void Release(int permits, long enteredAt, int decreasesAtStart)
    {
        lock (_lock)
        {
            _limit.RecordLatencyAndAdjustLimit(time.GetElapsedTime(enteredAt), decreasesAtStart, _inFlightPermitCount);
            _inFlightPermitCount -= permits;
        }
    }

    private sealed class LargeTransactionPermit(RequestLimit limit, int operationCount) : IDisposable
    {
        private int _unreleasedCount = operationCount;

        public void Dispose()
        {
            lock (limit._lock)
            {
                limit._largeTransactionOperationCount -= _unreleasedCount;
                _unreleasedCount = 0;
            }
        }
    }

    private sealed class Permit(RequestLimit limit, int permits, long enteredAt, int decreasesAtStart) : IDisposable
    {
        private int _isReleased;

        public void Dispose()
        {
            var wasReleased = Interlocked.Exchange(ref _isReleased, 1) == 1;
            if (!wasReleased)
            {
                limit.Release(permits, enteredAt, decreasesAtStart);
            }
        }
    }
}
