namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// Implements the timeouts of many waits with a single timer. Most waits complete long before their deadline, so a timer for each would
/// be wasteful. The timer ticks every 10 ms, and only while waits are registered.
/// </summary>
internal sealed class SharedTimer
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private readonly List<(Deadline Until, TaskCompletionSource Wait)> _waits = [];

    internal SharedTimer(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(
            static self => ((SharedTimer)self!).CompleteOverdueWaiters(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Completes a wait at its deadline or up to one tick later, unless it has already completed.</summary>
    internal void CompleteAt(Deadline deadline, TaskCompletionSource wait)
    {
        lock (_lock)
        {
            _waits.Add((deadline, wait));
            if (_waits.Count == 1)
            {
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void CompleteOverdueWaiters()
    {
        List<TaskCompletionSource> overdue = [];
        lock (_lock)
        {
            var pendingCount = 0;
            for (var i = 0; i < _waits.Count; i++)
            {
                var (deadline, wait) = _waits[i];
                if (wait.Task.IsCompleted)
                {
                    continue;
                }

                if (deadline.HasPassed(_time))
                {
                    overdue.Add(wait);
                }
                else
                {
                    _waits[pendingCount] = _waits[i];
                    pendingCount++;
                }
            }

            _waits.RemoveRange(pendingCount, _waits.Count - pendingCount);
            if (_waits.Count > 0)
            {
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
            }
        }

        overdue.ForEach(static wait => wait.TrySetResult());
    }
}
