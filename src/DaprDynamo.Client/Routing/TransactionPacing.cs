using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Times the attempts of one transaction so that a busy key ends it as not applied. An attempt that is still queued at a node when the
/// client's timeout elapses would make the outcome unknown. Not thread-safe.
/// </summary>
/// <param name="timeout">The time for all attempts, from now.</param>
/// <param name="nodeTimeout">How long one node may take before the next is asked.</param>
/// <param name="time">The clock.</param>
internal sealed class TransactionPacing(TimeSpan timeout, TimeSpan nodeTimeout, TimeProvider time)
{
    // An attempt waits for at most half of the remaining time, because it needs the other half to commit.
    private const double WaitFractionOfRemainingTime = 0.5;

    // The rejection must arrive before the client asks another node, or two attempts would compete for the key.
    private const double WaitFractionOfNodeTimeout = 0.8;

    private const double LastStartFractionOfTimeout = 0.75;

    private readonly long _startedAt = time.GetTimestamp();

    /// <summary>Whether the transaction has had to wait in the client, or a node has rejected an attempt for overload.</summary>
    internal bool HasMetOverload { get; set; }

    /// <summary>Whether the client knows more than one node.</summary>
    internal bool CanFailOver { get; set; }

    /// <summary>Waits for the client's earlier transactions on the same keys, for as long as an attempt can still end in time.</summary>
    /// <exception cref="DaprDynamoOverloadedException">A key has stayed busy. Nothing was sent.</exception>
    internal async Task WaitForTurnAsync(TransactionSlots.Ticket ticket, CancellationToken cancellationToken)
    {
        if (ticket.BusyKey is null)
        {
            return;
        }

        HasMetOverload = true;
        await ticket.Granted.Task.WaitAsync(timeout * LastStartFractionOfTimeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (ticket.BusyKey is { } key)
        {
            var message = $"The key '{key}' is busy with this client's other transactions. Nothing was changed; try again shortly.";
            throw new DaprDynamoOverloadedException(message, HttpStatusCode.ServiceUnavailable, retryAfter: null)
            {
                ProblemType = ProblemTypes.Overloaded,
            };
        }
    }

    /// <summary>Returns how long an attempt that starts now may wait for its turn.</summary>
    internal TimeSpan GetMaxWait()
    {
        var ofRemaining = (timeout - time.GetElapsedTime(_startedAt)) * WaitFractionOfRemainingTime;
        var limit = CanFailOver ? nodeTimeout * WaitFractionOfNodeTimeout : timeout;
        return TimeSpan.FromTicks(Math.Clamp(ofRemaining.Ticks, 0, limit.Ticks));
    }

    /// <summary>Whether an attempt that starts after a delay may not end in time, because the nodes are overloaded.</summary>
    internal bool IsTooLateAfter(TimeSpan delay) =>
        HasMetOverload && time.GetElapsedTime(_startedAt) + delay > timeout * LastStartFractionOfTimeout;
}
