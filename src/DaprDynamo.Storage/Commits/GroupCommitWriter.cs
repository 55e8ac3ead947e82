using System.Threading.Channels;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Commits;

/// <summary>
/// A thread that writes. While one commit waits for the disk, changes gather; the next commit takes them all along,
/// so that under load many changes share the cost of one wait.
/// </summary>
/// <param name="name">What it writes to, for logs.</param>
/// <param name="session">What it writes to; disposed of when the writer has finished.</param>
/// <param name="options">How much may wait, and how much a commit takes along.</param>
/// <param name="time">Measures how long commits take.</param>
/// <param name="logger">Told when writes begin to fail, when they work again, and of slow ones.</param>
internal sealed class GroupCommitWriter<TSession>(string name, TSession session, SqliteStoreOptions options, TimeProvider time, ILogger logger)
    : IAsyncDisposable
    where TSession : IWriteSession
{
    private const int SlowCommitMs = 1000;

    private readonly Channel<PendingChange<TSession>> _waiting = Channel.CreateBounded<PendingChange<TSession>>(
        new BoundedChannelOptions(options.MaxWaitingChanges)
        {
            SingleReader = true,
            FullMode = BoundedChannelFullMode.Wait,
            // Whoever brings the first change wakes the thread, which is all that is done there.
            AllowSynchronousContinuations = true,
        });

    private readonly AutoResetEvent _awake = new(false);

    private readonly List<PendingChange<TSession>> _batch = new(options.MaxCommitChanges);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _commits;
    private bool _isFailing;
    private volatile bool _isClosing;

    /// <summary>How many transactions wrote something to disk.</summary>
    public long Commits => Interlocked.Read(ref _commits);

    /// <summary>What it writes to. Others may use what is said to be for them.</summary>
    public TSession Session => session;

    public void Start(string threadName) => new Thread(Run) { IsBackground = true, Name = threadName }.Start();

    /// <summary>Applies a change; completes when it is on disk, or has failed.</summary>
    public Task<StoredRecord?> WriteAsync(Func<TSession, StoredRecord?> apply, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<StoredRecord?>(cancellationToken);
        }

        var change = new PendingChange<TSession>(apply, cancellationToken);
        if (_waiting.Writer.TryWrite(change))
        {
            return cancellationToken.CanBeCanceled ? change.Done.WaitAsync(cancellationToken) : change.Done;
        }

        return Task.FromException<StoredRecord?>(_isClosing
            ? new ObjectDisposedException(name)
            : new StoreBusyException($"The write queue is full: {options.MaxWaitingChanges} changes are waiting. Try again shortly."));
    }

    /// <summary>Applies a change that answers nothing.</summary>
    public Task WriteAsync(Action<TSession> apply, CancellationToken cancellationToken) => WriteAsync(
        writeSession =>
        {
            apply(writeSession);
            return null;
        },
        cancellationToken);

    /// <summary>Takes no more changes, and ends when those in line are done and the session is closed.</summary>
    public ValueTask DisposeAsync()
    {
        _isClosing = true;
        _waiting.Writer.TryComplete();
        return new(_finished.Task);
    }

    private void Run()
    {
        try
        {
            while (WaitForChange())
            {
                session.Maintain(WriteBatch());
            }
        }
        finally
        {
            session.Dispose();
            _awake.Dispose();
            _finished.TrySetResult();
        }
    }

    /// <summary>Sleeps until a change waits; false when there will be none.</summary>
    private bool WaitForChange()
    {
        var wait = _waiting.Reader.WaitToReadAsync().AsTask();
        if (!wait.IsCompleted)
        {
            // Waiting for the task itself would spin first, and take the time of those who have work.
            wait.GetAwaiter().UnsafeOnCompleted(() => _awake.Set());
            _awake.WaitOne();
        }

        return wait.GetAwaiter().GetResult();
    }

    /// <summary>Writes what waits in one transaction.</summary>
    /// <returns>What it failed with; null when it did not.</returns>
    private Exception? WriteBatch()
    {
        var began = time.GetTimestamp();
        _batch.Clear();
        try
        {
            session.Begin();
            TakeWaiting();
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                // Others are about to bring more, and on few cores this thread would only be in their way.
                Thread.Yield();
                TakeWaiting();
            }

            session.Commit();
        }
        catch (Exception error)
        {
            return FailBatch(error);
        }

        if (session.HasWritten)
        {
            Interlocked.Increment(ref _commits);
            NoteSuccess(time.GetElapsedTime(began));
        }

        foreach (var change in _batch)
        {
            change.Complete();
        }

        _batch.Clear();
        return null;
    }

    private void TakeWaiting()
    {
        while (_batch.Count < options.MaxCommitChanges
            && session.WrittenSizeBytes < options.MaxCommitSizeBytes
            && _waiting.Reader.TryRead(out var change))
        {
            Apply(change);
        }
    }

    private void Apply(PendingChange<TSession> change)
    {
        if (change.IsGivenUp)
        {
            change.Cancel();
            return;
        }

        _batch.Add(change);
        try
        {
            change.Apply(session);
        }
        catch (Exception error) when (session.CanGoOnAfter(error))
        {
            change.FailAlone(session.FailureOf(error));
        }
    }

    private Exception FailBatch(Exception error)
    {
        try
        {
            session.Rollback();
        }
        catch (Exception second)
        {
            logger.LogError(second, "Failed to roll back a transaction in {File}", name);
        }

        // When not even the transaction could begin, whoever waits learns it now rather than waiting for a better disk.
        if (_batch.Count == 0)
        {
            while (_batch.Count < options.MaxCommitChanges && _waiting.Reader.TryRead(out var change))
            {
                _batch.Add(change);
            }
        }

        var failure = session.FailureOf(error);
        NoteFailure(failure);
        foreach (var change in _batch)
        {
            change.Fail(failure);
        }

        _batch.Clear();
        return failure;
    }

    // Once for each time it goes wrong, not for each of the thousands of changes that meet the same full disk.
    private void NoteFailure(Exception failure)
    {
        if (!_isFailing)
        {
            _isFailing = true;
            // What the port knows speaks for itself; where in the store it came up helps nobody.
            logger.LogError(failure is StoreException ? null : failure, "Writes are failing: {Reason}", failure.Message);
        }
    }

    private void NoteSuccess(TimeSpan took)
    {
        if (_isFailing)
        {
            _isFailing = false;
            logger.LogInformation("Writes to {File} are succeeding again", name);
        }

        if (took.TotalMilliseconds > SlowCommitMs)
        {
            logger.LogWarning("Slow disk: writing {Changes} changes to {File} took {TookMs} ms", _batch.Count, name, (long)took.TotalMilliseconds);
        }
    }
}
