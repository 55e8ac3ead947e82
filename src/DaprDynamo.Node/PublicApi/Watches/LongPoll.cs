using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Watches;

/// <summary>
/// Long polling: <c>GET /v1/{key}?wait=30</c> waits while the response would be 304 (with <c>If-None-Match</c>) or 404 (without it). A
/// waiting request holds no permit of <see cref="AdmissionControl"/>. If the node may be missing a change, it responds with 503 instead of
/// "nothing changed", so that the client fails over.
/// </summary>
/// <param name="known">The request's preconditions, which identify the version that the client has.</param>
internal sealed class LongPoll(HttpContext context, Preconditions known, RunningNode running, WatchLimiter limiter, TimeProvider time)
    : IDisposable
{
    private const long MaxWaitMs = KeyApi.MaxWaitSeconds * 1000L;
    private static readonly TimeSpan WakeUpDelayAfterExpiry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromMilliseconds(500);

    private WatchPermit? _permit;
    private KeyWatch? _watch;
    private Deadline _until;

    internal static Problem InvalidWaitParameterProblem { get; } = Problem.BadRequest(
        $"'wait' must be a whole number of seconds from 1 to {KeyApi.MaxWaitSeconds}. "
        + $"It is valid only on reads, and cannot be combined with 'ttl'.");

    /// <summary>The response if the node is stopping or disconnected, or the token was revoked.</summary>
    private Problem Interruption => limiter.InterruptionProblemOf(context);

    public void Dispose()
    {
        _watch?.Dispose();
        _watch = null;
        _permit?.Dispose();
        _permit = null;
    }

    /// <summary>Starts to watch the key. Call it before the first read, so that no change after that read is missed.</summary>
    /// <returns>The rejection; null if the watch is active.</returns>
    internal async Task<Problem?> StartAsync(ReadKey read, TimeSpan maxWait)
    {
        if (limiter.RejectionProblem is { } rejection)
        {
            return rejection;
        }

        _permit = limiter.TryAcquire(context);
        if (_permit is null)
        {
            return Problem.Overloaded;
        }

        _until = Deadline.After(maxWait, time);
        _watch = running.Node.Watches.Watch(read);
        try
        {
            await _watch.WaitUntilActiveAsync(_permit.Ended);
            return _watch.IsDisconnectedFromCluster ? Interruption : null;
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return Interruption;
        }
    }

    /// <summary>Waits for a change after the first read, and ends the watch, so that a slow client does not hold its permit.</summary>
    /// <returns>Either the result of the last read or the problem.</returns>
    internal async Task<OrProblem<OperationResult>> FinishAsync(OperationResult first)
    {
        if (_watch is null || _permit is null)
        {
            throw new InvalidOperationException("The long poll is not active.");
        }

        try
        {
            var last = await WaitForChangeAsync(_watch, first, _until, _permit.Ended);
            return last is null ? Interruption : last;
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return Interruption;
        }
        finally
        {
            Dispose();
        }
    }

    /// <summary>
    /// Removes the values from a result if the client already has them. This saves memory while the request waits, because values can be
    /// large and there can be many waiting requests.
    /// </summary>
    internal OperationResult WithoutValuesIfUnchanged(OperationResult result) =>
        IsUnchanged(result) ? result with { Versions = result.Versions.WithoutValues() } : result;

    private bool IsUnchanged(OperationResult result) => result.Status switch
    {
        OperationStatus.Found => known.NoneMatch?.IsMetBy(result.Versions) == false && known.Match?.IsMetBy(result.Versions) != false,
        OperationStatus.NotFound => !known.HasAnyCondition,
        _ => false,
    };

    /// <summary>
    /// Waits for changes and rereads the key, until it differs from the version that the client has, or the wait times out.
    /// </summary>
    /// <returns>The result of the last read; null if the key may have changed but this node cannot report the change.</returns>
    private async Task<OperationResult?> WaitForChangeAsync(
        KeyWatch watch, OperationResult last, Deadline until, CancellationToken cancellationToken)
    {
        var hasReadFailed = false;
        while (IsUnchanged(last) && !until.HasPassed(time))
        {
            // Choose when to read the key again. After a failed read, retry after a short delay instead of waiting for a change
            // notification, because the notification that prompted the failed read is not repeated.
            var (next, mustRead) = hasReadFailed
                ? (until.Min(Deadline.After(ReadRetryDelay, time)), true)
                : ComputeNextCheckTime(last, until);
            var mayHaveChanged = await watch.WaitAsync(next, cancellationToken);
            if (watch.IsDisconnectedFromCluster)
            {
                return null;
            }

            if (mayHaveChanged || mustRead)
            {
                var current = await watch.ReadAsync();
                hasReadFailed = current is null;
                last = current is null ? last : WithoutValuesIfUnchanged(current);
            }
        }

        return hasReadFailed ? null : last;
    }

    /// <summary>
    /// Returns when to stop waiting for a notification: at the end of the long poll, or earlier if a value expires first, because replicas
    /// may report an expiry late.
    /// </summary>
    private (Deadline Until, bool IsExpiry) ComputeNextCheckTime(OperationResult last, Deadline until)
    {
        var expiresAtMs = last.Versions.EarliestExpiresAtMs;
        if (expiresAtMs == 0)
        {
            return (until, false);
        }

        // Wait until the value expires. If the cluster time is unknown, check again shortly, because the value may expire at any moment.
        var delay = running.Node.ExpiredUpToMs is { } nowMs
            ? TimeSpan.FromMilliseconds(Math.Clamp(expiresAtMs - nowMs, 0, MaxWaitMs)) + WakeUpDelayAfterExpiry
            : ReadRetryDelay;
        var expiry = Deadline.After(delay, time);
        return expiry.Timestamp < until.Timestamp ? (expiry, true) : (until, false);
    }
}
