using DaprDynamo.Backup.Files;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Wraps the body of a node's event stream for the proxy. The stream ends normally, instead of failing, if the portal stops, the sign-in
/// ends, or the node disconnects or times out, because not every <c>EventSource</c> reconnects after a connection reset. Clients discard an
/// incomplete last event.
/// </summary>
/// <param name="body">The node's response body.</param>
/// <param name="onEndedByNode">Called when the node ends the stream, disconnects or times out, before the client sees the end.</param>
/// <param name="stopping">Cancelled when the portal stops.</param>
/// <param name="signInEnd">Cancelled when the sign-in that opened the stream ends.</param>
internal sealed class RelayedStream(Stream body, Action onEndedByNode, CancellationToken stopping, CancellationToken signInEnd)
    : AsyncReadStream
{
    private bool _hasEnded;

    /// <summary>
    /// How long the node may send nothing before the stream is ended. A node sends a keep-alive every ten seconds. The portal must detect a
    /// dead stream, because browsers have no such timeout.
    /// </summary>
    internal TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(35);

    /// <summary>Wraps the body of a node's response in a <see cref="RelayedStream"/>.</summary>
    internal static async Task WrapAsync(
        HttpResponseMessage response, Action onEndedByNode, CancellationToken stopping, CancellationToken signInEnd)
    {
        var original = response.Content;
        var body = await original.ReadAsStreamAsync(CancellationToken.None);
        response.Content = new StreamContent(new RelayedStream(body, onEndedByNode, stopping, signInEnd));
        response.Content.Headers.ContentType = original.Headers.ContentType;
        foreach (var encoding in original.Headers.ContentEncoding)
        {
            response.Content.Headers.ContentEncoding.Add(encoding);
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_hasEnded)
        {
            return 0;
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping, signInEnd);
        either.CancelAfter(IdleTimeout);
        try
        {
            // A count of 0 ends the stream only if the buffer is not empty. YARP waits for data by reading into an empty buffer, which
            // always returns 0.
            var count = await body.ReadAsync(buffer, either.Token);
            if (count > 0 || buffer.IsEmpty)
            {
                return count;
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // End the stream normally if the node has disconnected or timed out, the portal is stopping, or the sign-in has ended.
        }

        _hasEnded = true;
        if (!signInEnd.IsCancellationRequested)
        {
            onEndedByNode();
        }

        return 0;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            body.Dispose();
        }

        base.Dispose(disposing);
    }
}
