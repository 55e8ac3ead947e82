using System.Net.Http.Headers;
using DaprDynamo.Client.Routing;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Sends each attempt of a write with its <see cref="KeyRequest.Limit"/> in cluster time, and learns that time from all responses. While
/// the time is unknown, writes are sent without a limit, so that wrong clocks or older nodes do not make them fail. Thread-safe.
/// </summary>
/// <param name="send">Sends a request to a node.</param>
/// <param name="onSlow">Is called for a node that has not responded when the caller gives up.</param>
/// <param name="timeout">The timeout of an ordinary request, for all its attempts together.</param>
/// <param name="time">The monotonic clock.</param>
internal sealed class LimitedWriteSender(
    Func<KeyRequest, NodeAddress, CancellationToken, Task<HttpResponseMessage>> send,
    Action<NodeAddress> onSlow,
    TimeSpan timeout,
    TimeProvider time)
{
    private readonly ClusterClock _clock = new(time);

    /// <summary>Sends one attempt of any request.</summary>
    internal Task<HttpResponseMessage> SendAsync(KeyRequest request, NodeAddress node, CancellationToken cancellationToken)
    {
        List<KeyRequest> limited = [.. (request.CoalescedRequests ?? [request]).Where(static each => each.Limit is not null)];
        return limited.Count == 0
            ? SendAndLearnTimeAsync(request, notAfterMs: null, node, cancellationToken)
            : SendWithLimitAsync(request, limited, node, cancellationToken);
    }

    /// <summary>Creates a read of a written key that returns no value. The portal would not forward <c>/nodes</c>.</summary>
    private static KeyRequest CreateProbe(KeyRequest write)
    {
        var first = write.Batch?.Operations[0];
        var key = first?.Put ?? first?.Create ?? first?.Delete ?? first?.Patch ?? write.Key;
        return KeyRequest.Read(key, ReadConsistency.Eventual, quorum: 1) with { IfNoneMatch = EntityTagHeaderValue.Any };
    }

    private async Task<HttpResponseMessage> SendWithLimitAsync(
        KeyRequest request, List<KeyRequest> limited, NodeAddress node, CancellationToken cancellationToken)
    {
        // The attempt outlives its caller. If the node were reported only afterwards, the caller's retry would go to it again.
        using var slowReport = request.Limit?.CallCancelled.Register(() => onSlow(node));
        if (_clock.MustAsk(node))
        {
            using var probe = await SendAndLearnTimeAsync(CreateProbe(request), notAfterMs: null, node, cancellationToken)
                .ConfigureAwait(false);
        }

        // Read the cluster time first, so that a pause between the two steps makes the limit earlier, not later.
        var nowMs = _clock.EstimateMs(node);
        var timeAllowed = TimeSpan.MaxValue;
        foreach (var each in limited)
        {
            var allowed = each.Limit!.BeginAttempt(each.ExtraTimeout, timeout + each.ExtraTimeout - time.GetElapsedTime(each.StartedAt));
            timeAllowed = allowed < timeAllowed ? allowed : timeAllowed;
        }

        var notAfterMs = nowMs + (long)timeAllowed.TotalMilliseconds;
        var response = await SendAndLearnTimeAsync(request, notAfterMs, node, cancellationToken).ConfigureAwait(false);
        if (_clock.EstimateMs(node) >= notAfterMs)
        {
            limited.ForEach(static each => each.Limit!.Extend());
        }

        return response;
    }

    private async Task<HttpResponseMessage> SendAndLearnTimeAsync(
        KeyRequest request, long? notAfterMs, NodeAddress node, CancellationToken cancellationToken)
    {
        var attempt = request with { NotAfterMs = notAfterMs, AsksForClusterTime = true };
        var response = await send(attempt, node, cancellationToken).ConfigureAwait(false);
        _clock.Record(node, response);
        return response;
    }
}
