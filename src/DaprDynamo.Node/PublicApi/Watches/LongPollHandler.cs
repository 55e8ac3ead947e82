using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Watches;

/// <summary>
/// Long polling: <c>GET /v1/{key}?wait=30</c> waits while the response would be 304 (with <c>If-None-Match</c>) or 404 (without it). A
/// waiting request holds no permit of <see cref="AdmissionControl"/>. If the node may be missing a change, it responds with 503 instead of
/// "nothing changed", so that the client fails over.
/// </summary>
internal sealed class LongPollHandler(RunningNode running, WatchLimiter limiter, TimeProvider time)
{
    private const long MaxWaitMs = KeyApi.MaxWaitSeconds * 1000L;
    private static readonly TimeSpan WakeUpDelayAfterExpiry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromMilliseconds(500);

    internal static Problem InvalidWaitParameterProblem { get; } = Problem.BadRequest(
        $"'wait' must be a whole number of seconds from 1 to {KeyApi.MaxWaitSeconds}. "
        + $"It is valid only on reads, and cannot be combined with 'ttl'.");

    /// <summary>Serves a long poll: reads a key until it differs from the version that the client has, or the wait times out.</summary>
    /// <param name="read">The read operation.</param>
    /// <param name="known">The request's preconditions, which identify the version that the client has.</param>
    /// <param name="wait">How long the request may wait.</param>
    /// <returns>Either the result of the last read or the problem.</returns>
    internal async Task<(OperationResult? Result, Problem? Problem)> ReadAsync(
        HttpContext context, ReadKey read, Preconditions known, TimeSpan wait, AdmissionScope scope)
    {
        if (limiter.RejectionProblem is { } rejection)
        {
            return (null, rejection);
        }

        using var permit = limiter.TryAcquire(context);
        if (permit is null)
        {
            return (null, Problem.Overloaded);
        }

        var until = Deadline.After(wait, time);
        using var watch = running.Node.Watches.Watch(read);
        try
        {
            // The watch begins before the read, so that no change after the read is missed.
            await watch.WaitUntilActiveAsync(permit.Ended);
            if (!watch.IsDisconnectedFromCluster)
            {
                var first = await ReadInitialStateAsync(read, known, scope, context.RequestAborted);
                if (first is null || !IsUnchanged(known, first))
                {
                    return (first, first is null ? Problem.Overloaded : null);
                }

                if (await WaitForChangeAsync(watch, first, known, until, permit.Ended) is { } last)
                {
                    return (last, null);
                }
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            // The node is stopping, or the token was revoked. The error response below makes the client retry at another node.
        }

        return (null, limiter.InterruptionProblemOf(context));
    }

    /// <returns>Null if the node is overloaded.</returns>
    private async Task<OperationResult?> ReadInitialStateAsync(
        ReadKey read, Preconditions known, AdmissionScope scope, CancellationToken cancellationToken)
    {
        var isAdmitted = await scope.TryAdmitAsync(Demand.Of(read));
        if (!isAdmitted)
        {
            return null;
        }

        var result = await running.Node.Keys.ExecuteAsync(read, scope.Response, scope.Deadline, cancellationToken);
        result = WithoutValuesIfUnchanged(known, result);
        scope.Response.Resize(result.Versions.ValuesSizeBytes);
        scope.Complete([ExecutedOperation.Of(read, result)]);
        return result;
    }

    /// <summary>
    /// Removes the values from a result if the client already has them. This saves memory while the request waits, because values can be
    /// large and there can be many waiting requests.
    /// </summary>
    private static OperationResult WithoutValuesIfUnchanged(Preconditions known, OperationResult result) =>
        IsUnchanged(known, result) ? result with { Versions = result.Versions.WithoutValues() } : result;

    private static bool IsUnchanged(Preconditions known, OperationResult result) => result.Status switch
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
        KeyWatch watch, OperationResult last, Preconditions known, Deadline until, CancellationToken cancellationToken)
    {
        var hasReadFailed = false;
        while (IsUnchanged(known, last) && !until.HasPassed(time))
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
                last = current is null ? last : WithoutValuesIfUnchanged(known, current);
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
