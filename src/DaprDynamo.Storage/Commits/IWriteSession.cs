namespace DaprDynamo.Storage.Commits;

/// <summary>
/// A transactional store that a <see cref="GroupCommitWriter{TSession}"/> writes to. The writer runs one transaction at a time, always from
/// the same thread.
/// </summary>
internal interface IWriteSession : IDisposable
{
    /// <summary>Whether this transaction has anything to commit.</summary>
    bool HasWritten { get; }

    /// <summary>The size of the keys and records that this transaction has written, in bytes.</summary>
    long WrittenSizeBytes { get; }

    void Begin();

    /// <summary>Commits the transaction, and returns when its writes are durable.</summary>
    void Commit();

    /// <summary>Discards the transaction's writes.</summary>
    void Rollback();

    /// <summary>Marks the start of one of the transaction's write operations.</summary>
    void BeginOperation();

    /// <summary>Returns whether the transaction can continue after its latest write operation failed with this error.</summary>
    bool CanContinueAfter(Exception error);

    /// <summary>
    /// Returns whether the operations of a transaction that has been rolled back should run again, each in its own transaction.
    /// </summary>
    /// <param name="error">The transaction's error, before <see cref="TranslateError"/>.</param>
    /// <param name="operationCount">The number of operations that had run, or begun to run, in the transaction.</param>
    bool ShouldRetrySeparately(Exception error, int operationCount);

    /// <summary>Translates an error of the transaction, or of one write operation in it, into the exception that callers receive.</summary>
    Exception TranslateError(Exception error);

    /// <summary>Runs maintenance between transactions, after the callers of the last one have received their results.</summary>
    /// <param name="failure">The last transaction's failure; null if it succeeded.</param>
    void RunMaintenance(Exception? failure);
}
