namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// An asynchronous auto-reset event: a signal that is raised while no task waits is kept for the next wait. Only one task may wait at a
/// time. Each wait uses a one-shot timer, so a long wait costs no polling.
/// </summary>
internal sealed class AsyncAutoResetEvent
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _waiter;
    private bool _isRaised;

    /// <summary>Wakes the waiting task. If there is none, the next wait completes immediately.</summary>
    internal void Raise()
    {
        TaskCompletionSource? waiter;
        lock (_lock)
        {
            waiter = _waiter;
            _waiter = null;
            _isRaised = waiter is null;
        }

        waiter?.TrySetResult();
    }

    /// <summary>Completes when the signal has been raised since the previous wait, or the timeout has elapsed.</summary>
    /// <param name="time">Provides the timer.</param>
    /// <returns>True if the signal was raised; false after a timeout.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    internal async Task<bool> WaitAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_isRaised)
            {
                _isRaised = false;
                return true;
            }

            _waiter = waiter;
        }

        using (cancellationToken.UnsafeRegister(static waiter => ((TaskCompletionSource)waiter!).TrySetResult(), waiter))
        {
            using var timer = time.CreateTimer(
                static waiter => ((TaskCompletionSource)waiter!).TrySetResult(), waiter, timeout, Timeout.InfiniteTimeSpan);
            await waiter.Task;
        }

        cancellationToken.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_waiter is null)
            {
                return true;
            }

            _waiter = null;
            return false;
        }
    }
}
