using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Handles a <see cref="RequestBundle"/>, a peer message that combines several requests. The requests run concurrently, each as if it had
/// arrived alone. The response omits results that take too long or exceed its size limit, and the sender requests those again. The records
/// that are read count against the <see cref="BulkMemory"/> budget until they are sent.
/// </summary>
internal sealed class BundleResponder(NodeContext node, ReplicaClient replicas, BulkMemory memory)
{
    /// <summary>
    /// How long the response to a bundle (several requests in one message) waits for slow requests. It is then sent without their results.
    /// </summary>
    private static readonly TimeSpan MaxResponseDelay = TimeSpan.FromMilliseconds(200);

    // The results of forwarded operations that were left out of a combined response (a bundle). They are kept until the sender asks again,
    // so that no operation is executed twice. ForwardDeduplicator cannot do this, because it does not retain large results.
    private readonly ConcurrentDictionary<OperationId, Call> _resultsOmittedFromBundles = new();

    /// <summary>
    /// The maximum number of disk reads that run concurrently for one <see cref="RequestBundle"/> (a message with several requests). It is
    /// low enough that the reads of several such messages fit in the node's memory budget at the same time.
    /// </summary>
    private readonly int _maxConcurrentReads = (int)Math.Clamp(
        node.Options.Capacity.BulkReadMemoryBudgetBytes / 4 / BulkMemory.AssumedRecordSizeBytes, 1,
        node.Options.Capacity.ConcurrentBundleReads);

    /// <summary>
    /// Removes and returns the saved response of a forwarded operation; null if there is none. A response is saved if it was too large or
    /// too late to be included in the reply to its <see cref="RequestBundle"/>.
    /// </summary>
    internal Task<PeerResponse>? TakeOmittedResponse(OperationId id)
    {
        _resultsOmittedFromBundles.TryRemove(id, out var call);
        call.Lease?.Dispose();
        return call.Response;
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
                if (bundle.Requests[i] is ReadReplica)
                {
                    reads.Add(i);
                    continue;
                }

                calls[i] =
                    new(
                        Start(i),
                        bundle.Requests[i] is CoordinateOperation ? memory.CoordinatorMemoryBudget.ReserveWithoutWaiting(0) : null);
                _ = TrackResponseSizeAsync(calls[i], progress);
            }
        }

        using var readLease = reads.Count > 0 ? await ReadAsync(reads, calls, Start, deadline) : null;
        await progress.WaitAsync(node.TimeoutTimer, Deadline.After(MaxResponseDelay, node.Time));
        return await BuildResponseAsync(bundle, calls, deadline);

        Task<PeerResponse> Start(int index) =>
            CatchFailureAsync(handle(bundle.Requests[index] with { SenderId = bundle.SenderId }, bundler));
    }

    private static long SizeBytesOf(PeerResponse response) => response switch
    {
        ReplicaRead { Versions: var versions } => versions.ValuesSizeBytes,
        OperationCoordinated { Result.Versions: var versions } => versions.ValuesSizeBytes,
        _ => 0,
    };

    private async Task TrackResponseSizeAsync(Call call, BundleProgress progress)
    {
        progress.OnRequestStarted();
        var sizeBytes = SizeBytesOf(await call.Response!);
        if (!memory.IsTooSmallToReserve(sizeBytes))
        {
            call.Lease?.Resize(sizeBytes);
        }

        progress.OnRequestCompleted(sizeBytes);
    }

    /// <summary>
    /// Executes the reads of a <see cref="RequestBundle"/> in order, until their records fill a response. The number of concurrent reads
    /// starts at one and then doubles, so that little is read in vain if the records turn out to be large.
    /// </summary>
    /// <returns>The memory reservation for the records; null if no memory became available, and all reads were rejected.</returns>
    private async ValueTask<ByteBudget.Lease?> ReadAsync(
        List<int> reads, Call[] calls, Func<int, Task<PeerResponse>> start, Deadline deadline)
    {
        var reservedBytes = Math.Min(reads.Count, _maxConcurrentReads) * BulkMemory.AssumedRecordSizeBytes;
        var lease = await memory.ReadsBudget.ReserveAsync(reservedBytes, deadline);
        if (lease is null)
        {
            reads.ForEach(index => calls[index] = new(Task.FromResult<PeerResponse>(BulkMemory.NoMemoryFailure), Lease: null));
            return null;
        }

        var sizeBytes = 0L;
        var next = 0;
        while (next < reads.Count && sizeBytes < node.Options.Capacity.MaxRequestBundleSizeBytes)
        {
            var end = Math.Min(reads.Count, next + Math.Min(next + 1, _maxConcurrentReads));
            for (var i = next; i < end; i++)
            {
                calls[reads[i]] = new(start(reads[i]), Lease: null);
            }

            for (; next < end; next++)
            {
                sizeBytes += SizeBytesOf(await calls[reads[next]].Response!);
            }
        }

        lease.Resize(sizeBytes);
        return lease;
    }

    private async ValueTask<PeerResponse> BuildResponseAsync(RequestBundle bundle, Call[] calls, Deadline deadline)
    {
        var included = ImmutableArray.CreateBuilder<PeerResponse>(calls.Length);
        var omitted = ImmutableArray.CreateBuilder<int>();
        var totalBytes = 0L;
        for (var i = 0; i < calls.Length; i++)
        {
            var response = calls[i].Response is { IsCompleted: true } completed ? await completed : null;
            var sizeBytes = response is null ? 0 : SizeBytesOf(response);
            var fits = totalBytes == 0 || sizeBytes == 0 || totalBytes + sizeBytes <= node.Options.Capacity.MaxBundleResponseSizeBytes;
            if (response is not null && fits)
            {
                included.Add(response);
                totalBytes += sizeBytes;
                calls[i].Lease?.Dispose();
                continue;
            }

            omitted.Add(i);
            if (bundle.Requests[i] is CoordinateOperation forwarded)
            {
                KeepOmittedResult(forwarded.Id, calls[i], deadline);
            }
        }

        return new ResponseBundle(included.DrainToImmutable(), omitted.DrainToImmutable());
    }

    private void KeepOmittedResult(OperationId id, Call call, Deadline deadline)
    {
        // Keep the result that was omitted from the response, until the sender asks for it again. If a result is already kept for this
        // operation, the network has duplicated the request. Keep the first result in that case, because the duplicate's result may lack
        // the values.
        var isAdded = _resultsOmittedFromBundles.TryAdd(id, call);
        if (!isAdded)
        {
            call.Lease?.Dispose();
            return;
        }

        _ = EvictUnfetchedResultLaterAsync(id, deadline);
    }

    /// <summary>
    /// Drops a result that was left out of the response to a bundle of requests and kept for the sender to fetch. It first waits for the
    /// request's deadline or the retention limit, whichever comes first. Without this, a result that is never fetched would stay in memory.
    /// </summary>
    private async Task EvictUnfetchedResultLaterAsync(OperationId id, Deadline deadline)
    {
        var retainedUntil = Deadline.After(TimeSpan.FromMilliseconds(node.Options.Capacity.ForwardedResultRetentionMs), node.Time);
        await Task.Delay(retainedUntil.Min(deadline).Remaining(node.Time), node.Time, CancellationToken.None);
        _ = TakeOmittedResponse(id);
    }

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
    /// <param name="Response">The request's response; null for a read that was not started.</param>
    /// <param name="Lease">The memory reserved for the result of a forwarded client operation; null for other requests.</param>
    private readonly record struct Call(Task<PeerResponse>? Response, ByteBudget.Lease? Lease);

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
