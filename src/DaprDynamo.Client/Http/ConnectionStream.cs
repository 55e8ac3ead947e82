using System.Net;
using System.Net.Sockets;
using DaprDynamo.Contracts.Connections;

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
    private static readonly HappyEyeballs BlockingConnector = new(
        static (host, cancellationToken) => RunOnOwnThreadAsync(() => Dns.GetHostAddresses(host), cancellationToken),
        static (socket, endPoint) => RunOnOwnThreadAsync(() => Connect(socket, endPoint), CancellationToken.None),
        OwnThreadTimeProvider.Instance);

    [ThreadStatic]
    private static bool _avoidsThreadPool;

    /// <summary>The <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    internal static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var opener = BlockingCall.Of(context.InitialRequestMessage);
        var connector = opener is null ? HappyEyeballs.Default : BlockingConnector;
        return new ConnectionStream(await connector.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false), opener);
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
            ? new(RunOnOwnThreadAsync(() => ReadOrAbort(buffer, cancellationToken), cancellationToken))
            : base.ReadAsync(buffer, cancellationToken);

    private static Socket Connect(Socket socket, IPEndPoint endPoint)
    {
        socket.Connect(endPoint);
        return socket;
    }

    private static Task<T> RunOnOwnThreadAsync<T>(Func<T> operation, CancellationToken cancellationToken)
    {
        var avoidsThreadPool = _avoidsThreadPool;
        return Task.Factory.StartNew(Run, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        T Run()
        {
            // This stays set for the continuations, which run on this thread and may read again.
            _avoidsThreadPool = avoidsThreadPool;
            return operation();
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

    private int ReadOrAbort(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        using var abort = cancellationToken.Register(Socket.Dispose);
        try
        {
            return Read(buffer.Span);
        }
        catch (Exception failure) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(failure.Message, failure, cancellationToken);
        }
    }
}
