using System.Net;
using System.Net.Sockets;

namespace DaprDynamo.Contracts.Connections;

/// <summary>
/// Opens a TCP connection by racing a host's addresses, as in sections 4 and 5 of RFC 8305. .NET tries them sequentially, so one address
/// that does not respond uses up the connect timeout. On Windows, <c>localhost</c> has such an address whenever a server listens only on
/// IPv4: <c>::1</c> comes first, and takes two seconds to refuse.
/// </summary>
/// <remarks>
/// <see cref="ConnectAlgorithm.Parallel"/> races only IPv4 against IPv6, so a silent address still blocks the others of its family. It also
/// has no synchronous form, which the client's blocking calls need in order to connect without the thread pool.
/// </remarks>
/// <param name="resolve">Returns a host's addresses, in the order that the operating system prefers.</param>
/// <param name="connect">Connects a socket. Closing the socket must end the attempt.</param>
/// <param name="time">The clock for <see cref="AttemptDelay"/>.</param>
internal sealed class HappyEyeballs(
    Func<string, CancellationToken, Task<IPAddress[]>> resolve, Func<Socket, IPEndPoint, Task> connect, TimeProvider time)
{
    /// <summary>Each address's head start. It is the lowest that the RFC recommends, because some timeouts are only one second.</summary>
    internal static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(100);

    internal static HappyEyeballs Default { get; } =
        new(Dns.GetHostAddressesAsync, static (socket, endPoint) => socket.ConnectAsync(endPoint), TimeProvider.System);

    internal static Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> ConnectCallback { get; } =
        static async (context, cancellationToken) =>
        {
            var socket = await Default.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
            var server = ReadPeerAddress(socket);
            return context.InitialRequestMessage.RequestUri?.Scheme == Uri.UriSchemeHttps
                ? await HandshakeLimiter.Default.OpenAsync(server, socket, cancellationToken).ConfigureAwait(false)
                : new NetworkStream(socket, ownsSocket: true);
        };

    /// <returns>The first socket that connects. All others are closed.</returns>
    /// <exception cref="SocketException">The name does not resolve, or all addresses failed.</exception>
    internal async Task<Socket> ConnectAsync(DnsEndPoint server, CancellationToken cancellationToken)
    {
        var untried = new Queue<IPAddress>(await ResolveAsync(server.Host, cancellationToken).ConfigureAwait(false));
        var sockets = new List<Socket>();
        var attempts = new List<Task<AttemptResult>>();
        Exception? reportedFailure = null;
        try
        {
            while (untried.Count + attempts.Count > 0)
            {
                if (untried.Count > 0)
                {
                    var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                    sockets.Add(socket);
                    attempts.Add(AttemptAsync(socket, new IPEndPoint(untried.Dequeue(), server.Port)));
                }

                var headStart = untried.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan;
                Task wait = Task.WhenAny(attempts).WaitAsync(headStart, time, cancellationToken);
                await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                foreach (var finished in attempts.FindAll(static attempt => attempt.IsCompleted))
                {
                    var result = await finished.ConfigureAwait(false);
                    if (result.Failure is null)
                    {
                        sockets.Remove(result.Socket);
                        return result.Socket;
                    }

                    attempts.Remove(finished);

                    // A refusal comes from the server's machine, so it explains more than a missing route in the other family.
                    var isRefused = reportedFailure is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
                    reportedFailure = isRefused ? reportedFailure : result.Failure;
                }
            }

            throw reportedFailure ?? new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            sockets.ForEach(static socket => socket.Dispose());
        }
    }

    /// <summary>
    /// The socket caches the address. SocketsHttpHandler would otherwise read it after the callback, where the failure after an immediate
    /// reset does not become an <see cref="HttpRequestException"/>.
    /// </summary>
    private static EndPoint ReadPeerAddress(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint ?? throw new SocketException((int)SocketError.NotConnected);
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Alternates between IPv4 and IPv6, so that a family without a route costs only one delay.</summary>
    private static IEnumerable<IPAddress> Interleave(IEnumerable<IPAddress> addresses) => addresses
        .GroupBy(static address => address.AddressFamily)
        .SelectMany(static family => family.Select(static (address, rank) => (Address: address, Rank: rank)))
        .OrderBy(static entry => entry.Rank)
        .Select(static entry => entry.Address);

    private async Task<IEnumerable<IPAddress>> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        // On Unix, a lookup cannot be cancelled, so stop waiting for it instead.
        var addresses = IPAddress.TryParse(host, out var literal)
            ? [literal]
            : await resolve(host, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        return Interleave(addresses.Where(static address => Socket.OSSupportsIPv6 || address.AddressFamily == AddressFamily.InterNetwork));
    }

    /// <summary>Returns a failure instead of throwing it, because nothing awaits an attempt that has lost the race.</summary>
    private async Task<AttemptResult> AttemptAsync(Socket socket, IPEndPoint endPoint)
    {
        try
        {
            await connect(socket, endPoint).ConfigureAwait(false);
            return new(socket, Failure: null);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            return new(socket, failure);
        }
    }

    private sealed record AttemptResult(Socket Socket, Exception? Failure);
}
