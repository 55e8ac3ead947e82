namespace DaprDynamo.Cluster.Scheduling;

/// <summary>Lets a coordinator wait until any of its pending requests completes. Only one task may wait at a time.</summary>
internal sealed class ResponseSignal
{
    private readonly SharedTimer _timer;
    private readonly Lock _lock = new();
    private readonly Action _raiseSignalCallback;
    private TaskCompletionSource? _waiter;
    private bool _isRaised;

    internal ResponseSignal(SharedTimer timer)
    {
        _timer = timer;
        _raiseSignalCallback = Raise;
    }

    /// <summary>Waits until a task has completed or the deadline has passed.</summary>
    internal static async Task WaitForAsync(Task task, Deadline deadline, SharedTimer timer)
    {
        var signal = new ResponseSignal(timer);
        signal.RaiseOnCompletion(task);
        if (!task.IsCompleted)
        {
            await signal.WaitAsync(deadline);
        }
    }

    /// <summary>
    /// Arranges for the signal to be raised when a request completes. It does nothing for a request that has already completed, so check
    /// for responses before waiting.
    /// </summary>
    internal void RaiseOnCompletion(Task response)
    {
        if (!response.IsCompleted)
        {
            response.GetAwaiter().UnsafeOnCompleted(_raiseSignalCallback);
        }
    }

    /// <summary>Arranges for the signal to be raised when a token is cancelled, until the result is disposed.</summary>
    internal CancellationTokenRegistration RaiseOnCancellation(CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(static signal => ((ResponseSignal)signal!).Raise(), this);

    /// <summary>
    /// Completes when the signal has been raised since the previous wait, or the deadline has passed. Spurious wake-ups occur, so the
    /// caller must check its condition again.
    /// </summary>
    internal Task WaitAsync(Deadline deadline)
    {
        TaskCompletionSource waiter;
        lock (_lock)
        {
            if (_isRaised)
            {
                _isRaised = false;
                return Task.CompletedTask;
            }

            waiter = new TaskCompletionSource();
            _waiter = waiter;
        }

        if (deadline != Deadline.Never)
        {
            _timer.CompleteAt(deadline, waiter);
        }

        return waiter.Task;
    }

    private void Raise()
    {
        TaskCompletionSource? waiter;
        lock (_lock)
        {
            waiter = _waiter;
            _waiter = null;
            _isRaised = true;
        }

        waiter?.TrySetResult();
    }
}
