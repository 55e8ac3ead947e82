using System.Net;
using System.Net.Sockets;

namespace DaprDynamo.Contracts.Connections;

/// <summary>
/// Limits the TLS handshakes that wait for one server. A burst of requests opens a connection for each. All those handshakes would share
/// the CPU, and exceed the connect timeout together, whereas the first few connections can serve the whole burst. Thread-safe.
/// </summary>
internal sealed class HandshakeLimiter
{
    internal const int MaxPerServer = 8;

    private readonly Dictionary<EndPoint, (SemaphoreSlim Permits, int UserCount)> _servers = [];

    internal static HandshakeLimiter Default { get; } = new();

    /// <summary>Waits for a permit, which the stream returns when the server first responds, or when it is closed.</summary>
    /// <param name="server">The server's address. With a name, one frozen server could hold up the others that have it.</param>
    /// <param name="socket">The connection to it. It is closed with the stream, or if the wait is cancelled.</param>
    /// <param name="cancellationToken">The connect timeout.</param>
    internal async Task<Stream> OpenAsync(EndPoint server, Socket socket, CancellationToken cancellationToken)
    {
        var stream = new HandshakeStream(socket);
        var permits = ChangeUserCount(server, by: 1);
        try
        {
            await permits.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ChangeUserCount(server, by: -1);
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        stream.HoldPermit(release: () => ChangeUserCount(server, by: -1).Release());
        return stream;
    }

    private SemaphoreSlim ChangeUserCount(EndPoint server, int by)
    {
        lock (_servers)
        {
            var (permits, userCount) = _servers.TryGetValue(server, out var known) ? known : (new SemaphoreSlim(MaxPerServer), 0);
            _servers[server] = (permits, userCount + by);
            if (userCount + by == 0)
            {
                _servers.Remove(server);
            }

            return permits;
        }
    }

    private sealed class HandshakeStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        private Action? _release;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _release is null ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

        internal void HoldPermit(Action release) => _release = release;

        protected override void Dispose(bool disposing)
        {
            ReleasePermit();
            base.Dispose(disposing);
        }

        private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            var count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            ReleasePermit();
            return count;
        }

        private void ReleasePermit() => Interlocked.Exchange(ref _release, null)?.Invoke();
    }
}
