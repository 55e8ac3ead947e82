namespace DaprDynamo.Client.Http;

/// <summary>
/// The system clock, with one-shot timers that fire even if all pool threads are blocked. One thread, which ends when it is idle, waits
/// for all timers. Few of them fire, so each callback gets a new thread, where it may take any time. Thread-safe.
/// </summary>
internal sealed class OwnThreadTimeProvider : TimeProvider
{
    // The thread looks for new timers at this interval, so that a call does not pay for waking it.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<OneShotTimer, long> _dueTimestamps = [];
    private long _scheduledAt;
    private bool _isRunning;

    internal static OwnThreadTimeProvider Instance { get; } = new();

    /// <exception cref="NotSupportedException">The timer is periodic.</exception>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShotTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private void Schedule(OneShotTimer timer, TimeSpan dueTime)
    {
        lock (_lock)
        {
            if (dueTime == Timeout.InfiniteTimeSpan)
            {
                _dueTimestamps.Remove(timer);
                return;
            }

            _scheduledAt = GetTimestamp();
            _dueTimestamps[timer] = _scheduledAt + (long)(dueTime.TotalSeconds * TimestampFrequency);
            if (!_isRunning)
            {
                StartThread(FireUntilIdle);
                _isRunning = true;
            }
        }
    }

    private void FireUntilIdle()
    {
        while (true)
        {
            Thread.Sleep(Resolution);
            lock (_lock)
            {
                var now = GetTimestamp();
                foreach (var (timer, _) in _dueTimestamps.Where(entry => entry.Value <= now).ToList())
                {
                    _dueTimestamps.Remove(timer);
                    StartThread(timer.Fire);
                }

                if (_dueTimestamps.Count == 0 && GetElapsedTime(_scheduledAt, now) > MaxIdleTime)
                {
                    _isRunning = false;
                    return;
                }
            }
        }
    }

    private static void StartThread(ThreadStart start) =>
        new Thread(start) { IsBackground = true, Name = "DaprDynamo timer" }.UnsafeStart();

    private sealed class OneShotTimer(OwnThreadTimeProvider owner, TimerCallback callback, object? state) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (period > TimeSpan.Zero)
            {
                throw new NotSupportedException("The timer cannot be periodic.");
            }

            owner.Schedule(this, dueTime);
            return true;
        }

        public void Dispose() => owner.Schedule(this, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        internal void Fire() => callback(state);
    }
}
