using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Locks;

namespace DaprDynamo.Client;

/// <content>Distributed locks.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Acquires a distributed lock. If another client holds the lock or the store is unavailable, the method waits. The returned lease
    /// renews the lock in the background until you dispose the lease.
    /// </summary>
    /// <remarks>
    /// The lock is not reentrant, and waiters are not served in order. Acquiring and renewing the lock need a majority of its key's
    /// replicas. <see cref="LockLease"/> describes the conditions under which the lock is exclusive.
    /// </remarks>
    /// <example>
    /// <code>
    /// await using var lease = await client.AcquireLockAsync("locks/report", TimeSpan.FromSeconds(30), stopping);
    /// await WriteReportAsync(lease.CancellationToken);
    /// </code>
    /// </example>
    /// <param name="name">The lock's key, 1 to 1,024 bytes of UTF-8. Use this key only for the lock.</param>
    /// <param name="ttl">
    /// The time to live (TTL), from five seconds to one day, rounded up to whole seconds. If the lock is not renewed within this time, for
    /// example because its holder has crashed, the lock expires. A longer TTL lets the lease survive longer outages.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait. After cancellation, the call can take up to three more seconds, because it releases a lock that it may already
    /// have acquired. Once the method has returned a lease, this token has no effect.
    /// </param>
    /// <returns>The lease. Dispose it to release the lock.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is not a valid key.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is out of range.</exception>
    /// <exception cref="DaprDynamoException">
    /// The key holds a value that is not a lock, or the store rejects the request, for example because of a wrong token.
    /// An outage causes no exception: the client logs it and retries.
    /// </exception>
    public Task<LockLease> AcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default)
    {
        var acquisition = CreateLockAcquisition(name, ttl);
        return Telemetry.ObserveAsync("AcquireLock", name, () => acquisition.AcquireAsync(cancellationToken));
    }

    /// <summary>Acquires a distributed lock if it is free, without waiting. See <see cref="AcquireLockAsync"/>.</summary>
    /// <param name="name">The lock's key, 1 to 1,024 bytes of UTF-8. Use this key only for the lock.</param>
    /// <param name="ttl">
    /// The time to live (TTL), from five seconds to one day, rounded up to whole seconds. If the lock is not renewed within this time, for
    /// example because its holder has crashed, the lock expires.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the call. After cancellation, the call can take up to three more seconds, because it releases a lock that it may already
    /// have acquired. Once the method has returned a lease, this token has no effect.
    /// </param>
    /// <returns>The lease, which releases the lock when it is disposed; null if the lock is already held.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is not a valid key.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is out of range.</exception>
    /// <exception cref="DaprDynamoException">
    /// The store is unavailable or rejects the request, or the key holds a value that is not a lock.
    /// After this exception, the caller does not hold the lock, and can safely try again.
    /// </exception>
    public Task<LockLease?> TryAcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default)
    {
        var acquisition = CreateLockAcquisition(name, ttl);
        return Telemetry.ObserveAsync("TryAcquireLock", name, () => acquisition.TryAcquireAsync(cancellationToken));
    }

    private LockAcquisition CreateLockAcquisition(string name, TimeSpan ttl)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        KeyAddress.ThrowIfInvalidKey(name);
        return new LockAcquisition(new LockKey(_keyConnection, name, LeaseTerm.RoundTtl(ttl), _time), _time);
    }
}
