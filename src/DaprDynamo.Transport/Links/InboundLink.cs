using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Pipelines;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Protocol;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// The receiving side of a node-to-node connection (link), which serves one peer's requests. Handlers start inline on the receive loop,
/// because most reads finish faster than a thread switch. If a handler blocks the loop, for example on a slow disk, later requests start on
/// the thread pool until handlers are fast again. Heartbeats always start inline, so they are not delayed.
/// </summary>
internal sealed class InboundLink(
    IPeerRequestHandler handler, Hello hello, IDuplexPipe pipe, TransportOptions options, MemoryBudget requestsOfAllLinks,
    TimeProvider time, ILogger logger)
{
    /// <summary>Requests up to this size do not count toward the limit of all links.</summary>
    internal const int MaxSmallRequestSizeBytes = 4096;

    private static readonly ActivitySource PeerActivitySource = new("DaprDynamo.Peer");

    // A request handler that runs synchronously for longer than this counts as blocking, and later requests then start on the thread pool.
    // The threshold is far above the time of a read from memory, but too short to delay heartbeats noticeably.
    private static readonly TimeSpan BlockingHandlerThreshold = TimeSpan.FromMilliseconds(1);

    private readonly FrameSender _sender = new(pipe.Output);
    private readonly ConcurrentDictionary<uint, CancellationTokenSource> _cancellationByRequestId = new();
    private int _receiveLoopThreadId;
    private volatile bool _wasLastHandlerBlocking;
    private int _inFlightCount;
    private long _inFlightSizeBytes;

    /// <summary>Serves requests until the peer closes the connection.</summary>
    /// <exception cref="IOException">The connection failed. Treat any other exception as a failed connection too.</exception>
    internal async Task RunAsync(CancellationToken closed)
    {
        try
        {
            while (true)
            {
                var read = await pipe.Input.ReadAsync(closed).ConfigureAwait(false);
                var buffer = read.Buffer;
                while (HandleFrames(ref buffer))
                {
                    // Backpressure: stop reading requests while the peer does not read its responses.
                    await _sender.WaitUntilUnsentSizeAtMostAsync(options.MaxUnsentResponsesSizeBytes, closed).ConfigureAwait(false);
                }

                pipe.Input.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                {
                    break;
                }
            }

            await _sender.CloseAsync().WaitAsync(closed).ConfigureAwait(false);
        }
        finally
        {
            foreach (var request in _cancellationByRequestId.Values)
            {
                await request.CancelAsync().ConfigureAwait(false);
            }

            // Stop writing before returning, because the caller then releases the connection's buffers.
            await _sender.StopAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Asks the peer to close the link after its last response.</summary>
    internal void SendGoAway() => _sender.Send(new FixedFrame(FrameKind.GoAway));

    /// <summary>
    /// Handles the complete frames in the buffer. Responses that are ready synchronously are flushed together at the end.
    /// </summary>
    /// <returns>True if it stopped because too many responses are unsent. The buffer may then contain more frames.</returns>
    private bool HandleFrames(ref ReadOnlySequence<byte> buffer)
    {
        _receiveLoopThreadId = Environment.CurrentManagedThreadId;
        var isFull = false;
        while (!isFull && FrameCodec.TryRead(ref buffer, options.MaxBodySizeBytes, out var frame))
        {
            HandleFrame(frame);
            isFull = _sender.UnsentSizeBytes > options.MaxUnsentResponsesSizeBytes;
        }

        _receiveLoopThreadId = 0;
        _sender.Flush();
        return isFull;
    }

    private void HandleFrame(Frame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Request when IsAtCapacity(frame.Payload.Length):
                SendResponse(frame.Id, new PeerFailure(PeerFailureKind.Overloaded, "Too many requests from this peer are in progress."));
                break;
            case FrameKind.Request:
                StartRequest(frame);
                break;
            case FrameKind.Cancel when _cancellationByRequestId.TryGetValue(frame.Id, out var request):
                request.Cancel();
                break;
        }
    }

    // While the disk is slow, the writes of all peers wait. Their total limit exempts small requests, so that reads and heartbeats pass.
    private bool IsAtCapacity(long sizeBytes) =>
        _inFlightCount >= options.MaxRequestsInFlight || Interlocked.Read(ref _inFlightSizeBytes) > options.MaxSizeBytesInFlight
        || (sizeBytes > MaxSmallRequestSizeBytes && requestsOfAllLinks.AvailableSizeBytes < 0);

    private void StartRequest(Frame frame)
    {
        PeerRequest request;
        try
        {
            request = PeerRequest.Decode(frame.Payload.ToArray(), hello.Sender, hello.ProcessId);
        }
        catch (InvalidDataException malformed)
        {
            SendResponse(frame.Id, new PeerFailure(PeerFailureKind.Refused, malformed.Message));
            return;
        }

        var deadline = Deadline.After(TimeSpan.FromMilliseconds(frame.TimeoutMs), time);
        var cancellation = new CancellationTokenSource();
        _ = RespondAsync(frame.Id, request, frame.Payload.Length, deadline, cancellation);
    }

    private async Task RespondAsync(uint id, PeerRequest request, long sizeBytes, Deadline deadline, CancellationTokenSource cancellation)
    {
        using var activity = StartActivity(request);
        var handling = _wasLastHandlerBlocking && request is not Ping
            ? StartOnThreadPool(request, deadline, cancellation.Token)
            : StartHandler(request, deadline, cancellation.Token);

        // A request that has not completed synchronously counts toward the limits, and the peer can cancel it.
        var isInFlight = !handling.IsCompleted;
        using var lease = isInFlight && sizeBytes > MaxSmallRequestSizeBytes ? requestsOfAllLinks.CreateLease() : null;
        lease?.Resize(sizeBytes);
        if (isInFlight)
        {
            _cancellationByRequestId[id] = cancellation;
            AddInFlight(1, sizeBytes);
        }

        try
        {
            SendResponse(id, await handling.ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Send no response: the request was cancelled, so the peer no longer waits for one.
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "Failed to handle a peer's request");
            SendResponse(id, new PeerFailure(PeerFailureKind.Failed, "Internal error; see the node's log."));
        }

        if (isInFlight)
        {
            _cancellationByRequestId.TryRemove(id, out _);
            AddInFlight(-1, -sizeBytes);
        }
    }

    private void AddInFlight(int count, long sizeBytes)
    {
        Interlocked.Add(ref _inFlightCount, count);
        Interlocked.Add(ref _inFlightSizeBytes, sizeBytes);
    }

    private Task<PeerResponse> StartOnThreadPool(PeerRequest request, Deadline deadline, CancellationToken cancelled) =>
        Task.Run(() => StartHandler(request, deadline, cancelled), CancellationToken.None);

    private Task<PeerResponse> StartHandler(PeerRequest request, Deadline deadline, CancellationToken cancelled)
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            return handler.HandleAsync(request, deadline, cancelled);
        }
        catch (Exception failure)
        {
            return Task.FromException<PeerResponse>(failure);
        }
        finally
        {
            var isSlow = Stopwatch.GetElapsedTime(startedAt) > BlockingHandlerThreshold;
            if (isSlow != _wasLastHandlerBlocking)
            {
                _wasLastHandlerBlocking = isSlow;
            }
        }
    }

    private void SendResponse(uint id, PeerResponse response)
    {
        var frame = new FixedFrame(FrameKind.Response, id, response.Encode());
        if (Environment.CurrentManagedThreadId == _receiveLoopThreadId)
        {
            _sender.Enqueue(frame);
        }
        else
        {
            _sender.Send(frame);
        }
    }

    // Starts a trace span for a client operation that a peer forwarded. Other requests get none, because replica reads and merges would
    // flood the trace. If no listener collects spans, it starts a plain Activity, so that the trace ID is still propagated.
    private static Activity? StartActivity(PeerRequest request) =>
        request is CoordinateOperation && ActivityContext.TryParse(request.TraceParent, null, isRemote: true, out var parent)
            ? PeerActivitySource.StartActivity("coordinate", ActivityKind.Server, parent)
                ?? new Activity("coordinate").SetParentId(request.TraceParent).Start()
            : null;
}
