using System.Diagnostics;
using System.Net.Http.Headers;
using DaprDynamo.Client.Http;

namespace DaprDynamo.Client.Locks;

/// <summary>A lease that is renewed in the background until it is disposed or lost. Thread-safe.</summary>
internal sealed class RenewingLease : ILease
{
    private const string DeadlinePassedReason = "no renewal succeeded in time";

    private static readonly TimeSpan CancellationCallbackTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(4);

    private readonly LockKey _key;
    private readonly EntityTagHeaderValue _lockETag;
    private readonly TimeProvider _time;
    private readonly ITimer _deadlineTimer;
    private readonly Lazy<Task> _releaseTask;

    // Cancels the work of the lock's holder. It is separate from the source that stops the renewals, so that a blocking callback of the
    // holder cannot delay stopping them. It is never disposed, because it owns no timer and the holder's token must stay usable.
    private readonly CancellationTokenSource _holderCancellation = new();
    private readonly CancellationTokenSource _renewalCancellation = new();

    // Guards _term, _cancellationCallbacks and the cancellation of the lease.
    private readonly Lock _lock = new();
    private LeaseTerm _term;
    private Task _cancellationCallbacks = Task.CompletedTask;

    // The object that the application got; null once the warning about it has been logged. Only the renewal loop uses it.
    private WeakReference<LockLease>? _handle;

    private RenewingLease(LockKey key, EntityTagHeaderValue tag, LeaseTerm term, TimeProvider time)
    {
        _key = key;
        _lockETag = tag;
        _term = term;
        _time = time;
        _releaseTask = new(ReleaseAsync);
        _deadlineTimer = time.CreateTimer(_ => OnDeadlineTimer(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public string Name => _key.Name;

    public string ETag => _lockETag.ToString();

    public CancellationToken CancellationToken => _holderCancellation.Token;

    public bool IsHeld
    {
        get
        {
            lock (_lock)
            {
                return !_holderCancellation.IsCancellationRequested && !_term.IsExpired(_key.Now);
            }
        }
    }

    /// <summary>Starts to renew a lock that has just been acquired.</summary>
    internal static LockLease Start(LockKey key, EntityTagHeaderValue tag, LeaseTerm term, TimeProvider time)
    {
        var lease = new RenewingLease(key, tag, term, time);
        var handle = new LockLease(lease);
        lease._handle = new(handle);
        lease.OnDeadlineTimer();
        _ = lease.RenewUntilCancelledAsync(term);
        return handle;
    }

    public ValueTask DisposeAsync() => new(_releaseTask.Value);

    private async Task ReleaseAsync()
    {
        Cancel(lossReason: null);

        // Before releasing the lock, wait briefly for the callbacks of the holder's cancellation token. They cancel any linked tokens, so
        // that the holder's work is told to stop before another client can acquire the lock.
        await _cancellationCallbacks.WaitAsync(CancellationCallbackTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timeout = new CancellationTokenSource(ReleaseTimeout, _time);
        try
        {
            await _key.Telemetry.ObserveAsync("ReleaseLock", Name, () => _key.ReleaseAsync(_lockETag, timeout.Token)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _key.Log.WarnLockReleaseFailed(Name, failure);
        }
    }

    private async Task RenewUntilCancelledAsync(LeaseTerm first)
    {
        // Detach from the current trace. Otherwise every renewal would be added to the trace of the call that acquired the lock.
        Activity.Current = null;
        var delay = first.TimeUntilRenewal(_key.Now);
        var failures = 0;
        while (true)
        {
            await Task.Delay(delay, _time, _renewalCancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!IsHeld)
            {
                Cancel(DeadlinePassedReason);
                return;
            }

            WarnOnceIfUnreferenced();
            try
            {
                var renewed = await _key.Telemetry
                    .ObserveAsync("RenewLock", Name, () => _key.RenewAsync(_lockETag, _renewalCancellation.Token)).ConfigureAwait(false);
                if (renewed is not { } term)
                {
                    Cancel("the key that stores the lock has expired, or was deleted or replaced");
                    return;
                }

                ExtendLeaseIfStillHeld(term);
                failures = 0;
                delay = term.TimeUntilRenewal(_key.Now);
            }
            catch (Exception failure)
            {
                if (_renewalCancellation.IsCancellationRequested)
                {
                    return;
                }

                // Log the failure and retry. No failure, not even a disposed HttpClient, ends the lease early, because it remains valid
                // until its deadline.
                _key.Log.WarnRetryingLockRenewal(Name, failure);
                failures++;
                delay = Backoff.DelayAfterAttempts(failures);
            }
        }
    }

    /// <summary>Reports a lease that can no longer be disposed. It stays valid, because its holder may still be working.</summary>
    private void WarnOnceIfUnreferenced()
    {
        if (_handle is null || _handle.TryGetTarget(out _))
        {
            return;
        }

        _handle = null;
        _key.Log.WarnLeaseUnreferenced(Name);
    }

    private void ExtendLeaseIfStillHeld(LeaseTerm renewed)
    {
        lock (_lock)
        {
            // Never extend a lease whose deadline has passed. The holder may already have seen that it expired, even if the timer has not
            // fired yet.
            if (IsHeld)
            {
                _term = renewed;
            }
        }
    }

    /// <summary>
    /// Cancels the lease if it has expired. Otherwise, a renewal has moved the deadline, and the timer is set to the new one.
    /// </summary>
    private void OnDeadlineTimer()
    {
        lock (_lock)
        {
            if (IsHeld)
            {
                _deadlineTimer.Change(_term.TimeUntilDeadline(_key.Now), Timeout.InfiniteTimeSpan);
                return;
            }
        }

        Cancel(DeadlinePassedReason);
    }

    /// <summary>Cancels the holder's token and stops the renewals.</summary>
    /// <param name="lossReason">Why the lock is lost; null if the holder releases it.</param>
    private void Cancel(string? lossReason)
    {
        lock (_lock)
        {
            if (_holderCancellation.IsCancellationRequested)
            {
                return;
            }

            // Cancel with CancelAsync, which marks the token as cancelled immediately but runs the holder's callbacks on another thread.
            _cancellationCallbacks = _holderCancellation.CancelAsync();
        }

        _ = LogCallbackFailureAsync();
        _deadlineTimer.Dispose();
        _renewalCancellation.Cancel();
        if (lossReason is not null)
        {
            _key.Log.WarnLockLost(Name, lossReason);
        }
    }

    private async Task LogCallbackFailureAsync()
    {
        try
        {
            await _cancellationCallbacks.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _key.Log.WarnLeaseCallbackFailed(Name, failure);
        }
    }
}
