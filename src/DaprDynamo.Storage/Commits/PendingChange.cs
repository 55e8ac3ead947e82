namespace DaprDynamo.Storage.Commits;

/// <summary>
/// A write operation that waits in the group commit queue. This interface hides the type of its result from the writer thread.
/// </summary>
internal interface IPendingChange<in TSession>
{
    /// <summary>Whether the caller has cancelled this queued write.</summary>
    bool IsCancelled { get; }

    /// <summary>
    /// Runs the queued write in the session's transaction. The caller receives the result only when <see cref="Complete"/> is called.
    /// After a rollback, the write may run again, which replaces its earlier result or error.
    /// </summary>
    void Apply(TSession session);

    /// <summary>
    /// Stores an error that affects only this queued write, which failed before it wrote anything. The other writes in the transaction can
    /// still commit.
    /// </summary>
    void SetOperationError(Exception error);

    /// <summary>
    /// Completes the caller's task after the transaction has committed: with the result, or with the error from
    /// <see cref="SetOperationError"/>.
    /// </summary>
    void Complete();

    /// <summary>
    /// Fails the caller's task after the transaction has failed: with the error from <see cref="SetOperationError"/> if there is one,
    /// otherwise with the transaction's error.
    /// </summary>
    void Fail(Exception error);

    /// <summary>
    /// Marks the caller's task as cancelled. The writer calls this instead of <see cref="Apply"/> if the caller cancelled while the write
    /// was queued.
    /// </summary>
    void Cancel();
}

/// <summary>
/// A write operation that waits in the group commit queue, and its result. The caller gets the result only after the transaction commits,
/// because the operation may have read uncommitted writes of the same transaction.
/// </summary>
/// <remarks>Continuations run asynchronously, so that callers do not delay the writer thread's next batch.</remarks>
internal sealed class PendingChange<TSession, TState, TResult>(
    TState state, Func<TSession, TState, TResult> apply, CancellationToken cancellationToken)
    : TaskCompletionSource<TResult>(TaskCreationOptions.RunContinuationsAsynchronously), IPendingChange<TSession>
{
    private TResult? _result;
    private Exception? _operationError;

    /// <inheritdoc/>
    public bool IsCancelled => cancellationToken.IsCancellationRequested;

    public void Apply(TSession session)
    {
        _operationError = null;
        _result = apply(session, state);
    }

    /// <inheritdoc/>
    public void SetOperationError(Exception error) => _operationError = error;

    /// <inheritdoc/>
    public void Complete()
    {
        if (_operationError is null)
        {
            TrySetResult(_result!);
        }
        else
        {
            Fail(_operationError);
        }
    }

    /// <inheritdoc/>
    public void Fail(Exception error)
    {
        TrySetException(_operationError ?? error);
        // Mark the exception as observed. A caller that has cancelled no longer awaits this task, so .NET would otherwise raise
        // UnobservedTaskException.
        _ = Task.Exception;
    }

    /// <inheritdoc/>
    public void Cancel() => TrySetCanceled(cancellationToken);
}
