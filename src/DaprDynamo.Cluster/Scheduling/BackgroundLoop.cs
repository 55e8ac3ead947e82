using System.Runtime.CompilerServices;

namespace DaprDynamo.Cluster.Scheduling;

/// <summary>The state of a <see cref="BackgroundLoop"/> at one moment.</summary>
/// <param name="LastPassAt">When the loop last completed a pass; null if it has completed none.</param>
/// <param name="FailureCount">The passes that have failed since then.</param>
public sealed record LoopStatus(string Name, DateTimeOffset? LastPassAt, long FailureCount, bool IsStuck, bool IsFailing);

/// <summary>
/// Tracks the passes of one named loop. The loop counts as working unless it awaits one of the methods here.
/// Durations are sums of <see cref="Sample"/> intervals and not clock readings, so that a frozen process does not look stuck. Thread-safe.
/// </summary>
public sealed class BackgroundLoop(string name, TimeProvider time)
{
    /// <summary>How long a pass may run without progress. It far exceeds the timeout of any request to a peer.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromMinutes(5);

    private const int MinFailures = 3;

    /// <summary>How long failures must continue, and how long a pass must then run without one to count as a recovery.</summary>
    private static readonly TimeSpan FailurePeriod = TimeSpan.FromMinutes(1);

    private static readonly AsyncLocal<BackgroundLoop?> Current = new();

    private readonly Lock _lock = new();
    private bool _isWorking;
    private bool _hasLastingFailures;
    private long _failureCount;
    private DateTimeOffset? _lastPassAt;
    private TimeSpan _sampledTime;
    private TimeSpan _passBeganAt;
    private TimeSpan _progressedAt;
    private TimeSpan _firstFailedAt;

    /// <summary>Waits for work, for any length of time. The next pass begins when the wait ends.</summary>
    public IdleWait IdleAsync(Task wait)
    {
        SetWorking(false);
        return new(this, wait.GetAwaiter());
    }

    /// <summary>Waits for an item of work, for any length of time.</summary>
    public async ValueTask<T> IdleAsync<T>(ValueTask<T> wait)
    {
        SetWorking(false);
        var item = await wait;
        SetWorking(true);
        return item;
    }

    /// <summary>Waits for the time of the next pass.</summary>
    public IdleWait DelayAsync(TimeSpan delay, CancellationToken stopping) => IdleAsync(Task.Delay(delay, time, stopping));

    public void CompletePass()
    {
        lock (_lock)
        {
            _lastPassAt = time.GetUtcNow();
            _progressedAt = _sampledTime;
            _failureCount = 0;
            _hasLastingFailures = false;
        }
    }

    /// <summary>Counts a failed pass. A loop calls it only for a failure that it catches itself.</summary>
    public void FailPass()
    {
        lock (_lock)
        {
            _firstFailedAt = _failureCount == 0 ? _sampledTime : _firstFailedAt;
            _failureCount++;
            _hasLastingFailures = _failureCount >= MinFailures && _sampledTime - _firstFailedAt >= FailurePeriod;
        }
    }

    /// <summary>
    /// Records that the loop for which the caller runs, if any, is advancing. Every disk call, peer request and throttled step does so when
    /// it ends, so a long pass such as a transfer needs no code for it.
    /// </summary>
    internal static void ReportProgress()
    {
        if (Current.Value is { } loop)
        {
            lock (loop._lock)
            {
                loop._progressedAt = loop._sampledTime;
            }
        }
    }

    /// <summary>Directs <see cref="ReportProgress"/> to this loop, for the calling asynchronous method and all that it starts.</summary>
    internal void MakeCurrent() => Current.Value = this;

    internal void SetWorking(bool isWorking)
    {
        lock (_lock)
        {
            _isWorking = isWorking;
            _passBeganAt = _sampledTime;
            _progressedAt = _sampledTime;
        }
    }

    internal void Sample(TimeSpan interval)
    {
        lock (_lock)
        {
            _sampledTime += interval;
        }
    }

    internal LoopStatus Read()
    {
        lock (_lock)
        {
            var isStuck = _isWorking && _sampledTime - _progressedAt >= StuckAfter;
            var isInLongPass = _isWorking && _sampledTime - _passBeganAt >= FailurePeriod;
            return new(name, _lastPassAt, _failureCount, isStuck, IsFailing: _hasLastingFailures && !isInLongPass);
        }
    }

    /// <summary>Awaits a task, and then marks its loop as working. An async method would allocate in every pass of an idle node.</summary>
    public readonly struct IdleWait(BackgroundLoop loop, TaskAwaiter wait) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => wait.IsCompleted;

        public IdleWait GetAwaiter() => this;

        public void OnCompleted(Action continuation) => wait.OnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => wait.UnsafeOnCompleted(continuation);

        public void GetResult()
        {
            loop.SetWorking(true);
            wait.GetResult();
        }
    }
}
