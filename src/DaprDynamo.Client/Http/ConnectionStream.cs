using System.Net.Sockets;

namespace DaprDynamo.Client.Http;

/// <summary>
/// A TCP connection that does not need the thread pool while it serves a <see cref="BlockingCall"/>. Even for a synchronous request,
/// <see cref="SocketsHttpHandler"/> connects asynchronously, and with TLS it also reads asynchronously. These operations get short-lived
/// threads instead.
/// </summary>
/// <param name="socket">The connected socket.</param>
/// <param name="opener">The call that waits for the connection and its TLS handshake; null for a tunnel through a proxy.</param>
internal sealed class ConnectionStream(Socket socket, BlockingCall? opener) : NetworkStream(socket, ownsSocket: true)
{
    [ThreadStatic]
    private static bool _avoidsThreadPool;

    /// <summary>The <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    internal static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var opener = BlockingCall.Of(context.InitialRequestMessage);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (opener is null)
            {
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
                return new ConnectionStream(socket, opener: null);
            }

            // Do not wait for the thread after a cancellation, because closing the socket does not interrupt a name resolution.
            return await RunOnOwnThreadAsync(socket, Connect, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        ConnectionStream Connect()
        {
            socket.Connect(context.DnsEndPoint);
            return new(socket, opener);
        }
    }

    /// <summary>Runs an operation whose asynchronous reads must complete even if the thread pool has no free thread.</summary>
    internal static T WithoutThreadPool<T>(Func<T> operation)
    {
        var before = _avoidsThreadPool;
        _avoidsThreadPool = true;
        try
        {
            return operation();
        }
        finally
        {
            _avoidsThreadPool = before;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        (_avoidsThreadPool || opener is { IsRunning: true }) && !CanReadNow()
            ? new(ReadOnOwnThreadAsync(buffer, cancellationToken))
            : base.ReadAsync(buffer, cancellationToken);

    private static Task<T> RunOnOwnThreadAsync<T>(Socket socket, Func<T> operation, CancellationToken cancellationToken)
    {
        var avoidsThreadPool = _avoidsThreadPool;
        return Task.Factory.StartNew(Run, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        T Run()
        {
            // This stays set for the continuations, which run on this thread and may read again.
            _avoidsThreadPool = avoidsThreadPool;
            using var abort = cancellationToken.Register(socket.Dispose);
            try
            {
                return operation();
            }
            catch (Exception failure) when (cancellationToken.IsCancellationRequested)
            {
                throw new OperationCanceledException(failure.Message, failure, cancellationToken);
            }
        }
    }

    private bool CanReadNow()
    {
        try
        {
            return Socket.Available > 0;
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The read reports the failure, as the IOException that its caller expects.
            return true;
        }
    }

    private Task<int> ReadOnOwnThreadAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
        RunOnOwnThreadAsync(Socket, () => Read(buffer.Span), cancellationToken);
}
