using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Tracks whether the key index is known to be corrupt. The index comprises all <see cref="SqliteSchema.IndexTables"/>. From a report until
/// they are replaced, writes leave them alone, listings merge the records instead, and anti-entropy and expiry events wait. The index
/// is derived from the records, so its corruption must not fail a request. Thread-safe.
/// </summary>
internal sealed class KeyIndexHealth
{
    private volatile TaskCompletionSource<string> _fault = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes with the first fault that is reported for the current index table. A replacement gets a new task, so a reader that holds
    /// this one can check afterwards whether the table was valid throughout its read.
    /// </summary>
    public Task<string> Fault => _fault.Task;

    public bool IsCorrupt => Fault.IsCompleted;

    /// <summary>Marks the index as corrupt.</summary>
    /// <param name="fault">Describes the corruption for the log.</param>
    public void ReportCorruption(string fault) => _fault.TrySetResult(fault);

    /// <summary>Accesses the index unless it is corrupt, and reports the corruption that the access finds.</summary>
    /// <exception cref="SqliteException">SQLite failed, which ends a write transaction even if the cause was corruption.</exception>
    public void Guard(Action access)
    {
        try
        {
            if (!IsCorrupt)
            {
                access();
            }
        }
        catch (InvalidDataException error)
        {
            ReportCorruption(error.Message);
        }
        catch (SqliteException error) when (StoreExceptionFactory.IsCorruption(error))
        {
            ReportCorruption(error.Message);
            throw;
        }
    }

    /// <summary>Like <see cref="Guard"/>, but throws for no kind of corruption.</summary>
    public void GuardRead(Action read)
    {
        try
        {
            Guard(read);
        }
        catch (SqliteException error) when (StoreExceptionFactory.IsCorruption(error))
        {
            // Guard has reported it.
        }
    }

    /// <summary>Records that the index has been replaced by an empty one. Only the database writer's thread may call this.</summary>
    public void OnReplaced()
    {
        if (IsCorrupt)
        {
            _fault = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
