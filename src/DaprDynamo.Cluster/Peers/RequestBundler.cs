using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Combines the requests that concurrent operations send to the same node into one <see cref="RequestBundle"/>. Requests are buffered while
/// any scope returned by <see cref="BeginBuffering"/> is open, and sent when the last one is disposed of. The operations stay independent,
/// so bundling changes only the number of messages.
/// <para>
/// If the response omits a request, because it was slow or its result was too large, the request is sent again, and eventually alone. All
/// bundled requests must therefore be safe to repeat.
/// </para>
/// </summary>
/// <param name="detector">Receives the result of each message.</param>
/// <param name="transport">Sends the messages.</param>
internal sealed class RequestBundler(
    NodeContext node, FailureDetector detector, LargeMessageCheck largeMessages, IReplicaTransport transport)
{
    /// <summary>
    /// The longest time that a request is buffered for bundling, even if a <see cref="BeginBuffering"/> scope is still open.
    /// </summary>
    private static readonly TimeSpan MaxBufferingTime = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private Dictionary<string, List<Call>> _buffered = new(StringComparer.Ordinal);
    private int _openBufferingScopeCount;
    private bool _isFlushScheduled;
    private int _hasTracedOperation;

    /// <summary>
    /// Returns true for the first operation that asks, which may then trace its calls to peers. The other operations share the same bundled
    /// messages, and tracing them all would cost much of the time that bundling saves.
    /// </summary>
    internal bool TryBecomeTracedOperation() => Interlocked.Exchange(ref _hasTracedOperation, 1) == 0;

    /// <summary>
    /// Buffers outgoing requests until the returned scope is disposed, so that requests to the same peer can share one message. Call it
    /// before sending several requests.
    /// </summary>
    internal BufferingScope BeginBuffering()
    {
        lock (_lock)
        {
            _openBufferingScopeCount++;
            return new BufferingScope(this);
        }
    }

    /// <summary>
    /// Sends a request. While a <see cref="BeginBuffering"/> scope is open, the request is buffered, and shares one message with the others
    /// for the same peer.
    /// </summary>
    internal Task<PeerResponse> SendAsync(MemberRecord target, PeerRequest request, Deadline deadline)
    {
        var call = new Call(target, request, deadline);
        BufferOrSend(call);
        return call.Completion.Task;
    }

    private void BufferOrSend(Call call)
    {
        var isBuffered = TryBuffer(call);
        if (!isBuffered)
        {
            _ = SendAloneAsync(call);
        }
    }

    private bool TryBuffer(Call call)
    {
        lock (_lock)
        {
            // Always buffer a read of a small record, or a batch with a slow replica would send each hedged read in a message of its own.
            var isSmallRead =
                call.Request is ReadReplica && call.Request.MaxRecordSizeBytes <= node.Options.Capacity.MaxSmallRecordSizeBytes;
            if (_openBufferingScopeCount == 0 && !isSmallRead)
            {
                return false;
            }

            if (!_buffered.TryGetValue(call.Target.NodeId, out var others))
            {
                others = [];
                _buffered.Add(call.Target.NodeId, others);
            }

            others.Add(call);
            if (_isFlushScheduled)
            {
                return true;
            }

            _isFlushScheduled = true;
        }

        _ = FlushAfterTimeoutAsync();
        return true;
    }

    private async Task FlushAfterTimeoutAsync()
    {
        var timeout = new TaskCompletionSource();
        node.TimeoutTimer.CompleteAt(Deadline.After(MaxBufferingTime, node.Time), timeout);
        await timeout.Task;
        lock (_lock)
        {
            _isFlushScheduled = false;
        }

        Flush();
    }

    private void CloseBufferingScope()
    {
        lock (_lock)
        {
            _openBufferingScopeCount--;
            if (_openBufferingScopeCount > 0 || _buffered.Count == 0)
            {
                return;
            }
        }

        Flush();
    }

    private void Flush()
    {
        Dictionary<string, List<Call>> buffered;
        lock (_lock)
        {
            if (_buffered.Count == 0)
            {
                return;
            }

            buffered = _buffered;
            _buffered = new(StringComparer.Ordinal);
        }

        foreach (var calls in buffered.Values)
        {
            var first = 0;
            var sizeBytes = 0L;
            for (var i = 0; i < calls.Count; i++)
            {
                sizeBytes += SizeBytesOf(calls[i].Request);
                if (sizeBytes >= node.Options.Capacity.MaxRequestBundleSizeBytes || i == calls.Count - 1)
                {
                    _ = SendBundleAsync(calls[first..(i + 1)]);
                    first = i + 1;
                    sizeBytes = 0;
                }
            }
        }
    }

    private async Task SendBundleAsync(List<Call> calls)
    {
        if (calls.Count == 1)
        {
            await SendAloneAsync(calls[0]);
            return;
        }

        var latestDeadline = new Deadline(calls.Max(static call => call.Deadline.Timestamp));
        var bundle = new RequestBundle([.. calls.Select(static call => call.Request)]) { SenderId = node.SelfId };
        var response = await SendToPeerAsync(calls[0].Target, bundle, latestDeadline);

        // Buffer outgoing requests while the responses are handed to their callers. Each caller resumes synchronously and may send its next
        // request, and those requests can then share one message too.
        using (BeginBuffering())
        {
            var omitted = CompleteCalls(calls, response);
            foreach (var call in omitted)
            {
                // Resend each request whose result was omitted from the response. If all results were omitted, send the requests
                // individually, because bundling them again would make no progress.
                Resend(call, mayBundle: omitted.Count < calls.Count);
            }
        }
    }

    /// <summary>
    /// Completes each call of a bundle (several peer requests sent in one message) with its own response. If the whole bundle failed, every
    /// call gets that failure.
    /// </summary>
    /// <returns>The calls for which the peer sent no response.</returns>
    private static List<Call> CompleteCalls(List<Call> calls, PeerResponse response)
    {
        List<Call> omitted = [];
        foreach (var (call, own) in calls.Zip(ResponseBundle.Split(response, calls.Count)))
        {
            if (own is null)
            {
                omitted.Add(call);
            }
            else
            {
                call.Complete(own);
            }
        }

        return omitted;
    }

    private void Resend(Call call, bool mayBundle)
    {
        call.MayHaveExecuted = true;
        if (mayBundle)
        {
            BufferOrSend(call);
        }
        else
        {
            _ = SendAloneAsync(call);
        }
    }

    private async Task SendAloneAsync(Call call) => call.Complete(await SendToPeerAsync(call.Target, call.Request, call.Deadline));

    private async Task<PeerResponse> SendToPeerAsync(MemberRecord target, PeerRequest request, Deadline deadline)
    {
        var started = node.Time.GetTimestamp();
        var timeout = deadline.Remaining(node.Time);
        PeerResponse result;
        try
        {
            result = await transport.SendAsync(target, request, deadline, CancellationToken.None);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Turn an exception from the transport, which should never throw, into a failure response. Otherwise the operations that sent
            // the requests would wait forever.
            return new PeerFailure(PeerFailureKind.NoAnswer, failure.Message);
        }

        detector.Observe(target.NodeId, result, started, timeout: timeout);
        largeMessages.Observe(target.NodeId, request, result);
        return result;
    }

    private static long SizeBytesOf(PeerRequest request) => request switch
    {
        MergeReplica merge => merge.Versions.ValuesSizeBytes,
        StoreHint hint => hint.Versions.ValuesSizeBytes,
        CoordinateOperation forwarded => forwarded.Operation.ValuesSizeBytes,
        _ => 0,
    };

    /// <summary>
    /// A scope during which outgoing peer requests are buffered, so that they can share messages. Disposing it ends the scope.
    /// </summary>
    internal readonly struct BufferingScope(RequestBundler bundler) : IDisposable
    {
        public void Dispose() => bundler.CloseBufferingScope();
    }

    private sealed record Call(MemberRecord Target, PeerRequest Request, Deadline Deadline)
    {
        public TaskCompletionSource<PeerResponse> Completion { get; } = new();

        /// <summary>Whether the target node has already received this request in an earlier attempt, and so may have executed it.</summary>
        public bool MayHaveExecuted { get; set; }

        /// <summary>
        /// Completes the call. If the request was resent, a rejection is reported as an unknown outcome, because the first attempt may have
        /// taken effect.
        /// </summary>
        public void Complete(PeerResponse result) =>
            Completion.SetResult(MayHaveExecuted && result is PeerFailure { CertainlyNotApplied: true } rejection
                ? new PeerFailure(PeerFailureKind.NoAnswer, rejection.Detail)
                : result);
    }
}
