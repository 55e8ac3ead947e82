namespace DaprDynamo.Client.Watches;

/// <summary>
/// The keys that a watch has reported and a follower has yet to read, each with its last event, oldest first. Thread-safe.
/// </summary>
internal sealed class UnreadChanges(TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ChangedKey> _due = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();
    private readonly Dictionary<string, ChangedKey> _deferred = new(StringComparer.Ordinal);
    private long _firstDeferredAt;
    private TaskCompletionSource? _waiter;
    private volatile bool _hasEnded;

    /// <summary>Whether the watch has ended, so that later changes are missing.</summary>
    internal bool HasEnded => _hasEnded;

    /// <returns>The number of unread keys.</returns>
    internal int Add(ChangedKey change)
    {
        lock (_due)
        {
            _deferred.Remove(change.Key);
            Enqueue(change);
            _waiter?.TrySetResult();
            return _due.Count + _deferred.Count;
        }
    }

    /// <summary>Returns a key that was taken, so that it is read again in a moment. A later event of the key takes precedence.</summary>
    internal void Defer(ChangedKey change)
    {
        lock (_due)
        {
            if (!_due.ContainsKey(change.Key))
            {
                _firstDeferredAt = _deferred.Count == 0 ? time.GetTimestamp() : _firstDeferredAt;
                _deferred[change.Key] = change;
            }
        }
    }

    internal void End()
    {
        lock (_due)
        {
            _hasEnded = true;
            _waiter?.TrySetResult();
        }
    }

    /// <summary>Waits until a key is due or the watch has ended, and removes the oldest keys.</summary>
    /// <returns>The last event of each key; possibly none.</returns>
    internal async Task<List<ChangedKey>> TakeAsync(int maxCount, CancellationToken cancellationToken)
    {
        await WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        lock (_due)
        {
            if (time.GetElapsedTime(_firstDeferredAt) >= RetryDelay)
            {
                _deferred.Values.ToList().ForEach(Enqueue);
                _deferred.Clear();
            }

            var taken = new List<ChangedKey>();
            while (taken.Count < maxCount && _order.TryDequeue(out var key))
            {
                taken.Add(_due[key]);
                _due.Remove(key);
            }

            return taken;
        }
    }

    private Task WaitAsync(CancellationToken cancellationToken)
    {
        lock (_due)
        {
            if (_due.Count > 0 || _hasEnded)
            {
                return Task.CompletedTask;
            }

            _waiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiter.Task.WaitAsync(_deferred.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan, time, cancellationToken);
        }
    }

    private void Enqueue(ChangedKey change)
    {
        if (!_due.ContainsKey(change.Key))
        {
            _order.Enqueue(change.Key);
        }

        _due[change.Key] = change;
    }
}
