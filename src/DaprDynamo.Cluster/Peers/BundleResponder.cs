using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Handles a <see cref="RequestBundle"/>, a peer message that combines several requests. The requests run concurrently, each as if it had
/// arrived alone. The response omits results that take too long or exceed its size limit, and the sender requests those again. The results
/// of forwarded operations count against <see cref="RecordMemory.Operations"/> until they are sent.
/// </summary>
internal sealed class BundleResponder(NodeContext node, ReplicaClient replicas, RecordMemory memory)
{
    /// <summary>
    /// How long the response to a bundle (several requests in one message) waits for slow requests. It is then sent without their results.
    /// </summary>
    private static readonly TimeSpan MaxResponseDelay = TimeSpan.FromMilliseconds(200);

    // The results of forwarded operations that were left out of a combined response (a bundle). They are kept until the sender asks again,
    // so that no operation is executed twice. ForwardDeduplicator cannot do this, because it does not retain large results.
    private readonly ConcurrentDictionary<OperationId, (Call Call, ITimer? Eviction)> _resultsOmittedFromBundles = new();

    /// <summary>
    /// Removes and returns the saved response of a forwarded operation; null if there is none. A response is saved if it was too large or
    /// too late to be included in the reply to its <see cref="RequestBundle"/>.
    /// </summary>
    internal Task<PeerResponse>? TakeOmittedResponse(OperationId id)
    {
        _resultsOmittedFromBundles.TryRemove(id, out var kept);
        kept.Eviction?.Dispose();
        kept.Call.Lease?.Dispose();
        return kept.Call.Response;
    }

    /// <summary>Executes the requests that arrived together in one message, and returns their combined response.</summary>
    /// <param name="bundle">The requests.</param>
    /// <param name="deadline">When the sender stops waiting.</param>
    /// <param name="handle">
    /// Handles one request. If it needs to call other nodes, it uses the given bundler, which combines those calls into shared messages.
    /// </param>
    internal async Task<PeerResponse> RespondAsync(
        RequestBundle bundle, Deadline deadline, Func<PeerRequest, RequestBundler, Task<PeerResponse>> handle)
    {
        var bundler = replicas.NewBundler();
        var calls = new Call[bundle.Requests.Length];
        var progress = new BundleProgress(node.Options.Capacity.MaxRequestBundleSizeBytes);
        List<int> reads = [];
        using (bundler.BeginBuffering())
        {
            for (var i = 0; i < calls.Length; i++)
            {
                var request = bundle.Requests[i];
                if (request is ReadReplica)
                {
                    reads.Add(i);
                    calls[i] = new(Start(i, Math.Min(request.EffectiveMaxRecordSizeBytes, memory.SmallSizeBytes)), Lease: null);
                    continue;
                }

                var lease = request is CoordinateOperation ? memory.Operations.CreateLease() : null;
                calls[i] = new(Start(i, request.MaxRecordSizeBytes), lease);
                _ = TrackResponseSizeAsync(calls[i], progress);
            }
        }

        await ReadLargeRecordsAsync(bundle, reads, calls, Start);
        await progress.WaitAsync(node.TimeoutTimer, Deadline.After(MaxResponseDelay, node.Time));
        return await BuildResponseAsync(bundle, calls, deadline);

        Task<PeerResponse> Start(int index, int maxRecordSizeBytes) => CatchFailureAsync(
            handle(bundle.Requests[index] with { SenderId = bundle.SenderId, MaxRecordSizeBytes = maxRecordSizeBytes }, bundler));
    }

    private static async Task TrackResponseSizeAsync(Call call, BundleProgress progress)
    {
        progress.OnRequestStarted();
        var sizeBytes = ResponseBundle.SizeBytesOf(await call.Response!);
        call.Lease?.Resize(sizeBytes);
        progress.OnRequestCompleted(sizeBytes);
    }

    /// <summary>
    /// Completes the reads of a <see cref="RequestBundle"/>, which have so far loaded only small records. Of the large records that the
    /// sender accepts, it loads as many as fill a response, and omits the others.
    /// </summary>
    private async ValueTask ReadLargeRecordsAsync(
        RequestBundle bundle, List<int> reads, Call[] calls, Func<int, int, Task<PeerResponse>> start)
    {
        var sizeBytes = 0L;
        foreach (var i in reads)
        {
            var response = await calls[i].Response!;
            if (response is RecordTooLarge large && large.SizeBytes <= bundle.Requests[i].EffectiveMaxRecordSizeBytes)
            {
                var isFull = sizeBytes >= node.Options.Capacity.MaxRequestBundleSizeBytes;
                calls[i] = new(isFull ? null : start(i, bundle.Requests[i].MaxRecordSizeBytes), Lease: null);
                sizeBytes += large.SizeBytes;
            }
        }

        foreach (var i in reads)
        {
            await (calls[i].Response ?? Task.CompletedTask);
        }
    }

    private async ValueTask<PeerResponse> BuildResponseAsync(RequestBundle bundle, Call[] calls, Deadline deadline)
    {
        var responses = new PeerResponse?[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            responses[i] = calls[i].Response is { IsCompleted: true } completed ? await completed : null;
        }

        var combined = ResponseBundle.Of(responses, node.Options.Capacity.MaxBundleResponseSizeBytes);
        for (var i = 0; i < calls.Length; i++)
        {
            if (bundle.Requests[i] is CoordinateOperation forwarded && combined.OmittedIndexes.Contains(i))
            {
                KeepOmittedResult(forwarded.Id, calls[i], deadline);
            }
            else
            {
                calls[i].Lease?.Dispose();
            }
        }

        return combined;
    }

    private void KeepOmittedResult(OperationId id, Call call, Deadline deadline)
    {
        // Keep the result that was omitted from the response, until the sender asks for it again. If a result is already kept for this
        // operation, the network has duplicated the request. Keep the first result in that case, because the duplicate's result may lack
        // the values.
        var eviction = node.Time.CreateTimer(Evict, state: id, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var isAdded = _resultsOmittedFromBundles.TryAdd(id, (call, eviction));
        if (!isAdded)
        {
            eviction.Dispose();
            call.Lease?.Dispose();
            return;
        }

        // A result that is never fetched would stay in memory, so drop it at the request's deadline or the retention limit.
        var retainedUntil = Deadline.After(TimeSpan.FromMilliseconds(node.Options.Capacity.ForwardedResultRetentionMs), node.Time);
        eviction.Change(retainedUntil.Min(deadline).Remaining(node.Time), Timeout.InfiniteTimeSpan);
    }

    private void Evict(object? id) => _ = TakeOmittedResponse((OperationId)id!);

    /// <summary>Turns an exception into a failure response, so that one request cannot fail the whole bundle.</summary>
    private Task<PeerResponse> CatchFailureAsync(Task<PeerResponse> response)
    {
        return response.IsCompletedSuccessfully ? response : AwaitAsync(response);

        async Task<PeerResponse> AwaitAsync(Task<PeerResponse> pending)
        {
            try
            {
                return await pending;
            }
            catch (OperationCanceledException)
            {
                return new PeerFailure(PeerFailureKind.NoAnswer, "The request was cancelled.");
            }
            catch (Exception failure)
            {
                node.Logger.LogError(failure, "Failed to handle a peer's request");
                return new PeerFailure(PeerFailureKind.Failed, "Internal error; see the node's log.");
            }
        }
    }

    /// <summary>The state of one of the requests that arrived together in a <see cref="RequestBundle"/>.</summary>
    /// <param name="Response">The request's response; null for a read whose large record was not loaded.</param>
    /// <param name="Lease">The memory reserved for the result of a forwarded client operation; null for other requests.</param>
    private readonly record struct Call(Task<PeerResponse>? Response, MemoryLease? Lease);

    /// <summary>
    /// Signals when the response to a bundle of requests should be sent: when all requests are complete, or as soon as the completed
    /// results fill a message. Waiting longer could stall, because the unfinished operations may need the memory that those results occupy.
    /// </summary>
    private sealed class BundleProgress(long fullSizeBytes)
    {
        private readonly TaskCompletionSource _responseDue = new();

        // The number of running requests, plus one that WaitAsync removes. The extra one keeps the count from reaching zero while requests
        // are still being started.
        private int _runningRequestCount = 1;
        private long _sizeBytes;

        internal void OnRequestStarted() => Interlocked.Increment(ref _runningRequestCount);

        internal void OnRequestCompleted(long sizeBytes)
        {
            var totalBytes = Interlocked.Add(ref _sizeBytes, sizeBytes);
            var running = Interlocked.Decrement(ref _runningRequestCount);
            if (running == 0 || totalBytes >= fullSizeBytes)
            {
                _responseDue.TrySetResult();
            }
        }

        internal Task WaitAsync(SharedTimer timer, Deadline until)
        {
            OnRequestCompleted(sizeBytes: 0);
            if (!_responseDue.Task.IsCompleted)
            {
                timer.CompleteAt(until, _responseDue);
            }

            return _responseDue.Task;
        }
    }
}
