using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Spaces the retries of one request with exponential backoff, until <see cref="TransferOptions.RetryTimeout"/> has passed. The client's
/// own retries last only seconds, which is too short to outlast the restart of a node.
/// </summary>
internal sealed class RetryWindow(TransferOptions options)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private long _startedAt = options.Time.GetTimestamp();
    private TimeSpan _delay = InitialDelay;

    /// <summary>Whether the time for retries has run out.</summary>
    internal bool IsClosed => options.Time.GetElapsedTime(_startedAt) >= options.RetryTimeout;

    /// <summary>Returns whether a later attempt may succeed without an operator's action.</summary>
    /// <param name="failure">The failure of an attempt.</param>
    /// <param name="hasReachedCluster">
    /// Whether any request of the transfer has succeeded. Until then, a failed connection probably means a wrong address.
    /// </param>
    internal static bool IsTransient(DaprDynamoException failure, bool hasReachedCluster) => failure switch
    {
        { ProblemType: ProblemTypes.NotSupportedYet } => false,
        DaprDynamoUnavailableException => hasReachedCluster,
        DaprDynamoOverloadedException or QuorumNotReachedException => true,
        _ => failure.Status == HttpStatusCode.InternalServerError,
    };

    /// <summary>Repeats a request while it fails transiently and time remains.</summary>
    /// <param name="hasReachedCluster">See <see cref="IsTransient"/>.</param>
    /// <exception cref="DaprDynamoException">The last attempt's failure.</exception>
    internal async Task<T> RunAsync<T>(Func<Task<T>> send, bool hasReachedCluster, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await send();
            }
            catch (DaprDynamoException failure) when (IsTransient(failure, hasReachedCluster) && !IsClosed)
            {
                await WaitAsync(failure.Message, cancellationToken);
            }
        }
    }

    /// <summary>Grants the full time again, because an attempt has made progress.</summary>
    internal void Restart()
    {
        _startedAt = options.Time.GetTimestamp();
        _delay = InitialDelay;
    }

    /// <summary>Reports the reason, and waits until the next attempt is due.</summary>
    internal async Task WaitAsync(string reason, CancellationToken cancellationToken)
    {
        options.OnRetry?.Invoke(reason);
        await Task.Delay(_delay, options.Time, cancellationToken);
        _delay = _delay * 2 < MaxDelay ? _delay * 2 : MaxDelay;
    }
}
