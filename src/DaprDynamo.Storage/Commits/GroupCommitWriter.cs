using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Commits;

/// <summary>
/// A dedicated writer thread with group commit. Changes queue up while one commit waits for the disk, and the next commit writes them
/// together, so that many changes share one fsync.
/// </summary>
/// <param name="name">The file or directory that is written, for log messages.</param>
/// <param name="session">The session that runs the transactions. The writer disposes of it when it stops.</param>
/// <param name="options">The limits of the queue and of one commit.</param>
/// <param name="time">Measures how long commits take.</param>
/// <param name="logger">Receives slow commits, and the start and end of write failures.</param>
internal sealed class GroupCommitWriter<TSession>(
    string name, TSession session, SqliteStoreOptions options, TimeProvider time, ILogger logger)
    : IAsyncDisposable
    where TSession : IWriteSession
{
    private const int SlowCommitThresholdMs = 1000;

    private static readonly TimeSpan FullDiskLogInterval = TimeSpan.FromMinutes(1);

    private readonly Channel<IPendingChange<TSession>> _queue = Channel.CreateBounded<IPendingChange<TSession>>(
        new BoundedChannelOptions(options.WriteQueueCapacity)
        {
            SingleReader = true,
            FullMode = BoundedChannelFullMode.Wait,
            // Let the continuation run inline on the thread that enqueues a change. That is safe, because it only wakes the writer thread.
            AllowSynchronousContinuations = true,
        });

    private readonly AutoResetEvent _wakeUp = new(false);

    private readonly List<IPendingChange<TSession>> _batch = new(options.MaxCommitChanges);
    private readonly TaskCompletionSource _writerThreadExited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _commitCount;
    private long? _fullDiskLoggedAt;
    private bool _areWritesFailing;
    private volatile bool _isClosing;

    /// <summary>The number of committed transactions that wrote data.</summary>
    public long CommitCount => Interlocked.Read(ref _commitCount);

    /// <summary>
    /// The session on which the writer thread runs its transactions. Other threads may use only the session's members that are documented
    /// as thread-safe.
    /// </summary>
    public TSession Session => session;

    public void Start(string threadName) => new Thread(Run) { IsBackground = true, Name = threadName }.Start();

    /// <summary>
    /// Queues a function that the writer thread runs inside a transaction. The task completes with its result once the transaction is
    /// durable, or fails if the function or the transaction fails. The function may run again after a rollback.
    /// </summary>
    public Task<TResult> WriteAsync<TResult>(Func<TSession, TResult> apply, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<TResult>(cancellationToken);
        }

        var completion = Enqueue(apply, static (session, apply) => apply(session), cancellationToken);
        return cancellationToken.CanBeCanceled ? completion.WaitAsync(cancellationToken) : completion;
    }

    /// <summary>
    /// Queues an action that the writer thread runs inside a transaction. The task completes once the transaction is durable.
    /// </summary>
    public Task WriteAsync(Action<TSession> apply, CancellationToken cancellationToken) => WriteAsync<object?>(
        writeSession =>
        {
            apply(writeSession);
            return null;
        },
        cancellationToken);

    /// <summary>Like the other overloads, for a frequent action that needs no closure.</summary>
    public Task WriteAsync<TState>(TState state, Action<TSession, TState> apply) => Enqueue(
        (state, apply),
        static (session, queued) =>
        {
            queued.apply(session, queued.state);
            return true;
        },
        CancellationToken.None);

    /// <summary>
    /// Stops accepting writes. The task completes when all queued writes have finished and the storage session is closed.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        _isClosing = true;
        _queue.Writer.TryComplete();
        return new(_writerThreadExited.Task);
    }

    private Task<TResult> Enqueue<TState, TResult>(TState state, Func<TSession, TState, TResult> apply, CancellationToken cancellationToken)
    {
        var change = new PendingChange<TSession, TState, TResult>(state, apply, cancellationToken);
        var isQueued = _queue.Writer.TryWrite(change);
        return isQueued ? change.Task : Task.FromException<TResult>(_isClosing
            ? new ObjectDisposedException(name)
            : new StoreBusyException($"The write queue is full: {options.WriteQueueCapacity} changes are waiting. Try again shortly."));
    }

    private void Run()
    {
        try
        {
            Action wakeUp = () => _wakeUp.Set();
            while (WaitForQueuedChange(wakeUp))
            {
                WriteBatch(retried: null);
            }
        }
        finally
        {
            session.Dispose();
            _wakeUp.Dispose();
            _writerThreadExited.TrySetResult();
        }
    }

    /// <summary>Blocks until a write operation is queued. Returns false when the queue is closed and empty.</summary>
    [SuppressMessage("Reliability", "CA2012", Justification = "It blocks until the wait has completed. A task would be allocated.")]
    private bool WaitForQueuedChange(Action wakeUp)
    {
        var wait = _queue.Reader.WaitToReadAsync();
        if (!wait.IsCompleted)
        {
            // Block on an event, because Task.Wait spins first and takes CPU time from threads that have work.
            wait.GetAwaiter().UnsafeOnCompleted(wakeUp);
            _wakeUp.WaitOne();
        }

        return wait.GetAwaiter().GetResult();
    }

    /// <summary>Writes changes in one transaction, and then runs the session's maintenance.</summary>
    /// <param name="retried">The only change to write, after its first transaction has failed; null to write the queued changes.</param>
    private void WriteBatch(IPendingChange<TSession>? retried)
    {
        var startedAt = time.GetTimestamp();
        _batch.Clear();
        try
        {
            session.Begin();
            ApplyChanges(retried);
            session.Commit();
        }
        catch (Exception error)
        {
            Rollback();
            if (retried is null && _batch.Count > 0 && session.ShouldRetrySeparately(error, _batch.Count))
            {
                RetrySeparately(error);
            }
            else
            {
                FailBatch(error, retried);
            }

            return;
        }

        if (session.HasWritten)
        {
            Interlocked.Increment(ref _commitCount);
            LogSuccess(time.GetElapsedTime(startedAt));
        }

        foreach (var change in _batch)
        {
            change.Complete();
        }

        _batch.Clear();
        session.RunMaintenance(failure: null);
    }

    private void ApplyChanges(IPendingChange<TSession>? retried)
    {
        if (retried is not null)
        {
            Apply(retried);
            return;
        }

        ApplyQueuedChanges();
        if (ThreadPool.PendingWorkItemCount > 0)
        {
            // Yield the CPU to the pending thread pool work items. They will probably queue more writes, which can then share this commit.
            Thread.Yield();
            ApplyQueuedChanges();
        }
    }

    private void ApplyQueuedChanges()
    {
        while (_batch.Count < options.MaxCommitChanges
            && session.WrittenSizeBytes < options.MaxCommitSizeBytes
            && _queue.Reader.TryRead(out var change))
        {
            Apply(change);
        }
    }

    private void Apply(IPendingChange<TSession> change)
    {
        if (change.IsCancelled)
        {
            change.Cancel();
            return;
        }

        _batch.Add(change);
        session.BeginOperation();
        try
        {
            change.Apply(session);
        }
        catch (Exception error) when (session.CanContinueAfter(error))
        {
            change.SetOperationError(session.TranslateError(error));
        }
    }

    private void Rollback()
    {
        try
        {
            session.Rollback();
        }
        catch (Exception rollbackError)
        {
            logger.LogError(rollbackError, "Failed to roll back a transaction in {File}", name);
        }
    }

    // Runs each change of a failed transaction in its own transaction, in the same order, so that only the change at fault fails.
    private void RetrySeparately(Exception error)
    {
        session.RunMaintenance(session.TranslateError(error));
        foreach (var change in _batch.ToArray())
        {
            WriteBatch(change);
        }
    }

    private void FailBatch(Exception error, IPendingChange<TSession>? retried)
    {
        // If the transaction failed before it ran any write, fail the waiting writes now, so that they do not wait on a failing disk.
        if (_batch.Count == 0 && retried is not null)
        {
            _batch.Add(retried);
        }
        else if (_batch.Count == 0)
        {
            while (_batch.Count < options.MaxCommitChanges && _queue.Reader.TryRead(out var change))
            {
                _batch.Add(change);
            }
        }

        var failure = session.TranslateError(error);
        LogFailure(failure);
        foreach (var change in _batch)
        {
            change.Fail(failure);
        }

        _batch.Clear();
        session.RunMaintenance(failure);
    }

    // Logs a write failure, unless the previous commit also failed. On a full disk, small commits keep succeeding between the failed ones,
    // which would log thousands of identical errors.
    private void LogFailure(Exception failure)
    {
        var isDiskFull = failure is StoreFullException;
        var isRepeated = isDiskFull && _fullDiskLoggedAt is { } loggedAt && time.GetElapsedTime(loggedAt) < FullDiskLogInterval;
        if (!_areWritesFailing && !isRepeated)
        {
            _areWritesFailing = true;
            _fullDiskLoggedAt = isDiskFull ? time.GetTimestamp() : _fullDiskLoggedAt;

            // Log a StoreException without its stack trace, because its message already explains the cause.
            logger.LogError(failure is StoreException ? null : failure, "Writes are failing: {Reason}", failure.Message);
        }
    }

    private void LogSuccess(TimeSpan duration)
    {
        if (_areWritesFailing)
        {
            _areWritesFailing = false;
            logger.LogInformation("Writes to {File} are succeeding again", name);
        }

        if (duration.TotalMilliseconds > SlowCommitThresholdMs)
        {
            logger.LogWarning("Slow disk: writing {Changes} changes to {File} took {TookMs} ms",
                _batch.Count, name, (long)duration.TotalMilliseconds);
        }
    }
}
