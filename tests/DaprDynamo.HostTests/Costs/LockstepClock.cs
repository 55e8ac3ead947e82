namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// The clock of the metered stores, which makes group commit repeatable. A store's writer thread reads the timestamp before it collects the
/// changes of a commit, and again before it acknowledges them. This clock blocks the thread there until nothing else can make progress, so
/// that a commit includes every change that could join it. Writer threads continue in the order of their arrival, so that no replica falls
/// behind and combines two steps of a protocol in one commit.
/// </summary>
/// <param name="time">The source of the time.</param>
/// <param name="mayContinue">Whether all work has finished that does not depend on a writer thread.</param>
internal sealed class LockstepClock(TimeProvider time, Func<bool> mayContinue) : TimeProvider
{
    private readonly int _creatingThreadId = Environment.CurrentManagedThreadId;
    private readonly Queue<int> _waitingThreadIds = new();
    private volatile bool _isEnabled;

    /// <summary>Whether the clock blocks writer threads.</summary>
    internal bool IsEnabled
    {
        get => _isEnabled;
        set => _isEnabled = value;
    }

    internal bool IsBlockingWriter
    {
        get
        {
            lock (_waitingThreadIds)
            {
                return _waitingThreadIds.Count > 0;
            }
        }
    }

    public override long TimestampFrequency => time.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);

    public override long GetTimestamp()
    {
        var threadId = Environment.CurrentManagedThreadId;
        var isWriterThread = !Thread.CurrentThread.IsThreadPoolThread && threadId != _creatingThreadId;
        if (isWriterThread && IsEnabled)
        {
            WaitForTurn(threadId);
            SpinWait.SpinUntil(mayContinue);
            EndTurn();
        }

        return time.GetTimestamp();
    }

    private void WaitForTurn(int threadId)
    {
        lock (_waitingThreadIds)
        {
            _waitingThreadIds.Enqueue(threadId);
            while (_waitingThreadIds.Peek() != threadId)
            {
                Monitor.Wait(_waitingThreadIds);
            }
        }
    }

    private void EndTurn()
    {
        lock (_waitingThreadIds)
        {
            _waitingThreadIds.Dequeue();
            Monitor.PulseAll(_waitingThreadIds);
        }
    }
}
