using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Deduplicates forwarded operations: a request that arrives twice is executed once, and both copies get a response. Executed twice, a
/// write would create a sibling of itself, and a delete would remove values that were written in between.
/// <para>
/// Only the ID and a short result of each completed operation are retained, within a byte limit. If the limit forces early eviction, all
/// unknown requests that were sent before the evicted one are rejected, because they could be duplicates.
/// </para>
/// </summary>
internal sealed class ForwardDeduplicator(NodeClock clock, CapacityLimits limits)
{
    /// <summary>The estimated memory that one retained operation takes, in bytes, excluding its encoded result.</summary>
    private const int EntryOverheadBytes = 200;

    private readonly Lock _lock = new();
    private readonly Dictionary<OperationId, TaskCompletionSource<PeerResponse>> _inFlight = [];
    private readonly Dictionary<OperationId, byte[]> _completed = [];
    private readonly Queue<(OperationId Id, long TakenAtMs)> _evictionOrder = new();
    private long _sizeBytes;
    private long _evictedUpToMs = -1;

    internal Task<PeerResponse> ExecuteOnceAsync(CoordinateOperation request, Func<Task<PeerResponse>> work)
    {
        if (!clock.IsFresh(request.ReceiverClockReading, TimeSpan.FromMilliseconds(limits.ForwardedResultRetentionMs)))
        {
            return Task.FromResult<PeerResponse>(new PeerFailure(
                PeerFailureKind.Stale, "The node rejected the forwarded operation, because it took too long to arrive."));
        }

        // Retaining the many steps of a large transaction would evict so much that its own decision is rejected.
        return CoordinatorRules.MayExecuteTwice(request.Operation) ? work() : DeduplicateAsync(request, work);
    }

    private Task<PeerResponse> DeduplicateAsync(CoordinateOperation request, Func<Task<PeerResponse>> work)
    {
        // Deliberately omit RunContinuationsAsynchronously. The response is then sent first, and only afterwards encoded into the cache
        // that answers duplicate requests.
        var completion = new TaskCompletionSource<PeerResponse>();
        lock (_lock)
        {
            if (_completed.TryGetValue(request.Id, out var outcome))
            {
                return Task.FromResult(PeerResponse.Decode(outcome));
            }

            if (_inFlight.TryGetValue(request.Id, out var first))
            {
                return RespondToDuplicateAsync(first.Task);
            }

            if (request.ReceiverClockReading.ClockMs <= _evictedUpToMs)
            {
                // Report an unknown outcome, because this request may be a duplicate of one whose result has been evicted from this cache.
                // Rejecting it as stale would make the sender resend an operation that may already have been executed.
                return Task.FromResult<PeerResponse>(new PeerFailure(
                    PeerFailureKind.Failed,
                    "The node rejected the forwarded operation, because it took too long to arrive. "
                    + "An earlier attempt may have taken effect."));
            }

            _inFlight.Add(request.Id, completion);
        }

        _ = ExecuteAndRetainAsync(request, clock.Now.ClockMs, completion, work);
        return completion.Task;
    }

    private async Task ExecuteAndRetainAsync(
        CoordinateOperation request, long receivedAtMs, TaskCompletionSource<PeerResponse> completion, Func<Task<PeerResponse>> work)
    {
        try
        {
            completion.SetResult(await work());
        }
        catch (Exception failure)
        {
            completion.SetException(failure);
        }

        var retained = TrimForRetention(request.Operation, await RespondToDuplicateAsync(completion.Task));
        RetainResult(request.Id, receivedAtMs, retained.Encode().ToArray());
    }

    /// <summary>
    /// Awaits the original request's response, and returns it for a duplicate request. If the original throws, the duplicate gets a failure
    /// response instead, so that the exception is logged only once.
    /// </summary>
    private static async Task<PeerResponse> RespondToDuplicateAsync(Task<PeerResponse> first)
    {
        try
        {
            return await first;
        }
        catch (Exception failure)
        {
            return failure is OperationCanceledException
                ? new PeerFailure(PeerFailureKind.NoAnswer, "The operation was cancelled.")
                : new PeerFailure(PeerFailureKind.Failed, "Internal error; see the node's log.");
        }
    }

    private void RetainResult(OperationId id, long receivedAtMs, byte[] outcome)
    {
        lock (_lock)
        {
            _inFlight.Remove(id);
            _completed.Add(id, outcome);
            _evictionOrder.Enqueue((id, receivedAtMs));
            _sizeBytes += EntryOverheadBytes + outcome.Length;
            while (_evictionOrder.TryPeek(out var oldest)
                && (_sizeBytes > limits.MaxForwardedResultsSizeBytes
                    || clock.Now.ClockMs - oldest.TakenAtMs > limits.ForwardedResultRetentionMs))
            {
                _evictionOrder.Dequeue();
                _completed.Remove(oldest.Id, out var evicted);
                _sizeBytes -= EntryOverheadBytes + evicted!.Length;
                _evictedUpToMs = Math.Max(_evictedUpToMs, oldest.TakenAtMs);
            }
        }
    }

    /// <summary>
    /// Shrinks a response before it is retained for duplicate requests, if its values are too large. An unconditional put or create keeps
    /// its result without the values. Any other result would be wrong without them (a read would report an empty key, and a linearizable
    /// write would lack its ETag and expiry), so it is replaced by an unknown outcome, which the client can retry.
    /// </summary>
    private PeerResponse TrimForRetention(KeyOperation operation, PeerResponse response)
    {
        if (response is not OperationCoordinated { Result: OperationResult result }
            || result.Versions.ValuesSizeBytes <= limits.MaxDeduplicationValuesSizeBytes)
        {
            return response;
        }

        return !operation.IsLinearizable && result.Status is OperationStatus.Created or OperationStatus.Written
            ? new OperationCoordinated(result with { Versions = DottedVersionVectorSet.Empty })
            : new PeerFailure(PeerFailureKind.Failed, "The operation was already executed, and its result was too large to retain.");
    }
}
