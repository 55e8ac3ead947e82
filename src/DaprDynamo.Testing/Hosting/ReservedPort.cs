using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace DaprDynamo.Testing.Hosting;

/// <summary>
/// A free loopback port that stays bound while its node is not running, so that no parallel test takes it. Nothing listens on it then.
/// </summary>
internal sealed class ReservedPort : IDisposable
{
    private readonly IPEndPoint _endpoint;
    private Socket? _socket;

    internal ReservedPort()
    {
        _socket = Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _endpoint = (IPEndPoint)_socket.LocalEndPoint!;
        Address = new Uri($"http://{_endpoint}");
    }

    internal Uri Address { get; }

    /// <summary>Creates Kestrel's listening sockets. For this port, it hands over the bound socket, which Kestrel later closes.</summary>
    internal Socket CreateListenSocket(EndPoint endpoint) =>
        (_endpoint.Equals(endpoint) ? Interlocked.Exchange(ref _socket, null) : null)
        ?? SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);

    /// <summary>Binds the port again after the node has stopped.</summary>
    internal void Reclaim()
    {
        try
        {
            _socket ??= Bind(_endpoint);
        }
        catch (SocketException)
        {
            // The node's last connections may still hold the port. Its next start binds it, or reports that it is taken.
        }
    }

    public void Dispose() => Interlocked.Exchange(ref _socket, null)?.Dispose();

    private static Socket Bind(IPEndPoint endpoint) => SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
}
