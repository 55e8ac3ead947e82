using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Frames;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// One open connection to a peer, owned by an <see cref="OutboundLink"/>. Callers must hold the owner's lock when they assign or finish a
/// request.
/// </summary>
internal sealed class LinkConnection(
    ICarrierConnection connection, LinkFeatures features, TransportOptions options, PeerTraffic traffic,
    TimeProvider time) : IAsyncDisposable
{
    private long _lastReceivedAt = time.GetTimestamp();
    private int _inFlightCount;
    private bool _isDraining;

    internal FrameSender Sender { get; } = new(connection.Output, traffic);

    internal LinkFeatures Features => features;

    /// <summary>Is cancelled when this node no longer uses the cluster token with which it opened the connection.</summary>
    internal CancellationToken TokenReplaced { get; init; }

    /// <summary>Whether any frame has arrived since the handshake.</summary>
    internal bool HasReceivedFrame { get; private set; }

    /// <summary>
    /// Whether the peer has sent nothing on this connection for at least <c>UnresponsiveAfterMs</c>, which suggests a network partition.
    /// </summary>
    internal bool IsUnresponsive =>
        time.GetElapsedTime(Volatile.Read(ref _lastReceivedAt)).TotalMilliseconds >= options.UnresponsiveAfterMs;

    public async ValueTask DisposeAsync()
    {
        await Sender.StopAsync().ConfigureAwait(false);
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Assigns a request to this connection. The caller then sends it.</summary>
    internal void Assign(LinkRequest request)
    {
        request.Connection = this;
        _inFlightCount++;
    }

    /// <summary>Records that one of this connection's requests has completed, failed or been cancelled.</summary>
    internal void OnRequestFinished()
    {
        _inFlightCount--;
        CloseIfDrained();
    }

    /// <summary>
    /// Closes the connection as soon as its requests in flight have finished. The caller must assign no new requests to it.
    /// </summary>
    internal void CloseAfterInFlightRequests()
    {
        _isDraining = true;
        CloseIfDrained();
    }

    /// <summary>Passes each received frame to the callback, until the connection ends or is aborted.</summary>
    /// <exception cref="IOException">The connection failed. Any other exception means the same.</exception>
    /// <exception cref="InvalidDataException">A frame is corrupt or too large.</exception>
    internal async Task ReadAsync(Action<LinkConnection, Frame> onFrame, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await connection.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _lastReceivedAt, time.GetTimestamp());
            var buffer = read.Buffer;
            while (FrameCodec.TryRead(ref buffer, options.MaxBodySizeBytes, out var frame))
            {
                HasReceivedFrame = true;
                onFrame(this, frame);
            }

            connection.Input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return;
            }
        }
    }

    private void CloseIfDrained()
    {
        if (!_isDraining || _inFlightCount > 0)
        {
            return;
        }

        if (IsUnresponsive)
        {
            // Cancel the pending read to end the connection, because an unresponsive peer will never close its side. Cancel on the thread
            // pool, because the reader's continuation runs inline and must not run under the OutboundLink's lock.
            ThreadPool.UnsafeQueueUserWorkItem(static input => input.CancelPendingRead(), connection.Input, preferLocal: false);
        }
        else
        {
            _ = Sender.CloseAsync();
        }
    }
}
