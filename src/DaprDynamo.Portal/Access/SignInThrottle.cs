namespace DaprDynamo.Portal.Access;

/// <summary>
/// Throttles token guessing per client address. After five consecutive failures, each attempt is delayed by one second, and the delay
/// doubles with every further failure, up to four seconds. Concurrent attempts are delayed sequentially, so parallel guessing is no faster.
/// An attempt with a valid token is delayed too, because a fast response would reveal the token. It is never locked out, because a
/// legitimate user may share an address with the guesser. The count resets after an hour without failures.
/// <para>
/// A token that is too long to guess is neither delayed nor counted, so an application with a revoked token does not slow down others.
/// </para>
/// </summary>
internal sealed class SignInThrottle(TimeProvider time)
{
    internal const int MinUnguessableLength = 16;

    internal const int MaxTrackedAddresses = 10_000;

    /// <summary>The maximum number of queued attempts per address. Further attempts are rejected unchecked.</summary>
    internal const int MaxQueuedAttemptsPerAddress = 10;

    internal static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(4);

    private const int MaxUndelayedFailures = 5;
    private static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailureCountResetTime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, AddressState> _addresses = new(StringComparer.Ordinal);

    internal static bool IsGuessable(string token) => token.Length < MinUnguessableLength;

    /// <summary>Waits until the next attempt from an address may be checked.</summary>
    /// <returns>False if too many attempts from the address are already queued.</returns>
    internal async Task<bool> WaitAsync(string address, string token, CancellationToken cancellationToken)
    {
        if (!IsGuessable(token))
        {
            return true;
        }

        AddressState? state;
        TimeSpan wait;
        lock (_lock)
        {
            wait = GetDelay(address);
            if (wait == TimeSpan.Zero)
            {
                return true;
            }

            state = _addresses[address];
            if (state.WaitingAttemptCount == MaxQueuedAttemptsPerAddress)
            {
                return false;
            }

            state.WaitingAttemptCount++;
            var now = time.GetUtcNow();
            state.LastQueuedAttemptDueAt = (state.LastQueuedAttemptDueAt > now ? state.LastQueuedAttemptDueAt : now) + wait;
            wait = state.LastQueuedAttemptDueAt - now;
        }

        try
        {
            await Task.Delay(wait, time, cancellationToken);
            return true;
        }
        finally
        {
            lock (_lock)
            {
                state.WaitingAttemptCount--;
            }
        }
    }

    /// <summary>Returns the delay for the next attempt from an address.</summary>
    internal TimeSpan GetDelay(string address)
    {
        lock (_lock)
        {
            if (!_addresses.TryGetValue(address, out var state) || IsExpired(state) || state.Failures < MaxUndelayedFailures)
            {
                return TimeSpan.Zero;
            }

            var doublings = Math.Min(10, state.Failures - MaxUndelayedFailures);
            return TimeSpan.FromTicks(Math.Min(MaxDelay.Ticks, InitialDelay.Ticks << doublings));
        }
    }

    /// <summary>Records an attempt with an invalid token.</summary>
    internal void RecordFailure(string address, string token)
    {
        if (!IsGuessable(token))
        {
            return;
        }

        lock (_lock)
        {
            if (!_addresses.TryGetValue(address, out var state))
            {
                if (_addresses.Count >= MaxTrackedAddresses)
                {
                    // Bound the memory by evicting the address with the oldest failure. Addresses that keep failing stay throttled.
                    _addresses.Remove(_addresses.MinBy(entry => entry.Value.LastFailedAt).Key);
                }

                state = new AddressState();
                _addresses[address] = state;
            }

            state.Failures = IsExpired(state) ? 1 : state.Failures + 1;
            state.LastFailedAt = time.GetUtcNow();
        }
    }

    /// <summary>Resets an address's failure count after a successful attempt.</summary>
    internal void RecordSuccess(string address)
    {
        lock (_lock)
        {
            _addresses.Remove(address);
        }
    }

    private bool IsExpired(AddressState state) => time.GetUtcNow() - state.LastFailedAt >= FailureCountResetTime;

    private sealed class AddressState
    {
        internal int Failures { get; set; }

        internal DateTimeOffset LastFailedAt { get; set; }

        internal int WaitingAttemptCount { get; set; }

        /// <summary>
        /// When the token of the last queued attempt from this address will be checked. Further attempts are scheduled after it.
        /// </summary>
        internal DateTimeOffset LastQueuedAttemptDueAt { get; set; }
    }
}
