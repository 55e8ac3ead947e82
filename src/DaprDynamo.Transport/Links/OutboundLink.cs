using System.Buffers;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Frames;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// The sending side of a link. It multiplexes concurrent requests over one connection, and responses may arrive in any order. It connects
/// on the first request, and reconnects on demand after a failure. Thread-safe.
/// </summary>
/// <param name="peerId">The peer's node ID, or the seed's name if the ID is not known yet.</param>
/// <param name="options">The transport's limits and timeouts.</param>
/// <param name="time">The clock for deadlines.</param>
/// <param name="connectAsync">Opens a connection and runs the handshake.</param>
internal sealed class OutboundLink(
    string peerId, TransportOptions options, TimeProvider time, Func<CancellationToken, Task<LinkConnection>> connectAsync)
    : IThreadPoolWorkItem, IDisposable
{
    private readonly Lock _lock = new();
    private readonly InFlightRequests _requests = new(options);
    private readonly DeadlineTimer _deadlineTimer = new(time);
    private readonly ReconnectBackoff _reconnectBackoff = new(time, options.MaxRetryDelayMs);
    private readonly CancellationTokenSource _disposed = new();
    private PeerFailure _lastFailure = new(PeerFailureKind.Unreachable, $"{peerId} is unreachable.");
    private LinkConnection? _connection;
    private bool _isConnecting;
    private long _lastRequestTimestamp = time.GetTimestamp();

    /// <summary>Queues a request for sending. The request's task completes with the response.</summary>
    /// <returns>The failure if the request was rejected immediately; null if it was queued.</returns>
    internal PeerFailure? Send(LinkRequest request)
    {
        LinkConnection? connection;
        lock (_lock)
        {
            if (!_requests.HasCapacityFor(request.SizeBytes))
            {
                return new PeerFailure(PeerFailureKind.Overloaded, $"Too many requests are waiting for {peerId}.") { WasNeverSent = true };
            }

            connection = _connection;
            if (connection is null && !_isConnecting)
            {
                if (!_reconnectBackoff.HasElapsed)
                {
                    return _lastFailure;
                }

                _isConnecting = true;
                // Start connecting on the thread pool, without the caller's execution context: the connection outlives this request and
                // must not inherit its trace.
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }

            _requests.Add(request);
            connection?.Assign(request);
            _deadlineTimer.RescheduleIfEarlier(request.Deadline.Timestamp);
            _lastRequestTimestamp = time.GetTimestamp();
        }

        connection?.Sender.Send(request);
        return null;
    }

    /// <summary>Cancels a request, and notifies the peer if it was already sent.</summary>
    internal void Cancel(LinkRequest request, CancellationToken cancelled)
    {
        if (TakeInFlightRequest(request.Id) is not null)
        {
            WithdrawOrSendCancel(request);
        }

        request.TrySetCanceled(cancelled);
    }

    /// <summary>Whether no request is in flight, and none was started within the given time.</summary>
    internal bool IsIdleFor(TimeSpan wait)
    {
        lock (_lock)
        {
            return _requests.IsEmpty && time.GetElapsedTime(_lastRequestTimestamp) >= wait;
        }
    }

    /// <summary>Closes the connection after its requests in flight. The next request opens a new one.</summary>
    internal void Drain()
    {
        if (Volatile.Read(ref _connection) is { } connection)
        {
            DrainConnection(connection);
        }
    }

    /// <inheritdoc/>
    public void Execute() => _ = RunAsync();

    /// <summary>Closes the connection. Requests in flight fail.</summary>
    public void Dispose()
    {
        _disposed.Cancel();
        lock (_lock)
        {
            _deadlineTimer.Dispose();
        }
    }

    private async Task RunAsync()
    {
        lock (_lock)
        {
            _deadlineTimer.Start(FailOverdueRequests);
        }

        LinkConnection connection;
        try
        {
            connection = await connectAsync(_disposed.Token).ConfigureAwait(false);
        }
        catch (LinkRejectedException rejection)
        {
            OnConnectFailed(rejection.Failure);
            return;
        }
        catch (Exception failure)
        {
            OnConnectFailed(new PeerFailure(PeerFailureKind.Unreachable, $"{peerId} is unreachable: {failure.Message}"));
            return;
        }

        await using (connection.ConfigureAwait(false))
        {
            OnConnected(connection);
            using var onTokenReplaced = connection.TokenReplaced.Register(() => DrainConnection(connection));
            var reason = await ReadAsync(connection).ConfigureAwait(false);
            OnConnectionLost(connection, reason);
        }
    }

    /// <summary>Reads responses until the connection ends.</summary>
    /// <returns>The reason why it ended, for error messages.</returns>
    private async Task<string> ReadAsync(LinkConnection connection)
    {
        try
        {
            await connection.ReadAsync(HandleFrame, _disposed.Token).ConfigureAwait(false);
            return "The connection was closed.";
        }
        catch (Exception error)
        {
            return error.Message;
        }
    }

    private void HandleFrame(LinkConnection connection, Frame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Response:
                // Find the request that this response belongs to. The result is null if the request has already timed out or was cancelled,
                // and the response is then dropped.
                var request = TakeInFlightRequest(frame.Id);
                if (request is not null)
                {
                    Complete(request, connection, DecodeResponse(frame));
                }

                break;
            case FrameKind.GoAway:
                DrainConnection(connection);
                break;
        }
    }

    private void Complete(LinkRequest request, LinkConnection connection, PeerResponse response)
    {
        if (response is PeerFailure { IsFromDuplicate: true })
        {
            // A sidecar picks any instance of an app ID, so connect again until the link leads to the one that serves.
            DrainConnection(connection);
        }

        request.Complete(response);
    }

    private PeerResponse DecodeResponse(Frame frame)
    {
        try
        {
            return PeerResponse.Decode(frame.Payload.ToArray());
        }
        catch (Exception malformed)
        {
            return new PeerFailure(PeerFailureKind.NoAnswer, $"{peerId} sent an invalid response: {malformed.Message}");
        }
    }

    private void OnConnected(LinkConnection connection)
    {
        List<LinkRequest> waiting;
        lock (_lock)
        {
            _connection = connection;
            _isConnecting = false;
            waiting = _requests.AssignWaitingRequestsTo(connection);
        }

        waiting.ForEach(connection.Sender.Send);
    }

    private void OnConnectFailed(PeerFailure failure)
    {
        List<LinkRequest> waiting;
        lock (_lock)
        {
            _lastFailure = failure;
            _isConnecting = false;
            _reconnectBackoff.OnConnectionEnded(hasWorked: false);
            waiting = _requests.TakeAssignedTo(null);
        }

        waiting.ForEach(request => request.Complete(failure));
    }

    /// <summary>
    /// Fails the requests of a broken connection. The failure says whether a request was never sent or may have been executed.
    /// </summary>
    private void OnConnectionLost(LinkConnection connection, string reason)
    {
        List<LinkRequest> lost;
        lock (_lock)
        {
            _connection = _connection == connection ? null : _connection;
            lost = _requests.TakeAssignedTo(connection);
            _reconnectBackoff.OnConnectionEnded(hasWorked: connection.HasReceivedFrame);
            _lastFailure = new PeerFailure(PeerFailureKind.Unreachable, $"The connection to {peerId} was lost. {reason}");
        }

        foreach (var request in lost)
        {
            var wasNeverSent = request.TryWithdraw();
            var failure = wasNeverSent
                ? new PeerFailure(PeerFailureKind.Unreachable, $"The connection to {peerId} was lost before the request was sent. {reason}")
                : new PeerFailure(PeerFailureKind.NoAnswer, $"The connection to {peerId} was lost before the response arrived. {reason}");
            request.Complete(failure with { WasNeverSent = wasNeverSent });
        }
    }

    private void FailOverdueRequests()
    {
        List<LinkRequest> overdue;
        lock (_lock)
        {
            (overdue, var next) = _requests.TakeOverdue(time.GetTimestamp());
            _deadlineTimer.Reschedule(next);
        }

        foreach (var request in overdue)
        {
            WithdrawOrSendCancel(request);
            request.Complete(new PeerFailure(PeerFailureKind.NoAnswer, $"The request to {peerId} timed out."));
            if (request.Connection is { IsUnresponsive: true } connection)
            {
                // Send new requests over a new connection, because this one has received nothing for too long. After a network partition,
                // TCP can stall for minutes even once the network has healed. Keep this connection open for the responses in flight,
                // because the peer may just be busy.
                DrainConnection(connection);
            }
        }
    }

    private void DrainConnection(LinkConnection connection)
    {
        lock (_lock)
        {
            _connection = _connection == connection ? null : _connection;
            connection.CloseAfterInFlightRequests();
        }
    }

    private static void WithdrawOrSendCancel(LinkRequest request)
    {
        var wasNeverSent = request.TryWithdraw();
        if (!wasNeverSent && request.Connection is { } connection && connection.Features.HasFlag(LinkFeatures.Cancellation))
        {
            connection.Sender.Send(new FixedFrame(FrameKind.Cancel, request.Id));
        }
    }

    private LinkRequest? TakeInFlightRequest(uint id)
    {
        lock (_lock)
        {
            return _requests.Take(id);
        }
    }
}
