using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

/// <summary>Turns the I/O exceptions of an <see cref="IBackupStore"/> into errors and warnings for the operator.</summary>
internal static class StoreCalls
{
    /// <param name="failureClause">Says what has failed. The cause follows it.</param>
    /// <exception cref="ArchiveException">The store has failed.</exception>
    internal static async Task<T> RequireAsync<T>(string failureClause, Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            throw new ArchiveException($"{failureClause}. {StorageFailure.Explain(failure)}");
        }
    }

    /// <summary>Runs a step that the backup does not depend on, so that one locked file does not hold up the others.</summary>
    /// <returns>False if the store has failed, which has been reported as a warning.</returns>
    internal static async Task<bool> TryAsync(string failureClause, Func<string, Task> report, Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            await report($"Warning: {failureClause}. {StorageFailure.Explain(failure)}");
            return false;
        }
    }
}
