using DaprDynamo.Client;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Runs a component's queries so that only the latest one delivers its result. Starting a query cancels the previous one. Use it only on
/// the component's synchronization context.
/// </summary>
internal sealed class LatestQuery
{
    private CancellationTokenSource? _running;

    /// <summary>Whether a query has started and has not ended yet.</summary>
    internal bool IsRunning => _running is not null;

    /// <summary>Cancels the running query, if there is one.</summary>
    internal void Cancel()
    {
        _running?.Cancel();
        _running = null;
    }

    /// <summary>Runs a query.</summary>
    /// <returns>The result; null if the query was cancelled.</returns>
    internal async Task<T?> RunAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken cancellationToken)
        where T : class
    {
        T? result = null;
        var isLatest = await TryRunAsync(async token => result = await query(token), cancellationToken);
        return isLatest ? result : null;
    }

    /// <summary>Runs a query that has no result. After a cancellation, a failure of its requests no longer matters.</summary>
    /// <returns>False if the query was cancelled.</returns>
    internal async Task<bool> TryRunAsync(Func<CancellationToken, Task> query, CancellationToken cancellationToken)
    {
        Cancel();
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _running = cancellation;
        try
        {
            await query(cancellation.Token);
            return !cancellation.IsCancellationRequested;
        }
        catch (Exception late) when (late is OperationCanceledException or DaprDynamoException && cancellation.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            _running = _running == cancellation ? null : _running;
        }
    }
}
