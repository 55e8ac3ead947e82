namespace DaprDynamo.Storage.Database;

/// <summary>
/// A fixed pool of SQLite read connections, each with its own thread. Reads run concurrently and never block the caller on the disk, which
/// matters because the caller may be a thread pool thread or the loop that receives a peer's requests.
/// </summary>
internal sealed class ReadPool : IThreadPoolWorkItem, IAsyncDisposable
{
    // The reads that wait for a thread. This object is also the lock that guards the queue and the flags. Idle threads block on it in
    // Monitor.Wait, which uses no CPU.
    private readonly Queue<QueuedRead> _queue = new();
    private readonly StoreExceptionFactory _exceptions;
    private readonly TaskCompletionSource _allThreadsExited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _runningThreadCount;
    private int _waitingThreadCount;
    private bool _isClosed;
    private bool _isWakeUpScheduled;

    public ReadPool(IReadOnlyCollection<ReadSession> sessions, StoreExceptionFactory exceptions)
    {
        _exceptions = exceptions;
        _runningThreadCount = sessions.Count;
        foreach (var session in sessions)
        {
            new Thread(() => Run(session)) { IsBackground = true, Name = "database reader" }.Start();
        }
    }

    /// <summary>Whether a read is queued or running.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_queue)
            {
                return _queue.Count > 0 || _waitingThreadCount < _runningThreadCount;
            }
        }
    }

    /// <summary>Queues a read. SQLite errors fail the task as store exceptions.</summary>
    public ValueTask<T> ReadAsync<T>(Func<ReadSession, T> read, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<T>(cancellationToken);
        }

        var pending = new QueuedRead<T>(read, cancellationToken);
        lock (_queue)
        {
            if (_isClosed)
            {
                return ValueTask.FromException<T>(new ObjectDisposedException(nameof(SqliteRecordStore)));
            }

            _queue.Enqueue(pending);
            ScheduleWakeUp();
        }

        return new(cancellationToken.CanBeCanceled ? pending.Done.WaitAsync(cancellationToken) : pending.Done);
    }

    /// <summary>Fails the queued reads, waits for the running ones, and closes the connections.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_queue)
        {
            _isClosed = true;
            while (_queue.TryDequeue(out var read))
            {
                read.Fail(new ObjectDisposedException(nameof(SqliteRecordStore)));
            }

            Monitor.PulseAll(_queue);
        }

        return new(_allThreadsExited.Task);
    }

    /// <summary>Wakes one idle thread for each waiting read.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        lock (_queue)
        {
            _isWakeUpScheduled = false;
            for (var i = Math.Min(_queue.Count, _runningThreadCount); i > 0; i--)
            {
                Monitor.Pulse(_queue);
            }
        }
    }

    // Wakes the threads only after the thread pool's pending work, which will probably queue more reads. A thread switch costs more than a
    // read from the operating system's cache, so those reads should share one. The caller must hold the lock.
    private void ScheduleWakeUp()
    {
        if (!_isWakeUpScheduled)
        {
            _isWakeUpScheduled = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    private void Run(ReadSession session)
    {
        while (WaitForNextRead() is { } read)
        {
            read.Run(session, _exceptions);
        }

        session.Dispose();
        if (Interlocked.Decrement(ref _runningThreadCount) == 0)
        {
            _allThreadsExited.SetResult();
        }
    }

    private QueuedRead? WaitForNextRead()
    {
        lock (_queue)
        {
            while (!_isClosed)
            {
                if (_queue.TryDequeue(out var read))
                {
                    return read;
                }

                _waitingThreadCount++;
                Monitor.Wait(_queue);
                _waitingThreadCount--;
            }

            return null;
        }
    }

    private abstract class QueuedRead
    {
        public abstract void Run(ReadSession session, StoreExceptionFactory exceptions);

        public abstract void Fail(Exception error);
    }

    private sealed class QueuedRead<T>(Func<ReadSession, T> read, CancellationToken cancellationToken) : QueuedRead
    {
        private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Done => _done.Task;

        public override void Run(ReadSession session, StoreExceptionFactory exceptions)
        {
            try
            {
                cancellationToken.ThrowIfCancellationRequested();
                _done.SetResult(read(session));
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                _done.SetCanceled(cancellationToken);
            }
            catch (Exception error)
            {
                Fail(exceptions.Translate(error));
            }
        }

        public override void Fail(Exception error)
        {
            _done.SetException(error);
            // Mark the exception as observed. A caller that has cancelled no longer awaits this task, so .NET would otherwise raise
            // UnobservedTaskException.
            _ = _done.Task.Exception;
        }
    }
}
