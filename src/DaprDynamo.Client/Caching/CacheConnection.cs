using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Caching;

/// <summary>
/// Sends the requests of a cache through a circuit breaker. An application can do without its cache, but not if each call waits for the
/// timeout. During an outage, calls therefore fail immediately, and a read in the background finds out when it ends. Thread-safe.
/// </summary>
/// <param name="connection">Sends the requests, and knows the health of the nodes.</param>
/// <param name="probeKey">A key that the cache may read.</param>
/// <param name="time">The clock.</param>
internal sealed class CacheConnection(KeyConnection connection, string probeKey, TimeProvider time) : IDisposable
{
    /// <summary>How long calls must have kept failing, so that a refused connection or a short pause is no outage.</summary>
    internal static readonly TimeSpan MinOutageTime = TimeSpan.FromSeconds(2);

    internal static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();

    // When a call last ended without a sign of an outage, and since when all calls have shown one (null if the last did not).
    private long _servedAt = long.MinValue;
    private long? _failingSince;
    private bool _isProbing;

    // The latest failure of the current outage; null if there is no outage.
    private volatile Exception? _outage;
    private volatile bool _isDisposed;

    /// <exception cref="DaprDynamoException">The request failed, or was not sent because of an outage.</exception>
    internal async Task<KeyResponse> SendAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_outage is { } cause)
        {
            throw CreateRejection(cause);
        }

        var startedAt = time.GetTimestamp();
        try
        {
            var response = await SendOrThrowIfUnavailableAsync(WithoutWaitForMajority(request), cancellationToken).ConfigureAwait(false);
            RecordServed();
            return response;
        }
        catch (DaprDynamoException failure) when (failure.ProblemType == ProblemTypes.Overloaded)
        {
            RecordServed();
            throw;
        }
        catch (Exception failure)
        {
            if (failure is QuorumNotReachedException)
            {
                // Have all nodes probed: this error causes no failover, so the client has not learned which are down.
                connection.SuspectAllNodes();
            }

            if (MayBeOutage(request, failure))
            {
                RecordFailure(startedAt, failure);
            }

            throw;
        }
    }

    /// <summary>Stops the probes.</summary>
    public void Dispose() => _isDisposed = true;

    /// <summary>Whether reads of other keys may fail in the same way. A write can miss its quorum while reads succeed.</summary>
    private static bool MayBeOutage(KeyRequest request, Exception failure) =>
        failure is DaprDynamoUnavailableException { IsTransient: true } or OperationCanceledException
        || (failure is QuorumNotReachedException && request.Method == HttpMethod.Get);

    /// <summary>Creates an exception of the type that the call would have thrown after waiting.</summary>
    private static DaprDynamoException CreateRejection(Exception cause)
    {
        var reason = cause is DaprDynamoException ? cause.Message : "No node responded.";
        var message = $"The cache does not send requests until the cluster is available again. The last failure was: {reason}";
        var known = cause as DaprDynamoException;
        return cause is QuorumNotReachedException quorum
            ? new QuorumNotReachedException(message, quorum.Needed, quorum.Answered, quorum.Replicas)
            {
                ProblemType = quorum.ProblemType,
                Outcome = OperationOutcome.NotApplied,
            }
            : new DaprDynamoUnavailableException(message, known?.Status, cause) { ProblemType = known?.ProblemType, WasNeverSent = true };
    }

    /// <summary>
    /// Keeps a write from waiting for replicas that are known to be down. It is still sent, because other nodes may reach them. This is no
    /// outage, because reads and the writes of other keys can still succeed.
    /// </summary>
    private KeyRequest WithoutWaitForMajority(KeyRequest request) =>
        request.IsLinearizableWrite && connection.NodeHealth.IsMajorityDown(request.Key)
            ? request with { SkipsDownNodes = true, ProblemTypesHandledByCaller = [ProblemTypes.NoMajority, ProblemTypes.QuorumNotReached] }
            : request;

    private async Task<KeyResponse> SendOrThrowIfUnavailableAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        var response = await connection.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
        return response.ThrowUnless(response.ProblemType is not
            (ProblemTypes.QuorumNotReached or ProblemTypes.NoMajority or ProblemTypes.Unreachable or ProblemTypes.OutcomeUnknown));
    }

    /// <summary>
    /// Whether the nodes' health explains a failure. Any two nodes can serve a read, so while two respond, the cluster is only busy, or the
    /// failure concerns one key. A cancellation counts too, because a caller with a short deadline never sees another failure.
    /// </summary>
    private bool IsConfirmedByNodeHealth(Exception failure) =>
        connection.NodeHealth.CountRespondingNodes() < (failure is OperationCanceledException ? 1 : 2);

    private void RecordServed()
    {
        lock (_lock)
        {
            _servedAt = time.GetTimestamp();
            _failingSince = null;
        }
    }

    private void RecordFailure(long startedAt, Exception failure)
    {
        lock (_lock)
        {
            if (_failingSince is not { } since)
            {
                _failingSince = Math.Max(startedAt, _servedAt);
                return;
            }

            if (_outage is not null || time.GetElapsedTime(since) < MinOutageTime)
            {
                return;
            }

            _outage = IsConfirmedByNodeHealth(failure) ? failure : null;

            // Probe after a cancellation too. Without discovery, nothing else distinguishes an impatient caller from a node that is down.
            if (!_isProbing && (_outage is not null || failure is OperationCanceledException))
            {
                _isProbing = true;

                // Without the caller's execution context, the probes are not part of its trace or of its blocking call.
                ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.ProbeUntilAvailableAsync(), this, preferLocal: false);
            }
        }
    }

    /// <summary>Starts or continues an outage, unless the probe's failure is outdated because a call was served meanwhile.</summary>
    private void RecordFailedProbe(long startedAt, Exception failure)
    {
        lock (_lock)
        {
            if (_outage is not null || _servedAt < startedAt)
            {
                _outage = failure;
            }
        }
    }

    // The probe is a read, because discovery does not run with a base address, and GET /nodes succeeds even without a quorum.
    private async Task ProbeUntilAvailableAsync()
    {
        var probe = KeyRequest.Read(probeKey, ReadConsistency.Eventual, quorum: null);
        while (!_isDisposed)
        {
            var startedAt = time.GetTimestamp();
            var read = connection.Telemetry.ObserveAsync(
                "CacheProbe", probeKey, () => SendOrThrowIfUnavailableAsync(probe, CancellationToken.None));
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (read.IsCompletedSuccessfully)
            {
                (await read.ConfigureAwait(false)).Dispose();
            }

            // Any other failure also ends the outage, so that the callers see it.
            if (read.Exception?.InnerException is not { } failure || !MayBeOutage(probe, failure) || !IsConfirmedByNodeHealth(failure))
            {
                break;
            }

            RecordFailedProbe(startedAt, failure);
            await Task.Delay(ProbeInterval, time).ConfigureAwait(false);
        }

        lock (_lock)
        {
            RecordServed();
            _outage = null;
            _isProbing = false;
        }
    }
}
