using System.Net.Http.Headers;
using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Locks;

/// <summary>
/// Executes one call to acquire a lock. Every attempt writes the same unique owner ID to the lock's key. If an attempt succeeded but its
/// response was lost, this class recognizes the ID, and uses or deletes that lock instead of waiting for it to expire.
/// </summary>
/// <param name="key">The lock's key.</param>
/// <param name="time">The time provider for delays.</param>
internal sealed class LockAcquisition(LockKey key, TimeProvider time)
{
    /// <summary>
    /// How long a request that creates the lock may continue after the caller has cancelled. If the request were aborted immediately, it
    /// could take effect after the cleanup and leave the lock held.
    /// </summary>
    private static readonly TimeSpan CreateRequestCancellationGrace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(2);

    // The timeout of a long poll for the lock's release is the time that the node may wait, plus this margin.
    private static readonly TimeSpan LongPollTimeoutMargin = TimeSpan.FromSeconds(1);

    // The unique ID that this acquisition stores as the lock's value. It includes the machine name and process ID, so that an operator can
    // see who holds the lock.
    private readonly string _ownerId = $"{Environment.MachineName}/{Environment.ProcessId}/{Guid.NewGuid():N}";
    private bool _hasSentCreateRequest;

    /// <summary>Tries once to acquire the lock, without waiting for its release.</summary>
    /// <returns>Null if another client holds the lock.</returns>
    internal async Task<LockLease?> TryAcquireAsync(CancellationToken cancellationToken) =>
        (await ReleaseOnFailureAsync(AttemptAsync(cancellationToken)).ConfigureAwait(false)).Lease;

    /// <summary>Retries until the lock is acquired, even during outages of the cluster.</summary>
    internal Task<LockLease> AcquireAsync(CancellationToken cancellationToken) =>
        ReleaseOnFailureAsync(AttemptUntilAcquiredAsync(cancellationToken));

    private async Task<T> ReleaseOnFailureAsync<T>(Task<T> acquisition)
    {
        try
        {
            return await acquisition.ConfigureAwait(false);
        }
        catch
        {
            await ReleaseLockIfCreatedAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task<LockLease> AttemptUntilAcquiredAsync(CancellationToken cancellationToken)
    {
        EntityTagHeaderValue? lastRival = null;
        var tries = 0;
        while (true)
        {
            var (lease, rival) = await AttemptAndLogTransientFailureAsync(cancellationToken).ConfigureAwait(false);
            if (lease is not null)
            {
                return lease;
            }

            // Increase the backoff if the lock still has the same holder, and reset it otherwise. The backoff delay runs concurrently with
            // the long poll that waits for the lock's release, so it matters only if that poll fails or returns early.
            tries = Equals(rival?.Tag, lastRival) ? tries + 1 : 1;
            lastRival = rival?.Tag;
            var backoff = Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken);
            if (rival is not null)
            {
                await WaitForReleaseAsync(rival, cancellationToken).ConfigureAwait(false);
            }

            await backoff.ConfigureAwait(false);
        }
    }

    private async Task<AttemptResult> AttemptAndLogTransientFailureAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await AttemptAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DaprDynamoException failure) when (failure.IsTransient || failure is QuorumNotReachedException)
        {
            key.Log.WarnRetryingLockAcquisition(key.Name, failure);
            return default;
        }
    }

    private async Task<AttemptResult> AttemptAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var value = await key.ReadAsync(cancellationToken).ConfigureAwait(false);
        LeaseTerm? term = null;
        if (value is null)
        {
            var started = key.StartLeaseTerm();
            (var isCreated, value) = await CreateAsync(cancellationToken).ConfigureAwait(false);
            term = isCreated ? started : null;
        }

        if (value?.Owner != _ownerId)
        {
            return new AttemptResult(Lease: null, CurrentHolder: value);
        }

        // Renew the lock before returning it in two cases: an earlier attempt created it, so its remaining time is unknown, or this attempt
        // was so slow that a renewal is already due.
        if (term is null || key.Now >= term.Value.RenewAt)
        {
            term = await key.RenewAsync(value.Tag, cancellationToken).ConfigureAwait(false);
        }

        if (term is null || term.Value.IsExpired(key.Now))
        {
            throw new DaprDynamoUnavailableException(
                $"The lock '{key.Name}' was not acquired, because the cluster responded so slowly that the lock had already expired.");
        }

        return new AttemptResult(RenewingLease.Start(key, value.Tag, term.Value, time), CurrentHolder: null);
    }

    private async Task<(bool IsCreated, LockValue? Value)> CreateAsync(CancellationToken cancellationToken)
    {
        using var grace = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var registration = cancellationToken.Register(() => grace.CancelAfter(CreateRequestCancellationGrace));
        _hasSentCreateRequest = true;
        try
        {
            var result = await key.CreateAsync(_ownerId, grace.Token).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return result;
        }
        catch (Exception failure) when (failure is OperationCanceledException or DaprDynamoException)
        {
            // If the caller has cancelled, throw an exception that carries the caller's token instead of the internal one.
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }

    private async Task WaitForReleaseAsync(LockValue rival, CancellationToken cancellationToken)
    {
        var seconds = rival.ComputeLongPollSeconds(Random.Shared.NextDouble());
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(seconds) + LongPollTimeoutMargin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await key.WaitForChangeAsync(rival.Tag, seconds, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DaprDynamoException or OperationCanceledException)
        {
            // Ignore a failed long poll unless the caller has cancelled. The next attempt reads the key anyway, and reports the failure if
            // it persists.
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Releases the lock if one of this acquisition's attempts created it. Never throws, so that the caller gets the original failure.
    /// </summary>
    private async Task ReleaseLockIfCreatedAsync()
    {
        if (!_hasSentCreateRequest)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(CleanupTimeout, time);
        try
        {
            var value = await key.ReadAsync(timeout.Token).ConfigureAwait(false);
            if (value?.Owner == _ownerId)
            {
                await key.ReleaseAsync(value.Tag, timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            key.Log.WarnLockReleaseFailed(key.Name, failure);
        }
    }

    /// <summary>The result of one attempt to acquire a lock.</summary>
    /// <param name="Lease">The lease; null if the lock was not acquired.</param>
    /// <param name="CurrentHolder">The lock's stored value if another client holds the lock; null if no other holder is known.</param>
    private readonly record struct AttemptResult(LockLease? Lease, LockValue? CurrentHolder);
}
